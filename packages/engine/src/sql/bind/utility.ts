import { SqlError, notSupported } from "#base/errors.ts";
import type {
  AlterOwnerStmt,
  DefElem,
  ExecuteStmt,
  ExplainStmt,
  Node,
  PrepareStmt,
} from "#sql/parse/ast.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { bindAlterTable } from "./alter-table.ts";
import { bindComment } from "./comment.ts";
import { bindTypeOwner, bindTypeRename, bindTypeSchema } from "./alter-type.ts";
import { bindCopy } from "./copy.ts";
import { bindCreateIndex } from "./create-index.ts";
import { bindCluster } from "./cluster.ts";
import { bindDeclare, bindFetch } from "./cursor.ts";
import { bindVacuum } from "./vacuum.ts";
import { bindReindex } from "./reindex.ts";
import { bindRenameSchema, refuseReservedName } from "./rename-schema.ts";
import { bindSetConstraints } from "./set-constraints.ts";
import { bindCreateTable } from "./create-table.ts";
import { bindCreateTableAs, intoOf } from "./create-table-as.ts";
import {
  bindAlterDatabase,
  bindCreateDatabase,
  bindDropDatabase,
  bindRenameDatabase,
  bindSetInDatabase,
  findDatabase,
} from "./database.ts";
import { bindDo } from "./do-block.ts";
import { bindDrop } from "./drop.ts";
import { bindAlterDomain, bindCreateDomain, bindRenameDomainCheck } from "./domain.ts";
import {
  bindAlterComposite,
  bindCreateComposite,
  bindRenameAttribute,
  isCompositeType,
} from "./composite-type.ts";
import { bindAlterEnum, bindCreateEnum } from "./enum-type.ts";
import { bindLock } from "./lock-table.ts";
import { constantText } from "./constant-text.ts";
import { nameParts } from "./environment.ts";
import type { Environment } from "./environment.ts";
import { bindCreateExtension, bindExtensionSchema, bindExtensionUpdate } from "./extension.ts";
import { lookupTable, withoutPosition } from "./lookup-relation.ts";
import { bindQueryStatement, isQueryNode } from "./query-statement.ts";
import { bindRename, bindSetSchema } from "./rename-relation.ts";
import { bindRole } from "./role.ts";
import { bindAlterSequence, bindCreateSequence } from "./sequence.ts";
import { bindSet, bindShow } from "./setting.ts";
import type { ExecuteStatement, PrepareStatement } from "./session-statements.ts";
import type {
  ExplainExecuteStatement,
  ExplainOptions,
  ExplainStatement,
  IdleStatement,
  Statement,
} from "./statement.ts";
import { objectKindName, statementName } from "./statement-name.ts";
import { bindTransaction } from "./transaction.ts";
import { bindTypeName } from "./type-name.ts";
import { bindCreateView } from "./views/create-view.ts";
import { bindCreateMaterialized, bindRefresh, requireTable } from "./views/materialized-view.ts";
import { bindMoveAll } from "./storage-clause.ts";

