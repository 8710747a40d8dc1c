import { SqlError, notSupported } from "#base/errors.ts";
import { oneByOne, type Steps } from "#base/steps.ts";
import type { Constraint, CreateStmt, Node } from "#sql/parse/ast.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import type { ConstraintNames } from "./constraint-name.ts";
import type { Environment } from "./environment.ts";
import type { ReferringTable } from "./foreign-key.ts";
import { bindForeignKey, newKeyedTable } from "./foreign-key.ts";
import { bindGenerated } from "./generated-column.ts";
import { isBucketOption, keyBuckets } from "./hash-key.ts";
import { LateCommands } from "./late-commands.ts";
import { bindLike, copiedIndexes, type CopiedTable } from "./like-clause.ts";
import { onCommitOf, placeNewTable } from "./new-relation.ts";
import { requireTablespace } from "./storage-clause.ts";
import { checkStorageParameters } from "./storage-parameters.ts";
import { refuseSystemName } from "./system-column.ts";
import type { CreateTableStatement } from "./statement.ts";
import type {
  CheckDefinition,
  ColumnDefinition,
  ForeignKeyDefinition,
  KeyDefinition,
  UniqueOptions,
} from "./table-elements.ts";
import {
  bindKey,
  keyColumns,
  requireColumnCount,
  takeName,
  uniqueOptions,
  unsupportedConstraint,
} from "./table-definition.ts";
import type { BoundColumn } from "./table-definition.ts";
import { firstRepeated } from "./name-search.ts";

const noElements = {
  columns: [],
  primaryKey: undefined,
  uniques: [],
  checks: [],
  foreignKeys: [],
  indexes: [],
  onCommit: undefined,
} as const;

/** CREATE TABLE with columns and constraints; names of constraints are decided as PostgreSQL decides them. */
export function bindCreateTable(
  environment: Environment,
  node: CreateStmt,
  statement: ParsedStatement,
): CreateTableStatement {
  return environment.longResult("new table", () => bindElements(environment, node, statement));
}

/** A step is one column or constraint: each may look at all others. */
function* bindElements(
  environment: Environment,
  node: CreateStmt,
  statement: ParsedStatement,
): Steps<CreateTableStatement> {
  if (node.relation === undefined) throw notSupported("CREATE TABLE without a name");
  refuseOptions(node);
  const ifNotExists = node.if_not_exists === true;
  const place = placeNewTable(environment, node.relation, ifNotExists);
  // Programs say it at each start, when the names of its keys are taken and what it refers to may be gone.
  if (place.alreadyExists) return { kind: "createTable", ...place, ifNotExists, ...noElements };
  const names: ConstraintNames = { schema: place.schema, table: place.name, taken: new Set() };
  const bound: BoundColumn[] = [];
  const late = new LateCommands(environment, names);
  const constraints: Constraint[] = [];
  const copies: CopiedTable[] = [];
  for (const element of node.tableElts ?? []) {
    if ("ColumnDef" in element) {
      bound.push(late.bindColumn(element.ColumnDef));
    } else if ("Constraint" in element) {
      constraints.push(element.Constraint);
    } else if ("TableLikeClause" in element) {
      const copied = bindLike(environment, element.TableLikeClause, names);
      copies.push(copied);
      bound.push(...copied.columns.map(plainColumn));
      constraints.push(...copied.keys);
    }
    requireColumnCount(bound.length);
    yield;
  }
  const columns = yield* withGenerated(environment, bound, names);
  checkColumnNames(columns);
  const { primaryKey, uniques, keyOptions, keyNames } = yield* bindKeys(
    environment,
    bound,
    {
      constraints,
      copied: new Set(copies.flatMap(({ keys }) => keys)),
      isHashed: statement.keyClause?.method === "hash",
    },
    names,
  );
  const hashBuckets =
    keyBuckets(statement.keyClause, [...keyOptions, ...(node.options ?? [])]) ??
    copies.find((copied) => copied.hashBuckets !== undefined)?.hashBuckets;
  const copiedChecks = copies.flatMap((copied) => copied.checks);
  const ownChecks = yield* bindChecks(bound, constraints, late);
  for (const { name } of copiedChecks) takeName(names, name, true);
  const checks = [...ownChecks, ...copiedChecks];
  const parts = [
    primaryKey?.name,
    ...uniques.map(({ name }) => name),
    ...columns.map(({ numbering }) => numbering?.sequenceName),
  ];
  if (parts.includes(place.name))
    throw new SqlError("duplicate_table", `relation "${place.name}" already exists`);
  const table = newKeyedTable(place, columns, { primaryKey, uniques });
  const foreignKeys = yield* bindForeignKeys(environment, bound, constraints, { table, names });
  return {
    kind: "createTable",
    ...place,
    ifNotExists,
    columns: columns.map((column) =>
      keyNames.has(column.name) ? { ...column, notNull: true } : column,
    ),
    primaryKey: primaryKey && { ...primaryKey, hashBuckets },
    uniques,
    checks,
    foreignKeys,
    onCommit: onCommitOf(environment, node.relation, node.oncommit),
    isUnlogged: node.relation.relpersistence === "u",
    indexes: copies.flatMap((copied) => copiedIndexes(environment, copied, columns, names)),
    rest: late.after(statement),
  };
}

