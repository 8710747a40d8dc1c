import type { DropTableStatement } from "#sql/bind/statement.ts";
import { dependentsOf, dropDependents, shownRelation } from "./foreign-keys/drop-referrers.ts";
import { removeTables, type SchemaChangeOptions } from "./schema-change.ts";
import { lostDefaults } from "./sequences/change-sequences.ts";
import { describeUse, lostColumns, lostUses, removeUse } from "./user-types/drop-types.ts";
import { lostRelation, lostViews } from "./views/lost-views.ts";

/** With what needs them, other columns that have the type of their rows among it. */
export async function dropTables(
  statement: DropTableStatement,
  options: SchemaChangeOptions,
): Promise<void> {
  for (const message of statement.notices) options.notice(message);
  const { tables, cascade } = statement;
  const [only] = tables.length === 1 ? tables : [];
  const subject = only && `table ${shownRelation(options, only)}`;
  const { snapshot } = options.run.catalog;
  const isDropped = (id: number) => tables.some((table) => table.id === id);
  const uses = lostUses(options, tables, (use) => !("owner" in use) && isDropped(use.table.id));
  const others = [
    ...uses.map((use) => describeUse(options, use)),
    ...lostDefaults(
      options,
      tables.toReversed().flatMap(({ id }) => snapshot.sequencesOf(id)),
      (user) => isDropped(user.table.id),
    ),
  ];
  const lost = tables.map((one) => lostRelation(one.id, `table ${shownRelation(options, one)}`));
  const views = lostViews(options, [...lost, ...lostColumns(options, uses)]);
  dropDependents(options, dependentsOf(options, tables), { subject, cascade, others, views });
  for (const use of uses) await removeUse(use, options);
  removeTables(tables, options.run);
}
