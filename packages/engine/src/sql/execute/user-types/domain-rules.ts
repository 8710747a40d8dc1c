import { assert } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { DomainCheck, DomainDescriptor } from "#catalog/user-type.ts";
import { bindStoredCheck, hasRows } from "#sql/bind/domain-check.ts";
import { compileExpression } from "#sql/execute/compile-expression.ts";
import { Frame, type Evaluator } from "#sql/execute/frame.ts";
import { neverWaits, unpaced } from "#sql/execute/index-values.ts";
import { evaluationSteps, valueIfQuick, valueInOneGo } from "#sql/execute/long-calls.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { SqlArray, type Datum, type Row } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { userTypeOf, userTypeOid } from "#sql/types/user-type.ts";
import { callTicks, rowTicks, ticksOf, ticksOfSize } from "#sql/execute/ticks.ts";

interface CompiledCheck {
  readonly name: string;
  /** What it was compiled for; undefined: it is the same for all snapshots. */
  readonly snapshot: CatalogSnapshot | undefined;
  readonly condition: Evaluator;
}

const noRow: Row = [];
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

/**
 * 23502 and 23514 for a value that the domain does not have. Of arrays, each element must be a value of it. Returns a promise
 * only where that takes long.
 */
export function requireDomain(
  domainOid: number,
  datum: Datum,
  { catalog, context, pacer }: Pick<StatementRun, "catalog" | "context" | "pacer">,
): Promise<void> | undefined {
  pacer.count(callTicks + ticksOf(datum));
  const steps = domainStepsOf(catalog.snapshot, domainOid, datum, context);
  return steps && inSteps(steps, pacer);
}

/** The same in one go, for whoever cannot wait. */
export function requireDomainOf(
  snapshot: CatalogSnapshot,
  domainOid: number,
  datum: Datum,
  context: EvalContext,
): void {
  const rules = new DomainRules(snapshot, domainOid, context);
  for (const value of rules.valuesIn(datum)) rules.require(value, valueInOneGo);
}

/** As `InputContext.domainSteps`. The steps begin anew: what was tried before them has taken milliseconds at most. */
export function domainStepsOf(
  snapshot: CatalogSnapshot,
  domainOid: number,
  datum: Datum,
  context: EvalContext,
): Steps<void> | undefined {
  const rules = new DomainRules(snapshot, domainOid, context);
  const values = rules.valuesIn(datum);
  let ticks = 0;
  for (const value of values) {
    ticks += rowTicks + ticksOf(value);
    if (ticks > triedTicksMax || !rules.require(value, valueIfQuick)) return rules.steps(values);
  }
  return undefined;
}

/** Those of a text of 64 kB, or of a thousand short elements. Each call on them may be quick, but not all together. */
const triedTicksMax = ticksOfSize(65_536);

/** The rules of a domain, or of arrays of it, under one context. */
class DomainRules {
  readonly #snapshot: CatalogSnapshot;
  readonly #domain: DomainDescriptor;
  readonly #domains: readonly DomainDescriptor[];
  readonly #isArray: boolean;
  readonly #frame: Frame;

  constructor(snapshot: CatalogSnapshot, domainOid: number, context: EvalContext) {
    const { id, isArray } = userTypeOf(domainOid) ?? { id: 0, isArray: false };
    const domain = snapshot.findTypeById(id);
    assert(domain?.kind === "domain", "there is no domain %", domainOid);
    this.#snapshot = snapshot;
    this.#domain = domain;
    this.#domains = domainsBelow(snapshot, domain);
    this.#isArray = isArray;
    // Conditions are also looked at before a statement runs, when its literals are read. So callers count their work.
    this.#frame = new Frame(unpaced, undefined, noRow, context);
  }

  valuesIn(datum: Datum): Row {
    if (!this.#isArray) return [datum];
    return datum instanceof SqlArray ? datum.items : noRow;
  }

  /** False: `evaluate` has given up on a condition. */
  require(value: Datum, evaluate: typeof valueIfQuick): boolean {
    if (value === null) this.#requireNullable();
    for (const one of this.#domains) {
      for (const check of one.checks) {
        const { name, condition } = compileDomainCheck(one, check, this.#snapshot);
        const result = evaluate(condition, [value], this.#frame);
        if (result === undefined) return false;
        if (result === false) throw violation(this.#domain, name, this.#frame.context);
      }
    }
    return true;
  }

  *steps(values: Row): Steps<void> {
    const checks = this.#domains.flatMap((one) =>
      one.checks.map((check) => compileDomainCheck(one, check, this.#snapshot)),
    );
    for (const value of values) {
      if (value === null) this.#requireNullable();
      for (const { name, condition } of checks) {
        if ((yield* evaluationSteps(condition, [value], this.#frame)) === false)
          throw violation(this.#domain, name, this.#frame.context);
        yield;
      }
    }
  }

  #requireNullable(): void {
    if (!this.#domains.some(({ notNull }) => notNull)) return;
    const domain = this.#domain;
    throw new SqlError(
      "not_null_violation",
      `domain ${shown(domain, this.#frame.context)} does not allow null values`,
      { schema: domain.schemaName, dataType: domain.name },
    );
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