/** Statements other than queries. What HoloFusion does not have gets 0A000 with its name. */
export function bindUtility(environment: Environment, statement: ParsedStatement): Statement {
  const { node } = statement;
  if ("TransactionStmt" in node) {
    return atSystemTime(bindTransaction(node.TransactionStmt), statement);
  }
  if ("VariableSetStmt" in node) {
    return atSystemTime(bindSet(environment, node.VariableSetStmt), statement);
  }
  if ("VariableShowStmt" in node) return bindShow(node.VariableShowStmt);
  if ("ExplainStmt" in node) return bindExplain(environment, node.ExplainStmt);
  if ("PrepareStmt" in node) return bindPrepare(environment, statement, node.PrepareStmt);
  if ("ExecuteStmt" in node) {
    return bindExecute(node.ExecuteStmt);
  }
  if ("DeallocateStmt" in node) return { kind: "deallocate", name: node.DeallocateStmt.name };
  if ("CreateStmt" in node) {
    return bindCreateTable(environment, node.CreateStmt, statement);
  }
  if ("CreateTableAsStmt" in node) {
    const { query, into, objtype, if_not_exists } = node.CreateTableAsStmt;
    if (objtype === "OBJECT_MATVIEW") {
      return bindCreateMaterialized(environment, node.CreateTableAsStmt);
    }
    if (query === undefined || into === undefined) throw notSupported("CREATE TABLE AS");
    if ("ExecuteStmt" in query) {
      const { CreateTableAsStmt } = node;
      return {
        kind: "createTableAsExecute",
        execute: bindExecute(query.ExecuteStmt),
        withQuery: (found) => ({ CreateTableAsStmt: { ...CreateTableAsStmt, query: found } }),
      };
    }
    return bindCreateTableAs(environment, query, into, if_not_exists === true);
  }
  if ("ViewStmt" in node) return bindCreateView(environment, node.ViewStmt);
  if ("RefreshMatViewStmt" in node) return bindRefresh(environment, node.RefreshMatViewStmt);
  if ("CreateSeqStmt" in node) return bindCreateSequence(environment, node.CreateSeqStmt);
  if ("AlterSeqStmt" in node) return bindAlterSequence(environment, node.AlterSeqStmt);
  if ("CreateEnumStmt" in node) return bindCreateEnum(environment, node.CreateEnumStmt);
  if ("CompositeTypeStmt" in node) {
    return bindCreateComposite(environment, node.CompositeTypeStmt);
  }
  if ("AlterEnumStmt" in node) return bindAlterEnum(environment, node.AlterEnumStmt);
  if ("CreateDomainStmt" in node) return bindCreateDomain(environment, node.CreateDomainStmt);
  if ("AlterDomainStmt" in node) return bindAlterDomain(environment, node.AlterDomainStmt);
  if ("CreateExtensionStmt" in node) {
    return bindCreateExtension(environment, node.CreateExtensionStmt);
  }
  if ("AlterExtensionStmt" in node)
    return bindExtensionUpdate(environment, node.AlterExtensionStmt);
  if ("DropStmt" in node) return bindDrop(environment, node.DropStmt);
  if ("AlterTableStmt" in node) {
    if (node.AlterTableStmt.objtype === "OBJECT_TYPE") {
      return bindAlterComposite(environment, node.AlterTableStmt);
    }
    return bindAlterTable(environment, node.AlterTableStmt, statement);
  }
  if ("RenameStmt" in node) {
    const { renameType, relation } = node.RenameStmt;
    const isColumn = renameType === "OBJECT_COLUMN" && isCompositeType(environment, relation);
    if (isColumn || renameType === "OBJECT_ATTRIBUTE") {
      return bindRenameAttribute(environment, node.RenameStmt);
    }
    if (renameType === "OBJECT_DATABASE") return bindRenameDatabase(environment, node.RenameStmt);
    if (renameType === "OBJECT_DOMCONSTRAINT") {
      return bindRenameDomainCheck(environment, node.RenameStmt);
    }
    if (renameType === "OBJECT_SCHEMA") return bindRenameSchema(environment, node.RenameStmt);
    return isType(renameType)
      ? bindTypeRename(environment, node.RenameStmt)
      : bindRename(environment, node.RenameStmt);
  }
  if ("AlterObjectSchemaStmt" in node) {
    if (node.AlterObjectSchemaStmt.objectType === "OBJECT_EXTENSION") {
      return bindExtensionSchema(environment, node.AlterObjectSchemaStmt);
    }
    return isType(node.AlterObjectSchemaStmt.objectType)
      ? bindTypeSchema(environment, node.AlterObjectSchemaStmt)
      : bindSetSchema(environment, node.AlterObjectSchemaStmt);
  }
  if ("CreatedbStmt" in node) return bindCreateDatabase(environment, node.CreatedbStmt);
  if ("DropdbStmt" in node) return bindDropDatabase(environment, node.DropdbStmt);
  if ("AlterDatabaseSetStmt" in node)
    return bindSetInDatabase(environment, node.AlterDatabaseSetStmt);
  if ("AlterDatabaseStmt" in node) return bindAlterDatabase(environment, node.AlterDatabaseStmt);
  if ("CreateSchemaStmt" in node) {
    const { schemaname, if_not_exists, schemaElts, authrole } = node.CreateSchemaStmt;
    const name = schemaname ?? authrole?.rolename ?? bindRole(environment, authrole);
    refuseReservedName(name);
    const alreadyExists = environment.catalog.snapshot.findSchema(name) !== undefined;
    if (alreadyExists && if_not_exists !== true) {
      throw new SqlError("duplicate_schema", `schema "${name}" already exists`);
    }
    const elements = (schemaElts ?? []).map((element) => ({ ...statement, node: element }));
    return {
      kind: "createSchema",
      name,
      ifNotExists: if_not_exists === true,
      alreadyExists,
      elements,
    };
  }
  if ("IndexStmt" in node) return bindCreateIndex(environment, node.IndexStmt);
  if ("TruncateStmt" in node) {
    const tables = (node.TruncateStmt.relations ?? []).map((relation) => {
      if (!("RangeVar" in relation)) throw notSupported("TRUNCATE of this");
      const table = lookupTable(environment, withoutPosition(relation.RangeVar));
      requireTable(table);
      return table;
    });
    return {
      kind: "truncate",
      tables: [...new Set(tables)],
      cascade: node.TruncateStmt.behavior === "DROP_CASCADE",
      restartsSequences: node.TruncateStmt.restart_seqs === true,
    };
  }
  if ("AlterOwnerStmt" in node) {
    return isType(node.AlterOwnerStmt.objectType)
      ? bindTypeOwner(environment, node.AlterOwnerStmt)
      : bindOwner(environment, node.AlterOwnerStmt);
  }
  if ("ListenStmt" in node) return { kind: "listen", channel: node.ListenStmt.conditionname ?? "" };
  if ("UnlistenStmt" in node) return { kind: "unlisten", channel: node.UnlistenStmt.conditionname };
  if ("NotifyStmt" in node) {
    const { conditionname = "", payload = "" } = node.NotifyStmt;
    return { kind: "notify", channel: conditionname, payload };
  }
  if ("DoStmt" in node) return bindDo(node.DoStmt);
  if ("LockStmt" in node) return bindLock(environment, node.LockStmt);
  if ("ConstraintsSetStmt" in node) return bindSetConstraints(environment, node.ConstraintsSetStmt);
  if ("CommentStmt" in node) return bindComment(environment, node.CommentStmt);
  if ("DiscardStmt" in node) {
    const target = {
      DISCARD_ALL: "all",
      DISCARD_PLANS: "plans",
      DISCARD_SEQUENCES: "sequences",
      DISCARD_TEMP: "temp",
    } as const;
    return { kind: "discard", target: target[node.DiscardStmt.target ?? "DISCARD_ALL"] };
  }
  if ("VacuumStmt" in node) {
    const has = (name: string): boolean =>
      (node.VacuumStmt.options ?? []).some(
        (option) => "DefElem" in option && option.DefElem.defname === name && isOn(option.DefElem),
      );
    return bindVacuum(environment, node.VacuumStmt, has);
  }
  if ("ClusterStmt" in node) return bindCluster(environment, node.ClusterStmt);
  if ("ReindexStmt" in node) return bindReindex(environment, node.ReindexStmt);
  if ("DeclareCursorStmt" in node) return bindDeclare(environment, node.DeclareCursorStmt);
  if ("FetchStmt" in node) return bindFetch(node);
  if ("CopyStmt" in node) return bindCopy(environment, node.CopyStmt);
  if ("ClosePortalStmt" in node) {
    return { kind: "closeCursor", name: node.ClosePortalStmt.portalname };
  }
  if ("AlterTableMoveAllStmt" in node) return bindMoveAll(node.AlterTableMoveAllStmt);
  // Every commit is on disk already.
  if ("CheckPointStmt" in node)
    return { kind: "idle", command: "CHECKPOINT", outsideBlocks: "nothing" };
  throw notSupported(statementName(node));
}

