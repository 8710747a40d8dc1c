import type { Node } from "#sql/parse/ast.ts";

/* What SQL calls the things that the grammar has names of its own for. Errors about missing features use these. */

/** Statements whose node is not called as users call them. */
const statements: Readonly<Record<string, string>> = {
  AlterDatabaseRefreshCollStmt: "ALTER DATABASE REFRESH COLLATION VERSION",
  AlterEnumStmt: "ALTER TYPE",
  AlterEventTrigStmt: "ALTER EVENT TRIGGER",
  AlterExtensionContentsStmt: "ALTER EXTENSION ADD or DROP",
  AlterFdwStmt: "ALTER FOREIGN DATA WRAPPER",
  AlterForeignServerStmt: "ALTER SERVER",
  AlterOpFamilyStmt: "ALTER OPERATOR FAMILY",
  AlterRoleSetStmt: "ALTER ROLE",
  AlterSeqStmt: "ALTER SEQUENCE",
  AlterStatsStmt: "ALTER STATISTICS",
  AlterTSConfigurationStmt: "ALTER TEXT SEARCH CONFIGURATION",
  AlterTSDictionaryStmt: "ALTER TEXT SEARCH DICTIONARY",
  AlterTableSpaceOptionsStmt: "ALTER TABLESPACE",
  AlterTypeStmt: "ALTER TYPE SET",
  CheckPointStmt: "CHECKPOINT",
  CompositeTypeStmt: "CREATE TYPE",
  ConstraintsSetStmt: "SET CONSTRAINTS",
  CreateAmStmt: "CREATE ACCESS METHOD",
  CreateEnumStmt: "CREATE TYPE",
  CreateEventTrigStmt: "CREATE EVENT TRIGGER",
  CreateFdwStmt: "CREATE FOREIGN DATA WRAPPER",
  CreateForeignServerStmt: "CREATE SERVER",
  CreateOpClassStmt: "CREATE OPERATOR CLASS",
  CreateOpFamilyStmt: "CREATE OPERATOR FAMILY",
  CreatePLangStmt: "CREATE LANGUAGE",
  CreateRangeStmt: "CREATE TYPE AS RANGE",
  CreateSeqStmt: "CREATE SEQUENCE",
  CreateStatsStmt: "CREATE STATISTICS",
  CreateStmt: "CREATE TABLE",
  CreateTableSpaceStmt: "CREATE TABLESPACE",
  CreateTrigStmt: "CREATE TRIGGER",
  CreatedbStmt: "CREATE DATABASE",
  DeclareCursorStmt: "DECLARE",
  DropTableSpaceStmt: "DROP TABLESPACE",
  DropdbStmt: "DROP DATABASE",
  IndexStmt: "CREATE INDEX",
  LockStmt: "LOCK TABLE",
  RefreshMatViewStmt: "REFRESH MATERIALIZED VIEW",
  RuleStmt: "CREATE RULE",
  SecLabelStmt: "SECURITY LABEL",
  ViewStmt: "CREATE VIEW",
};

const objects: Readonly<Record<string, string>> = {
  DOMCONSTRAINT: "CONSTRAINT ON DOMAIN",
  FDW: "FOREIGN DATA WRAPPER",
  FOREIGN_SERVER: "SERVER",
  LARGEOBJECT: "LARGE OBJECT",
  MATVIEW: "MATERIALIZED VIEW",
  OPCLASS: "OPERATOR CLASS",
  OPFAMILY: "OPERATOR FAMILY",
  STATISTIC_EXT: "STATISTICS",
  TABCONSTRAINT: "CONSTRAINT",
  TSCONFIGURATION: "TEXT SEARCH CONFIGURATION",
  TSDICTIONARY: "TEXT SEARCH DICTIONARY",
  TSPARSER: "TEXT SEARCH PARSER",
  TSTEMPLATE: "TEXT SEARCH TEMPLATE",
};