/** A column without constraints of its own. */
function plainColumn(column: ColumnDefinition): BoundColumn {
  return {
    column,
    generation: undefined,
    primaryKey: undefined,
    uniques: [],
    checks: [],
    foreignKeys: [],
  };
}

function* withGenerated(
  environment: Environment,
  bound: readonly BoundColumn[],
  names: ConstraintNames,
): Steps<readonly ColumnDefinition[]> {
  const neighbours = bound.map(({ column, generation }) => ({
    ...column,
    generated: generation ?? column.generated,
  }));
  return yield* oneByOne(bound, ({ column, generation }) =>
    generation === undefined
      ? column
      : {
          ...column,
          generated: bindGenerated(environment, column, generation, neighbours, names),
        },
  );
}

/** Those of columns come first. */
function* bindForeignKeys(
  environment: Environment,
  bound: readonly BoundColumn[],
  constraints: readonly Constraint[],
  { table, names }: { readonly table: ReferringTable; readonly names: ConstraintNames },
): Steps<readonly ForeignKeyDefinition[]> {
  const ofColumns = yield* oneByOne(
    bound.flatMap(({ column, foreignKeys }) => foreignKeys.map((node) => ({ node, column }))),
    ({ node, column }) => bindForeignKey(environment, node, table, names, column.name),
  );
  const ofTable = yield* oneByOne(
    constraints.filter((constraint) => constraint.contype === "CONSTR_FOREIGN"),
    // A new table has no row that could break it, so NOT VALID says nothing.
    (node) => ({ ...bindForeignKey(environment, node, table, names), validated: true }),
  );
  return [...ofColumns, ...ofTable];
}

function refuseOptions(node: CreateStmt): void {
  if ((node.inhRelations ?? []).length > 0) throw notSupported("INHERITS");
  if (node.partspec !== undefined) throw notSupported("PARTITION BY");
  if (node.partbound !== undefined) throw notSupported("PARTITION OF");
  if (node.ofTypename !== undefined) throw notSupported("CREATE TABLE OF");
  requireTablespace(node.tablespacename);
  const isStorage = (option: Node): boolean =>
    !("DefElem" in option && isBucketOption(option.DefElem.defname));
  checkStorageParameters("table", (node.options ?? []).filter(isStorage));
}

function checkColumnNames(columns: readonly ColumnDefinition[]): void {
  const seen = new Set<string>();
  for (const { name } of columns) {
    refuseSystemName(name);
    if (seen.has(name)) {
      throw new SqlError("duplicate_column", `column "${name}" specified more than once`);
    }
    seen.add(name);
  }
}

interface KeyRequest {
  readonly kind: "primary" | "unique";
  readonly name: string | undefined;
  readonly columnNames: readonly string[];
  readonly position: number | undefined;
  readonly options?: readonly Node[];
  readonly unique?: UniqueOptions;
  /** No other key stands in for it: LIKE has brought it, or it is spread over buckets and so has no one order. */
  readonly isApart?: boolean;
}

