import { SqlError } from "#base/errors.ts";
import { catalogSpan, statisticsSpan, tableSpan } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import { roleName } from "#catalog/builtin-objects.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { StoredRelation } from "#catalog/relations.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { TransactionCatalog } from "#catalog/transaction-catalog.ts";
import type { KvTransaction } from "#kv/api.ts";
import { intoOf } from "#sql/bind/create-table-as.ts";
import type { Node, RangeVar } from "#sql/parse/ast.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { TemporarySchemas } from "./temporary-schemas.ts";

/** What a search path has in place of the schema's name. */
const alias = "pg_temp";

/** The temporary tables of one session, which lie in a schema of its own. */
export class SessionTemporaries {
  /** No other session has it, neither before nor after this one. */
  readonly #ownName: string;
  /** How often the session has begun anew. */
  #discards = 0;
  readonly #schemas: TemporarySchemas;
  readonly #databaseName: string;
  /** Whether the schema may exist. */
  #isUsed = false;
  #changing:
    | { readonly in: CatalogSnapshot; readonly tables: readonly TableDescriptor[] }
    | undefined;
  #path: { readonly of: readonly string[]; readonly path: readonly string[] } | undefined;

  constructor(
    schemas: TemporarySchemas,
    session: {
      readonly processId: number;
      readonly startedAt: bigint;
      readonly databaseName: string;
    },
  ) {
    this.#schemas = schemas;
    this.#databaseName = session.databaseName;
    this.#ownName = `pg_temp_${session.processId}_${session.startedAt.toString(36)}`;
  }

  /** The schema's name: another one after DISCARD TEMP, which may not have been able to drop what there was. */
  get name(): string {
    return this.#discards === 0 ? this.#ownName : `${this.#ownName}_${this.#discards}`;
  }

  get isUsed(): boolean {
    return this.#isUsed;
  }

  /** The settings' search path, with this schema first, or where `pg_temp` stands. */
  pathIn(path: readonly string[]): readonly string[] {
    if (!this.#isUsed) return path;
    if (this.#path?.of !== path) {
      const named = path.map((name) => (name === alias ? this.name : name));
      this.#path = { of: path, path: path.includes(alias) ? named : [this.name, ...named] };
    }
    return this.#path.path;
  }

  /** Makes the schema in the statement's transaction, unless it is there. */
  async prepare(
    catalog: TransactionCatalog,
    reserveOids: StatementRun["reserveOids"],
  ): Promise<void> {
    const { name } = this;
    await catalog.reload();
    if (catalog.snapshot.findSchema(name) !== undefined) return;
    this.#schemas.use(name);
    this.#isUsed = true;
    const id = await reserveOids(1);
    const { nodeId: temporaryOn } = this.#schemas;
    catalog.putSchema({ id, name, owner: roleName, comment: undefined, temporaryOn });
  }

  /** ON COMMIT DELETE ROWS and ON COMMIT DROP. */
  async beforeCommit(
    { catalog, transaction }: StatementRun,
    drop: (tables: readonly TableDescriptor[]) => Promise<void>,
  ): Promise<void> {
    const changing = this.#changingOnCommit(catalog.snapshot);
    const dropped = changing.filter(({ onCommit }) => onCommit === "drop");
    if (dropped.length > 0) await drop(dropped);
    for (const { id, name, onCommit } of changing) {
      if (onCommit !== "deleteRows") continue;
      const kept = catalog.snapshot
        .referrersOf(id)
        .find(({ child }) => child.onCommit === undefined);
      if (kept !== undefined) {
        throw new SqlError(
          "feature_not_supported",
          "unsupported ON COMMIT and foreign key combination",
          {
            detail: `Table "${kept.child.name}" references "${name}", but they do not have the same ON COMMIT setting.`,
          },
        );
      }
      for (let rest: Span | undefined = tableSpan(id); rest !== undefined;) {
        const chunk = await transaction.scan(rest);
        for (const { key } of chunk.rows) transaction.remove(key);
        await transaction.makeRoom();
        ({ rest } = chunk);
      }
    }
  }

  /** A report that only fills temporary tables has no conflict with those who change what it has read. Call it last before the commit. */
  keepPrivate({ catalog, kv }: { catalog: TransactionCatalog; kv: KvTransaction }): void {
    const ids = catalog.touchedOnlyIn(this.name) ?? [];
    if (ids.length === 0) return;
    // Statistics only choose among plans.
    kv.keepPrivate([catalogSpan, statisticsSpan, ...ids.map((id) => tableSpan(id))]);
  }

  /** The session's tables that a commit changes. There is seldom one, and each commit asks. */
  #changingOnCommit(snapshot: CatalogSnapshot): readonly TableDescriptor[] {
    if (this.#changing?.in !== snapshot) {
      const tables = snapshot.tablesBy(schemaIfChangingOnCommit, this.name);
      this.#changing = { in: snapshot, tables };
    }
    return this.#changing.tables;
  }

  /** Drops them all: the session ends, or has said DISCARD TEMP. */
  async discard(): Promise<void> {
    if (!this.#isUsed) return;
    const { name } = this;
    this.#isUsed = false;
    this.#discards++;
    this.#path = undefined;
    await this.#schemas.release(name, this.#databaseName);
  }
}

/** Whether a statement makes something temporary. */
export function makesTemporary(node: Node): boolean {
  const relation = newRelation(node);
  return relation?.relpersistence === "t" || relation?.schemaname === alias;
}

export function newRelation(node: Node): RangeVar | undefined {
  if ("ExplainStmt" in node) return node.ExplainStmt.query && newRelation(node.ExplainStmt.query);
  if ("SelectStmt" in node) return intoOf(node.SelectStmt)?.rel;
  if ("CreateStmt" in node) return node.CreateStmt.relation;
  if ("CreateTableAsStmt" in node) return node.CreateTableAsStmt.into?.rel;
  if ("ViewStmt" in node) return node.ViewStmt.view;
  return "CreateSeqStmt" in node ? node.CreateSeqStmt.sequence : undefined;
}

function schemaIfChangingOnCommit(relation: StoredRelation): readonly string[] {
  const isChanging = relation.kind === "table" && relation.table.onCommit !== undefined;
  return isChanging ? [relation.table.schemaName] : [];
}