const tableActions: Readonly<Record<string, string>> = {
  AddInherit: "INHERIT",
  AddOf: "OF",
  AlterColumnGenericOptions: "ALTER COLUMN OPTIONS",
  DetachPartitionFinalize: "DETACH PARTITION",
  DisableRowSecurity: "DISABLE ROW LEVEL SECURITY",
  DropInherit: "NO INHERIT",
  DropOf: "NOT OF",
  EnableAlwaysTrig: "ENABLE ALWAYS TRIGGER",
  EnableReplicaTrig: "ENABLE REPLICA TRIGGER",
  EnableRowSecurity: "ENABLE ROW LEVEL SECURITY",
  ForceRowSecurity: "FORCE ROW LEVEL SECURITY",
  GenericOptions: "OPTIONS",
  NoForceRowSecurity: "NO FORCE ROW LEVEL SECURITY",
};

/** Expressions, and items of FROM. */
const constructs: Readonly<Record<string, string>> = {
  GroupingFunc: "GROUPING",
  JsonArrayAgg: "JSON_ARRAYAGG",
  JsonArrayConstructor: "JSON_ARRAY",
  JsonArrayQueryConstructor: "JSON_ARRAY",
  JsonIsPredicate: "IS JSON",
  JsonObjectAgg: "JSON_OBJECTAGG",
  JsonObjectConstructor: "JSON_OBJECT",
  JsonParseExpr: "JSON()",
  JsonScalarExpr: "JSON_SCALAR",
  JsonSerializeExpr: "JSON_SERIALIZE",
  JsonTable: "JSON_TABLE",
  MergeSupportFunc: "MERGE_ACTION",
  MultiAssignRef: "an assignment to several columns here",
  RangeTableFunc: "XMLTABLE",
  XmlSerialize: "XMLSERIALIZE",
};

/** CreateForeignTable is CREATE FOREIGN TABLE. */
function inWords(name: string): string {
  return name.replace(/([a-z])([A-Z])/g, "$1 $2").toUpperCase();
}

/** What to call a statement in an error: `CREATE VIEW`. */
export function statementName(node: Node): string {
  if ("DefineStmt" in node) {
    const { kind } = node.DefineStmt;
    return kind === "OBJECT_TYPE" ? "CREATE TYPE of a base type" : `CREATE ${objectKindName(kind)}`;
  }
  if ("VacuumStmt" in node && node.VacuumStmt.is_vacuumcmd !== true) return "ANALYZE";
  if ("GrantStmt" in node) return node.GrantStmt.is_grant === true ? "GRANT" : "REVOKE";
  if ("GrantRoleStmt" in node) return node.GrantRoleStmt.is_grant === true ? "GRANT" : "REVOKE";
  if ("CreateFunctionStmt" in node && node.CreateFunctionStmt.is_procedure === true) {
    return "CREATE PROCEDURE";
  }
  if ("AlterFunctionStmt" in node) return `ALTER ${objectKindName(node.AlterFunctionStmt.objtype)}`;
  if ("AlterObjectDependsStmt" in node) {
    return `ALTER ${objectKindName(node.AlterObjectDependsStmt.objectType)} DEPENDS ON EXTENSION`;
  }
  const tag = Object.keys(node)[0] ?? "";
  return statements[tag] ?? inWords(tag.replace(/Stmt$/, ""));
}

/** OBJECT_OPCLASS is OPERATOR CLASS. */
export function objectKindName(objectType: string | undefined): string {
  const name = (objectType ?? "").replace("OBJECT_", "");
  return objects[name] ?? name.replaceAll("_", " ");
}

/** AT_AddInherit is INHERIT. */
export function tableActionName(subtype: string | undefined): string {
  const name = (subtype ?? "").replace("AT_", "");
  return tableActions[name] ?? inWords(name);
}

export function constructName(node: Node): string {
  if ("XmlExpr" in node) {
    const { op = "" } = node.XmlExpr;
    return op === "IS_DOCUMENT" ? "IS DOCUMENT" : op.replace("IS_", "");
  }
  if ("JsonFuncExpr" in node) return (node.JsonFuncExpr.op ?? "").replace("_OP", "");
  const tag = Object.keys(node)[0] ?? "";
  return constructs[tag] ?? inWords(tag);
}
