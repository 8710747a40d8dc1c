import { freeLiterals } from "#sql/parse/free-literals.ts";
import { isLongText, parseStatements, type ParsedStatement } from "#sql/parse/parser.ts";
import { findLiterals, type TextLiterals } from "#sql/parse/text-literals.ts";
import type { Row } from "#sql/types/datum.ts";
import { LruCache } from "./lru-cache.ts";
import { makeSharedPlan } from "./make-shared-plan.ts";
import { planKey } from "./plan-statement.ts";
import type { SessionState } from "./session-state.ts";
import type { SharedPlan } from "./shared-plan.ts";

const shapesMax = 1_024;
const plansMax = 1_024;
/** Of the texts of all shapes, and of those of all plans. A plan takes up to two hundred times the memory of its text. */
const textsLengthMax = 512 * 1024;

/** When further constants of a shape have turned out to vary so often, all that can are taken for parameters. */
const wideningsMax = 3;

/** Constants are named by their places among those of the text. */
interface Shape {
  readonly number: number;
  /** The first text of the shape. */
  readonly sample: TextLiterals;
  /** The constants that could be parameters; none: the shape has no shared plan. */
  readonly free: readonly number[];
  /** Those of them that texts have differed in. The others may be of use to the optimiser, as for a partial index. */
  readonly varying: ReadonlySet<number>;
  /** All that are no parameters: a plan is for one value of each. */
  readonly fixed: readonly number[];
  readonly widenings: number;
}

interface KnownPlan {
  readonly catalogVersion: number;
  /** Undefined: none was made under this catalog. */
  readonly plan: SharedPlan | undefined;
  /** The texts that were planned by themselves since, but for the first. */
  tries: number;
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
 * A plan is made when a shape comes for the second time under a catalog, and again when further constants turn out to vary. It is
 * kept if it does the same as the plan for the constants themselves.
 */
export class SharedPlans {
  readonly #shapes = new LruCache<Shape>(
    shapesMax,
    textsLengthMax,
    (key, { sample }) => key.length + sample.text.length,
  );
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
    const before = this.#shapes.get(literals.shape);
    const shape = before
      ? this.#widened(before, literals)
      : this.#newShape(alone(parsed, literals), literals);
    const { version: catalogVersion } = state.scope.snapshot;
    if (shape.free.length === 0 || catalogVersion === undefined) return;
    const key = keyOf(state, shape, literals);
    const known = this.#plans.get(key);
    const textLength = literals.text.length;
    const current = isCurrent(known, catalogVersion) ? known : undefined;
    const tries = current?.tries ?? 0;
    const isWider = before !== undefined && shape !== before;
    if (current === undefined && !isWider) {
      this.#plans.set(key, { catalogVersion, plan: undefined, tries, textLength });
    } else if (current?.plan === undefined && isWorthTrying(tries)) {
      const plan = makeSharedPlan(state, alone(parsed, literals), literals, shape.varying);
      this.#plans.set(key, { catalogVersion, plan, tries: tries + 1, textLength });
    } else if (current !== undefined) current.tries++;
  }

  clear(): void {
    this.#plans.clear();
  }

  #newShape(parsed: ParsedStatement, literals: TextLiterals): Shape {
    const isPlain = parsed.systemTime === undefined && parsed.keyClause === undefined;
    const free = isPlain ? freeLiterals(parsed, literals).free.map(({ at }) => at) : [];
    return this.#keep({ sample: literals, free, varying: new Set(), widenings: 0 });
  }

  /** The same shape, unless this text differs from the others in a further constant. */
  #widened(shape: Shape, literals: TextLiterals): Shape {
    const { sample, free, varying, widenings } = shape;
    const differing = free.filter(
      (at) => varying.has(at) || constantAt(literals, at) !== constantAt(sample, at),
    );
    if (differing.length === varying.size) return shape;
    const wider = new Set(widenings < wideningsMax ? differing : free);
    return this.#keep({ sample, free, varying: wider, widenings: widenings + 1 });
  }

  #keep(parts: Omit<Shape, "number" | "fixed">): Shape {
    const { sample, free, varying, widenings } = parts;
    const fixed = [...sample.starts.keys()].filter((at) => !varying.has(at));
    const shape = { number: ++this.#lastShape, sample, free, varying, fixed, widenings };
    this.#shapes.set(sample.shape, shape);
    return shape;
  }
}

/** The tree of one of several statements has its places in all of their text. This one has them where the constants are. */
function alone(parsed: ParsedStatement, { text }: TextLiterals): ParsedStatement {
  if (parsed.source.writtenLength === text.length) return parsed;
  return parseStatements(text, { statementLengthMax: text.length })[0] ?? parsed;
}

/** A text may have no plan to share only because of the constants that it came with. So there are further tries, ever more seldom. */
function isWorthTrying(tries: number): boolean {
  return tries < 3 || Number.isInteger(Math.log2(tries) / 2);
}

function constantAt({ text, starts, ends }: TextLiterals, at: number): string {
  return text.slice(starts[at], ends[at]);
}

function isCurrent(known: KnownPlan | undefined, catalogVersion: number | undefined): boolean {
  return (
    known?.catalogVersion === catalogVersion && known?.plan?.query.hasCurrentStatistics !== false
  );
}

/** Of everything besides the catalog that the plan depends on. */
function keyOf(state: SessionState, { number, fixed }: Shape, literals: TextLiterals): string {
  let key = `${number}\n${planKey(state)}`;
  for (const at of fixed) key += `\0${constantAt(literals, at)}`;
  return key;
}