/** Everything belongs to the one role there is, and a schema can be given to nobody else. */
function bindOwner(environment: Environment, node: AlterOwnerStmt): IdleStatement {
  const { object, objectType = "", newowner } = node;
  if (objectType === "OBJECT_DATABASE" && object !== undefined) {
    findDatabase(environment, nameParts([object])[0] ?? "");
    bindRole(environment, newowner);
    return { kind: "idle", command: "ALTER DATABASE", outsideBlocks: "nothing" };
  }
  if (objectType !== "OBJECT_SCHEMA" || object === undefined) {
    throw notSupported(`ALTER ${objectKindName(objectType)} OWNER TO`);
  }
  const name = nameParts([object])[0] ?? "";
  if (environment.catalog.snapshot.findSchema(name) === undefined) {
    throw new SqlError("invalid_schema_name", `schema "${name}" does not exist`);
  }
  bindRole(environment, newowner);
  return { kind: "idle", command: "ALTER SCHEMA", outsideBlocks: "nothing" };
}

/** AS OF SYSTEM TIME as a mode of the transaction that the statement begins or sets. */
function atSystemTime(bound: Statement, { systemTime }: ParsedStatement): Statement {
  if (systemTime === undefined) return bound;
  if (
    bound.kind === "begin" ||
    (bound.kind === "setTransaction" && bound.scope === "transaction")
  ) {
    return { ...bound, modes: { ...bound.modes, systemTime } };
  }
  throw notSupported("AS OF SYSTEM TIME in this statement");
}