function* bindKeys(
  environment: Environment,
  bound: readonly BoundColumn[],
  {
    constraints,
    copied,
    isHashed,
  }: {
    readonly constraints: readonly Constraint[];
    readonly copied: ReadonlySet<Constraint>;
    readonly isHashed: boolean;
  },
  names: ConstraintNames,
): Steps<{
  readonly primaryKey: KeyDefinition | undefined;
  readonly uniques: readonly KeyDefinition[];
  /** Storage parameters of the primary key. */
  readonly keyOptions: readonly Node[];
  /** Its columns. */
  readonly keyNames: ReadonlySet<string>;
}> {
  const columns = bound.map((one) => one.column);
  const requests: KeyRequest[] = [];
  for (const { column, primaryKey, uniques } of bound) {
    const columnNames = [column.name];
    if (primaryKey !== undefined) {
      requests.push({ kind: "primary", columnNames, ...primaryKey });
    }
    for (const { name, unique } of uniques) {
      requests.push({ kind: "unique", name, columnNames, position: undefined, unique });
    }
  }
  for (const constraint of constraints) {
    const position = environment.position(constraint.location);
    switch (constraint.contype) {
      case "CONSTR_PRIMARY":
      case "CONSTR_UNIQUE":
        requests.push({
          kind: constraint.contype === "CONSTR_PRIMARY" ? "primary" : "unique",
          name: constraint.conname,
          columnNames: keyColumns(constraint),
          position,
          options: constraint.options ?? [],
          unique: uniqueOptions(constraint),
          isApart: copied.has(constraint),
        });
        break;
      case "CONSTR_CHECK":
      case "CONSTR_FOREIGN":
        break;
      default:
        throw unsupportedConstraint(environment, constraint);
    }
  }
  // The primary key takes its name first, as it does in PostgreSQL.
  const primaries = requests.filter((request) => request.kind === "primary");
  const [primary, second] = primaries;
  if (second !== undefined) {
    throw new SqlError(
      "invalid_table_definition",
      `multiple primary keys for table "${names.table}" are not allowed`,
      { position: second.position },
    );
  }
  const distinct = withoutRepeats([
    ...primaries.map((request) => (isHashed ? { ...request, isApart: true } : request)),
    ...requests.filter(({ kind }) => kind === "unique"),
  ]);
  const keys = yield* oneByOne(distinct, (request) =>
    bindKey(environment, { columns, names, ...request }),
  );
  const key = primary === undefined ? undefined : keys[0];
  const isDeferrable = key?.deferrable !== undefined;
  return {
    primaryKey: isDeferrable ? undefined : key,
    uniques: key === undefined || isDeferrable ? keys : keys.slice(1),
    keyOptions: primary?.options ?? [],
    keyNames: new Set(key?.columns),
  };
}

/** UNIQUE of what is a key already adds no index. It gives that key its name, if that has none. */
function withoutRepeats(requests: readonly KeyRequest[]): readonly KeyRequest[] {
  const firsts = new Map<string | KeyRequest, KeyRequest>();
  for (const request of requests) {
    const { included, nullsNotDistinct, deferrable } = request.unique ?? {};
    const parts = [request.columnNames, included, nullsNotDistinct, deferrable?.initiallyDeferred];
    const identity = request.isApart === true ? request : JSON.stringify(parts);
    const first = firsts.get(identity) ?? request;
    firsts.set(identity, { ...first, name: first.name ?? request.name });
  }
  return [...firsts.values()];
}

function* bindChecks(
  bound: readonly BoundColumn[],
  constraints: readonly Constraint[],
  late: LateCommands,
): Steps<readonly CheckDefinition[]> {
  const columns = bound.map((one) => one.column);
  const nodes = [
    ...bound.flatMap((one) => one.checks),
    ...constraints.filter((constraint) => constraint.contype === "CONSTR_CHECK"),
  ];
  const repeated = firstRepeated(nodes.flatMap(({ conname }) => conname ?? []));
  if (repeated !== undefined) {
    throw new SqlError("duplicate_object", `check constraint "${repeated}" already exists`);
  }
  return (yield* oneByOne(nodes, (node) => late.bindChecks([node], columns))).flat();
}
