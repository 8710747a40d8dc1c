import { assert } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import { roleName } from "#catalog/builtin-objects.ts";
import type { ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { DomainDescriptor } from "#catalog/user-type.ts";
import type { AlterDomainStatement, CreateDomainStatement } from "#sql/bind/domain-statements.ts";
import { Frame, type Evaluator } from "#sql/execute/frame.ts";
import { evaluateOne } from "#sql/execute/operator.ts";
import type { SchemaChangeOptions } from "#sql/execute/schema-change.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { tableRows } from "#sql/execute/table-rows.ts";
import { rowTicks } from "#sql/execute/ticks.ts";
import { userTypeOf } from "#sql/types/user-type.ts";
import { columnsHolding } from "./composite-values.ts";
import { compileDomainCheck } from "./domain-rules.ts";

export async function createDomain(
  { domain }: CreateDomainStatement,
  { run: { catalog, reserveOids } }: SchemaChangeOptions,
): Promise<void> {
  const schema = catalog.snapshot.findSchema(domain.schemaName);
  assert(schema !== undefined, `schema ${domain.schemaName} was not checked by the binder`);
  const id = await reserveOids(1 + domain.checks.length);
  catalog.putType({
    ...domain,
    id,
    schemaId: schema.id,
    owner: roleName,
    comment: undefined,
    checks: domain.checks.map((check, at) => ({ ...check, oid: id + 1 + at })),
  });
}

export async function alterDomain(
  { domain, change, validates, notices }: AlterDomainStatement,
  { run, notice }: SchemaChangeOptions,
): Promise<void> {
  for (const message of notices) notice(message);
  const { catalog } = run;
  const oid = change.checks?.some((check) => check.oid === 0) ? await run.reserveOids(1) : 0;
  const checks = change.checks?.map((check) => (check.oid === 0 ? { ...check, oid } : check));
  const changed = { ...domain, ...change, ...(checks && { checks }) };
  const users = columnsOf(catalog.snapshot, domain);
  if (validates !== undefined) await requireOfRows(changed, users, validates, run);
  catalog.putType(changed);
  // Whatever was made of these tables may have the rules of before in it.
  for (const table of new Set(users.map((user) => user.table))) catalog.putTable({ ...table });
}

interface DomainUser {
  readonly table: TableDescriptor;
  readonly column: ColumnDescriptor;
  readonly isArray: boolean;
}

/** The columns whose values keep the domain's rules, those of domains over it among them. */
function columnsOf(snapshot: CatalogSnapshot, domain: DomainDescriptor): readonly DomainUser[] {
  return snapshot.tables.flatMap((table) =>
    table.columns.flatMap((column) => {
      const use = useOf(snapshot, column.domain, domain);
      return use === undefined ? [] : [{ table, column, isArray: use === "inArrays" }];
    }),
  );
}

/** How values of the type with this oid keep the domain's rules; undefined: they do not. */
function useOf(
  snapshot: CatalogSnapshot,
  oid: number | undefined,
  wanted: DomainDescriptor,
): "whole" | "inArrays" | undefined {
  const { id = 0, isArray = false } = userTypeOf(oid ?? 0) ?? {};
  const domain = snapshot.findTypeById(id);
  if (domain?.kind !== "domain") return undefined;
  const use = id === wanted.id ? "whole" : useOf(snapshot, domain.over.oid, wanted);
  return use !== undefined && isArray ? "inArrays" : use;
}

/** 23502 and 23514 if there are values that a new rule forbids. */
async function requireOfRows(
  domain: DomainDescriptor,
  users: readonly DomainUser[],
  rule: NonNullable<AlterDomainStatement["validates"]>,
  run: StatementRun,
): Promise<void> {
  const test = {
    evaluate: conditionOf(domain, rule, run),
    suspends: false,
    hasSteps: true,
    rowWork: 1,
  };
  const frame = new Frame(run, undefined, []);
  const [condition, problem] =
    rule === "notNull"
      ? (["not_null_violation", "contains null values"] as const)
      : (["check_violation", "contains values that violate the new constraint"] as const);
  const inPart = users.find(({ isArray }) => isArray) ?? rowsWith(domain, run)[0];
  if (inPart !== undefined) {
    const { table, column } = inPart;
    throw new SqlError(
      "feature_not_supported",
      `cannot alter type "${domain.name}" because column "${table.name}.${column.name}" uses it`,
    );
  }
  for (const { table, column } of users) {
    const slot = table.columns.indexOf(column);
    for await (const rows of tableRows(table, run)) {
      for (const { row } of rows) {
        run.pacer.count(rowTicks);
        const holds = evaluateOne(test, [row[slot] ?? null], frame);
        if ((holds instanceof Promise ? await holds : holds) !== false) continue;
        const { schemaName: schema, name } = table;
        throw new SqlError(condition, `column "${column.name}" of table "${name}" ${problem}`, {
          schema,
          table: name,
          column: column.name,
        });
      }
    }
  }
}

/** The columns that hold rows in which something has the domain. */
function rowsWith(
  domain: DomainDescriptor,
  { catalog: { snapshot } }: StatementRun,
): ReturnType<typeof columnsHolding> {
  const hasDomain = ({ domain: oid }: { readonly domain?: number | undefined }): boolean =>
    useOf(snapshot, oid, domain) !== undefined;
  const owners = [
    ...snapshot.types.filter(
      (type) => type.kind === "composite" && type.attributes.some(hasDomain),
    ),
    ...[...snapshot.tables, ...snapshot.views].filter(({ columns }) => columns.some(hasDomain)),
  ];
  return columnsHolding(
    snapshot,
    owners.map(({ id }) => id),
  );
}

/** Over a row that has the value alone. */
function conditionOf(
  domain: DomainDescriptor,
  rule: NonNullable<AlterDomainStatement["validates"]>,
  run: StatementRun,
): Evaluator {
  if (rule === "notNull") return ([value = null]) => value !== null;
  const check = domain.checks.find(({ name }) => name === rule.check);
  assert(check !== undefined, `domain ${domain.name} has no check ${rule.check}`);
  return compileDomainCheck(domain, check, run.catalog.snapshot).condition;
}