function bindPrepare(
  environment: Environment,
  statement: ParsedStatement,
  node: PrepareStmt,
): PrepareStatement {
  const { name = "", argtypes = [], query } = node;
  if (query === undefined) throw notSupported("PREPARE without a statement");
  return {
    kind: "prepare",
    name,
    parameterTypeOids: argtypes.map((type) =>
      "TypeName" in type ? bindTypeName(environment, type.TypeName).type.oid : oids.unknown,
    ),
    body: { ...statement, node: query },
  };
}

function bindExplain(
  environment: Environment,
  node: ExplainStmt,
): ExplainStatement | ExplainExecuteStatement {
  const { query, options = [] } = node;
  if (query === undefined) throw notSupported("EXPLAIN without a statement");
  if ("CreateTableAsStmt" in query) {
    const { query: inner, into, objtype, if_not_exists } = query.CreateTableAsStmt;
    if (inner === undefined || into === undefined) throw notSupported("EXPLAIN of this");
    return {
      kind: "explain",
      query:
        objtype === "OBJECT_MATVIEW"
          ? bindCreateMaterialized(environment, query.CreateTableAsStmt)
          : bindCreateTableAs(environment, inner, into, if_not_exists === true),
      options: explainOptions(options),
    };
  }
  if ("ExecuteStmt" in query) {
    return {
      kind: "explainExecute",
      execute: bindExecute(query.ExecuteStmt),
      options: explainOptions(options),
      withQuery: (found) => ({ ExplainStmt: { ...node, query: found } }),
    };
  }
  if (!isQueryNode(query)) throw notSupported(`EXPLAIN ${statementName(query)}`);
  const into = "SelectStmt" in query ? intoOf(query.SelectStmt) : undefined;
  return {
    kind: "explain",
    query:
      into === undefined
        ? bindQueryStatement(environment, query)
        : bindCreateTableAs(environment, query, into, false),
    options: explainOptions(options),
  };
}

function explainOptions(nodes: readonly Node[]): ExplainOptions {
  const values = new Map<string, DefElem>();
  for (const node of nodes) {
    if ("DefElem" in node) values.set(node.DefElem.defname ?? "", node.DefElem);
  }
  const known = new Set([
    "analyze",
    "verbose",
    "costs",
    "timing",
    "summary",
    "format",
    "buffers",
    "settings",
    "wal",
  ]);
  for (const name of values.keys()) {
    if (known.has(name)) continue;
    throw new SqlError("syntax_error", `unrecognized EXPLAIN option "${name}"`);
  }
  const flag = (name: string, absent: boolean): boolean => {
    const element = values.get(name);
    return element === undefined ? absent : isOn(element);
  };
  const analyze = flag("analyze", false);
  return {
    analyze,
    verbose: flag("verbose", false),
    costs: flag("costs", true),
    timing: flag("timing", analyze),
    summary: flag("summary", analyze),
    format: explainFormat(values.get("format")),
  };
}

function explainFormat(element: DefElem | undefined): ExplainOptions["format"] {
  const format = element === undefined ? "text" : optionText(element).toLowerCase();
  if (format === "text" || format === "json" || format === "xml" || format === "yaml")
    return format;
  throw new SqlError(
    "invalid_parameter_value",
    `unrecognized value for EXPLAIN option "format": "${format}"`,
  );
}

function isOn(element: DefElem): boolean {
  if (element.arg === undefined) return true;
  const text = optionText(element).toLowerCase();
  if (["true", "on", "1"].includes(text)) return true;
  if (["false", "off", "0"].includes(text)) return false;
  throw new SqlError("syntax_error", `${element.defname ?? ""} requires a Boolean value`);
}

function optionText(element: DefElem): string {
  const { arg } = element;
  if (arg === undefined) return "";
  if ("String" in arg) return arg.String.sval ?? "";
  if ("Integer" in arg) return String(arg.Integer.ival ?? 0);
  if ("Float" in arg) return arg.Float.fval ?? "";
  if ("Boolean" in arg) return arg.Boolean.boolval === true ? "true" : "false";
  if ("A_Const" in arg) return constantText(arg);
  return "";
}

function isType(word: string | undefined): boolean {
  return word === "OBJECT_TYPE" || word === "OBJECT_DOMAIN";
}

function bindExecute({ name = "", params = [] }: ExecuteStmt): ExecuteStatement {
  return { kind: "execute", name, argumentNodes: params };
}
