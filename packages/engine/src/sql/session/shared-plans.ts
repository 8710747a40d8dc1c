import { freeLiterals, type FreedStatement } from "#sql/parse/free-literals.ts";
import { isLongText, type ParsedStatement } from "#sql/parse/parser.ts";
import { findLiterals, type TextLiterals } from "#sql/parse/text-literals.ts";
import type { Row } from "#sql/types/datum.ts";
import { LruCache } from "./lru-cache.ts";
import { makeSharedPlan } from "./make-shared-plan.ts";
import { planKey } from "./plan-statement.ts";
import type { SessionState } from "./session-state.ts";
import type { SharedPlan } from "./shared-plan.ts";

const shapesMax = 1_024;
const plansMax = 1_024;
/** A statement may have no plan to share only because of the constants that it came with. */
const triesMax = 3;
/** Of the texts of all shapes, and of those of all plans. A plan takes up to two hundred times the memory of its text. */
const textsLengthMax = 512 * 1024;

interface Shape {
  readonly number: number;
  /** Constants that are parameters of the shared plan; none: the shape has no such plan. */
  readonly free: FreedStatement["free"];
  /** The other constants: a plan is for one value of each. */
  readonly fixed: readonly number[];
}

interface KnownPlan {
  readonly catalogVersion: number;
  /** Undefined: none was made under this catalog. */
  readonly plan: SharedPlan | undefined;
  readonly tries: number;
  readonly textLength: number;
}

/** A text that can run by the plan of its shape. */
export interface SharedStatement {
  readonly literals: TextLiterals;
  readonly plan: SharedPlan;
  readonly values: Row;
}

/** What a session asks for a text, before and after it is planned. */
export type PlansByShape = Pick<SharedPlans, "find" | "learn" | "clear">;

export type FoundText =
  | { readonly literals: TextLiterals; readonly shared: SharedStatement | undefined }
  | undefined;

/**
 * Plans of a node for texts that differ only in their constants, so that these need not be parsed.
 *
 * A plan is made when a shape comes for the second time under a catalog, and kept if it does the same as the plan for the
 * constants themselves, whatever their values are.
 */
export class SharedPlans {
  readonly #shapes = new LruCache<Shape>(shapesMax, textsLengthMax);
  readonly #plans = new LruCache<KnownPlan>(
    plansMax,
    textsLengthMax,
    (_key, known) => known.textLength,
  );
  #lastShape = 0;

  /** Undefined if the text cannot share a plan. Without `shared` there is none yet, or a constant needs the binder. */
  find(state: SessionState, text: string): FoundText {
    if (isLongText(text)) return undefined;
    const literals = findLiterals(text);
    if (literals === undefined) return undefined;
    const shape = this.#shapes.get(literals.shape);
    if (shape === undefined) return { literals, shared: undefined };
    if (shape.free.length === 0) return undefined;
    const known = this.#plans.get(keyOf(state, shape, literals));
    const plan = known?.plan;
    if (plan === undefined || !isCurrent(known, state.scope.snapshot.version)) {
      return { literals, shared: undefined };
    }
    const values = plan.values(literals, state.scope);
    return { literals, shared: values && { literals, plan, values } };
  }

  /** Call it when the statement was planned by itself, under the transaction's catalog. */
  learn(state: SessionState, parsed: ParsedStatement, literals: TextLiterals): void {
    const shape = this.#shapes.get(literals.shape) ?? this.#newShape(parsed, literals);
    const { version: catalogVersion } = state.scope.snapshot;
    if (shape.free.length === 0 || catalogVersion === undefined) return;
    const key = keyOf(state, shape, literals);
    const known = this.#plans.get(key);
    const textLength = literals.text.length;
    if (known === undefined || !isCurrent(known, catalogVersion)) {
      this.#plans.set(key, { catalogVersion, plan: undefined, tries: 0, textLength });
    } else if (known.plan === undefined && known.tries < triesMax) {
      const plan = makeSharedPlan(state, parsed, literals);
      this.#plans.set(key, { catalogVersion, plan, tries: known.tries + 1, textLength });
    }
  }

  clear(): void {
    this.#plans.clear();
  }

  #newShape(parsed: ParsedStatement, literals: TextLiterals): Shape {
    const isPlain = parsed.systemTime === undefined && parsed.keyClause === undefined;
    const free = isPlain ? freeLiterals(parsed, literals).free : [];
    const taken = new Set(free.map(({ at }) => at));
    const fixed = [...literals.starts.keys()].filter((at) => !taken.has(at));
    const shape = { number: ++this.#lastShape, free, fixed };
    this.#shapes.set(literals.shape, shape);
    return shape;
  }
}

function isCurrent(known: KnownPlan | undefined, catalogVersion: number | undefined): boolean {
  return (
    known?.catalogVersion === catalogVersion && known?.plan?.query.hasCurrentStatistics !== false
  );
}

/** Of everything besides the catalog that the plan depends on. */
function keyOf(state: SessionState, { number, fixed }: Shape, literals: TextLiterals): string {
  let key = `${number}\n${planKey(state)}`;
  for (const at of fixed) {
    key += `\0${literals.text.slice(literals.starts[at], literals.ends[at])}`;
  }
  return key;
}
