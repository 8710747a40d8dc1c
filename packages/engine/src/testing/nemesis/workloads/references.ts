import type { SimRandom } from "#runtime/sim/sim-random.ts";
import { orphansOf, type ConstrainedTables } from "#testing/nemesis/constraint-workload.ts";

const parentCount = 12;
const childCount = 60;

/** Every way in which a row can refer to `parents`, and one to a row that may go with its own parent. */
const children = [
  { name: "cascading", parent: "parents", actions: "ON DELETE CASCADE ON UPDATE CASCADE" },
  { name: "nulling", parent: "parents", actions: "ON DELETE SET NULL ON UPDATE SET NULL" },
  { name: "restricting", parent: "parents", actions: "ON DELETE RESTRICT ON UPDATE CASCADE" },
  { name: "grandchildren", parent: "cascading", actions: "ON DELETE CASCADE" },
] as const;

/** Parents come, go and change their keys while others refer to them. */
export const references: ConstrainedTables = {
  name: "references",
  clients: 6,
  splits: [
    { table: "parents", value: parentCount / 2 },
    { table: "cascading", value: childCount / 2 },
    { table: "restricting", value: childCount / 2 },
  ],
  setUp: [
    "CREATE TABLE parents (id int PRIMARY KEY, changes int NOT NULL DEFAULT 0)",
    ...children.map(
      ({ name, parent, actions }) =>
        `CREATE TABLE ${name} (id int PRIMARY KEY, parent int REFERENCES ${parent} ${actions})`,
    ),
    "CREATE INDEX cascading_parent ON cascading (parent)",
    "CREATE INDEX nulling_parent ON nulling (parent)",
  ],
  violations: children.map(({ name, parent }) => orphansOf(name, parent)),
  readShare: 0.05,
  nextChange,
};

function nextChange(random: SimRandom): string {
  const parent = () => random.integer(parentCount);
  const child = random.pick(children);
  const id = () => random.integer(childCount);
  const reference = () => (child.parent === "parents" ? parent() : id());
  switch (random.integer(10)) {
    case 0:
    case 1:
      return `INSERT INTO parents (id) VALUES (${parent()}) ON CONFLICT (id) DO UPDATE SET changes = parents.changes + 1`;
    case 2:
      return `DELETE FROM parents WHERE id = ${parent()}`;
    case 3:
      return `UPDATE parents SET id = ${parent()} WHERE id = ${parent()}`;
    case 4:
      return `DELETE FROM ${child.name} WHERE id = ${id()}`;
    case 5:
      return `UPDATE ${child.name} SET parent = ${reference()} WHERE id = ${id()}`;
    default:
      return `INSERT INTO ${child.name} (id, parent) VALUES (${id()}, ${reference()}) ON CONFLICT (id) DO UPDATE SET parent = excluded.parent`;
  }
}
