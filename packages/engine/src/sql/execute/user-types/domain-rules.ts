import { assert } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { DomainCheck, DomainDescriptor } from "#catalog/user-type.ts";
import { bindStoredCheck, hasRows } from "#sql/bind/domain-check.ts";
import { compileExpression } from "#sql/execute/compile-expression.ts";
import { evaluateInSteps, Frame, type Evaluation, type Evaluator } from "#sql/execute/frame.ts";
import { neverWaits, unpaced } from "#sql/execute/index-values.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { SqlArray, type Datum } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { userTypeOf, userTypeOid } from "#sql/types/user-type.ts";
import { callTicks, ticksOf } from "#sql/execute/ticks.ts";

interface CompiledCheck {
  readonly name: string;
  /** What it was compiled for; undefined: it is the same for all snapshots. */
  readonly snapshot: CatalogSnapshot | undefined;
  readonly condition: Evaluator;
}

const compiled = new WeakMap<DomainCheck, CompiledCheck>();

export function compileDomainCheck(
  domain: DomainDescriptor,
  check: DomainCheck,
  current: CatalogSnapshot,
): CompiledCheck {
  let known = compiled.get(check);
  const snapshot = hasRows(domain) ? current : undefined;
  if (known === undefined || known.snapshot !== snapshot) {
    const bound = bindStoredCheck(domain, check.conditionSql, current);
    known = { name: check.name, snapshot, condition: compileExpression(bound, neverWaits) };
    compiled.set(check, known);
  }
  return known;
}

/** The domain and those that it is over, the lowest first. */
export function domainsBelow(
  snapshot: CatalogSnapshot,
  domain: DomainDescriptor,
): readonly DomainDescriptor[] {
  const user = userTypeOf(domain.over.oid);
  const over = user?.isArray === false ? snapshot.findTypeById(user.id) : undefined;
  return over?.kind === "domain" ? [...domainsBelow(snapshot, over), domain] : [domain];
}

/** 23502 and 23514 for a value that the domain does not have. Of arrays, each element must be a value of it. */
export function requireDomain(
  domainOid: number,
  datum: Datum,
  { catalog, context, pacer }: Pick<StatementRun, "catalog" | "context" | "pacer">,
): void {
  pacer.count(callTicks + ticksOf(datum));
  requireDomainOf(catalog.snapshot, domainOid, datum, context);
}

/** The same where no statement runs. */
export function requireDomainOf(
  snapshot: CatalogSnapshot,
  domainOid: number,
  datum: Datum,
  context: EvalContext,
): void {
  const { id, isArray } = userTypeOf(domainOid) ?? { id: 0, isArray: false };
  const domain = snapshot.findTypeById(id);
  assert(domain?.kind === "domain", "there is no domain %", domainOid);
  const domains = domainsBelow(snapshot, domain);
  const values = !isArray ? [datum] : datum instanceof SqlArray ? datum.items : [];
  for (const value of values) requireValue(snapshot, domain, domains, value, context);
}

/** The same for a long text, with the long calls of the conditions in steps. */
export async function requireDomainInSteps(
  snapshot: CatalogSnapshot,
  domainOid: number,
  text: string,
  run: Evaluation,
): Promise<void> {
  const domain = snapshot.findTypeById(userTypeOf(domainOid)?.id ?? 0);
  assert(domain?.kind === "domain", "there is no domain %", domainOid);
  const frame = new Frame(run, undefined, []);
  for (const one of domainsBelow(snapshot, domain)) {
    for (const check of one.checks) {
      const { name, condition } = compileDomainCheck(one, check, snapshot);
      if ((await evaluateInSteps(condition, [text], frame)) === false)
        throw violation(domain, name, run.context);
    }
  }
}

function requireValue(
  snapshot: CatalogSnapshot,
  domain: DomainDescriptor,
  domains: readonly DomainDescriptor[],
  value: Datum,
  context: EvalContext,
): void {
  if (value === null && domains.some(({ notNull }) => notNull)) {
    throw new SqlError(
      "not_null_violation",
      `domain ${shown(domain, context)} does not allow null values`,
      {
        schema: domain.schemaName,
        dataType: domain.name,
      },
    );
  }
  // Conditions are also looked at before a statement runs, when its literals are read. So callers count their work.
  const frame = new Frame(unpaced, undefined, [], context);
  for (const one of domains) {
    for (const check of one.checks) {
      const { name, condition } = compileDomainCheck(one, check, snapshot);
      if (condition([value], frame) === false) throw violation(domain, name, context);
    }
  }
}

function violation(domain: DomainDescriptor, constraint: string, context: EvalContext): SqlError {
  return new SqlError(
    "check_violation",
    `value for domain ${shown(domain, context)} violates check constraint "${constraint}"`,
    { schema: domain.schemaName, dataType: domain.name, constraint },
  );
}

function shown({ id, name }: DomainDescriptor, context: EvalContext): string {
  return context.catalog.typeName(userTypeOid("domain", id)) ?? name;
}
