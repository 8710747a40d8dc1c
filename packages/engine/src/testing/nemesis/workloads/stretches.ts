import type { SimRandom } from "#runtime/sim/sim-random.ts";
import {
  orphansOf,
  strayEntriesOf,
  type ConstrainedTables,
} from "#testing/nemesis/constraint-workload.ts";

const keyCount = 2_600;

/** Statements take other ways from 64 keys on, from 1,000 locks on, and from 2,048 writes on. */
const lengths = [70, 70, 70, 70, 200, 200, 200, 1_100, 2_100];

/** Single rows come among the first keys, where nearly every stretch passes. */
const busyKeyCount = 120;

const children = [
  { name: "owned", actions: "ON DELETE CASCADE" },
  { name: "marked", actions: "ON DELETE SET NULL" },
  { name: "holding", actions: "DEFERRABLE INITIALLY DEFERRED" },
] as const;

const duplicates = `SELECT 'place ' || place || ' more than once' FROM places GROUP BY place HAVING count(*) > 1`;

/** Stretches of parents, children and unique values come and go, while other clients write single rows among them. */
export const stretches: ConstrainedTables = {
  name: "stretches",
  clients: 4,
  splits: [
    { table: "owners", value: busyKeyCount / 2 },
    { table: "owners", value: keyCount / 2 },
    { table: "owned", value: keyCount },
  ],
  setUp: [
    "CREATE TABLE owners (id int PRIMARY KEY)",
    ...children.flatMap(({ name, actions }) => [
      `CREATE TABLE ${name} (id int PRIMARY KEY, parent int REFERENCES owners ${actions})`,
      `CREATE INDEX ${name}_parent ON ${name} (parent)`,
    ]),
    "CREATE TABLE places (id int PRIMARY KEY, place int UNIQUE DEFERRABLE)",
  ],
  violations: [
    ...children.map(({ name }) => orphansOf(name, "owners")),
    duplicates,
    strayEntriesOf("owned", "parent"),
    strayEntriesOf("places", "place"),
  ],
  readShare: 0.15,
  nextChange: (random) => (random.chance(0.4) ? changeOfStretch(random) : changeOfRow(random)),
};

function changeOfStretch(random: SimRandom): string {
  const length = random.pick(lengths);
  const first = random.integer(random.chance(0.8) ? busyKeyCount / 2 : keyCount - length);
  const between = `BETWEEN ${first} AND ${first + length}`;
  const keys = `generate_series(${first}, ${first + length}) g`;
  const removal = `DELETE FROM holding WHERE parent ${between}; DELETE FROM owners WHERE id ${between}`;
  switch (random.integer(9)) {
    case 0:
    case 1:
      return `INSERT INTO owners SELECT g FROM ${keys} ON CONFLICT DO NOTHING`;
    case 2:
    case 3:
      return removal;
    case 4:
      return `INSERT INTO ${random.pick(children).name} SELECT id, id FROM owners WHERE id ${between}
        ON CONFLICT (id) DO UPDATE SET parent = excluded.parent`;
    case 5:
      return `DELETE FROM places WHERE place ${between}`;
    case 6:
      return `UPDATE places SET place = ${2 * first + length} - place WHERE place ${between}`;
    default:
      return `INSERT INTO places SELECT ${random.integer(2 ** 30)} + g, g FROM ${keys}
        WHERE NOT EXISTS (SELECT FROM places WHERE place = g)`;
  }
}

function changeOfRow(random: SimRandom): string {
  const key = random.integer(busyKeyCount);
  if (random.chance(0.3)) {
    return `INSERT INTO places SELECT ${random.integer(2 ** 30)}, ${key} WHERE NOT EXISTS (SELECT FROM places WHERE place = ${key})`;
  }
  return `INSERT INTO ${random.pick(children).name} SELECT ${keyCount + random.integer(busyKeyCount)}, id FROM owners WHERE id = ${key}
    ON CONFLICT (id) DO UPDATE SET parent = excluded.parent`;
}
