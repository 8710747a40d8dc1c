import { freePlaces, type FreePlaces } from "#sql/parse/free-literals.ts";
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

/** When further values of a shape have turned out to vary so often, all are taken for parameters. */
const wideningsMax = 3;

/** Operands become parameters when so many texts with other ones than the first have found no plan. Few different ones get a plan each. */
const straysMin = 8;

/** To make a shared plan takes about as long as to plan so many texts. */
const paidHits = 3;

/** Which constants of a shape are parameters. They are named by their places among those of the text. */
interface Template {
  readonly number: number;
  readonly varying: ReadonlySet<number>;
  /** All others: a plan is for one value of each. They may be of use to the optimiser, as for a partial index. */
  readonly fixed: readonly number[];
  /** Tries that gave no plan, and plans that were outdated before they had paid, since one last has. */
  wasted: number;
}

interface Shape {
  /** The first text of the shape. */
  readonly sample: TextLiterals;
  readonly free: FreePlaces;
  /** Has the values that texts have differed in. Undefined if the shape has no values. */
  narrow: Template | undefined;
  /** Has such operands as well. Fewer of these plans turn out to do the same, so the narrow ones stay in use. */
  wide: Template | undefined;
  widenings: number;
  readonly varyingOperands: Set<number>;
  strays: number;
}

interface KnownPlan {
  readonly catalogEdition: number;
  /** Undefined: none was made under this catalog. */
  readonly plan: SharedPlan | undefined;
  /** The texts that were planned by themselves since, but for the first. */
  misses: number;
  hits: number;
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
  #lastTemplate = 0;

  /** Undefined if the text cannot share a plan. Without `shared` there is none yet, or a constant needs the binder. */
  find(state: SessionState, text: string): FoundText {
    if (isLongText(text)) return undefined;
    const literals = findLiterals(text);
    if (literals === undefined) return undefined;
    const shape = this.#shapes.get(literals.shape);
    if (shape === undefined) return { literals, shared: undefined };
    const { free, narrow, wide } = shape;
    if (narrow === undefined && free.operands.length === 0) return undefined;
    const shared = this.#shared(state, wide, literals) ?? this.#shared(state, narrow, literals);
    return { literals, shared };
  }

  /** Call it when the statement was planned by itself, under the transaction's catalog. */
  learn(state: SessionState, parsed: ParsedStatement, literals: TextLiterals): void {
    const shape = this.#shapes.get(literals.shape) ?? this.#newShape(parsed, literals);
    const lastBefore = this.#lastTemplate;
    this.#widen(shape, literals);
    const { edition: catalogEdition } = state.scope.snapshot;
    const textLength = literals.text.length;
    for (const template of [shape.wide, shape.narrow]) {
      if (template === undefined) continue;
      const key = keyOf(state, template, literals);
      const known = this.#plans.get(key);
      const current = isCurrent(known, catalogEdition) ? known : undefined;
      if (known?.plan !== undefined && current === undefined && known.hits < paidHits)
        template.wasted++;
      const misses = current?.misses ?? 0;
      if (current === undefined && template.number <= lastBefore) {
        this.#plans.set(key, { catalogEdition, plan: undefined, misses, hits: 0, textLength });
      } else if (current?.plan === undefined && isWorthTrying(template, misses)) {
        const plan = makeSharedPlan(state, alone(parsed, literals), literals, template.varying);
        this.#plans.set(key, { catalogEdition, plan, misses: misses + 1, hits: 0, textLength });
        if (plan !== undefined) return;
        template.wasted++;
      } else if (current !== undefined) current.misses++;
    }
  }

  clear(): void {
    this.#plans.clear();
  }

  #shared(
    state: SessionState,
    template: Template | undefined,
    literals: TextLiterals,
  ): SharedStatement | undefined {
    if (template === undefined) return undefined;
    const known = this.#plans.get(keyOf(state, template, literals));
    if (known?.plan === undefined || !isCurrent(known, state.scope.snapshot.edition))
      return undefined;
    const { plan } = known;
    const values = plan.values(literals, state.scope);
    if (values === undefined) return undefined;
    if (++known.hits === paidHits) template.wasted = 0;
    return { literals, plan, values };
  }

  #newShape(parsed: ParsedStatement, sample: TextLiterals): Shape {
    const isPlain = parsed.systemTime === undefined && parsed.keyClause === undefined;
    const free = isPlain ? freePlaces(alone(parsed, sample), sample) : { values: [], operands: [] };
    const shape: Shape = {
      sample,
      free,
      narrow: free.values.length === 0 ? undefined : this.#newTemplate(sample, []),
      wide: undefined,
      widenings: 0,
      varyingOperands: new Set(),
      strays: 0,
    };
    this.#shapes.set(sample.shape, shape);
    return shape;
  }

  /** Gives the shape new templates if this text differs from the others in further constants. */
  #widen(shape: Shape, literals: TextLiterals): void {
    const { sample, free, narrow, wide, varyingOperands } = shape;
    const differs = (at: number): boolean => constantAt(literals, at) !== constantAt(sample, at);
    const values = free.values.filter((at) => narrow?.varying.has(at) === true || differs(at));
    if (narrow !== undefined && values.length > narrow.varying.size) {
      const varying = shape.widenings++ < wideningsMax ? values : free.values;
      shape.narrow = this.#newTemplate(sample, varying);
    }
    const operands = free.operands.filter(differs);
    for (const at of operands) varyingOperands.add(at);
    if (operands.length > 0) shape.strays++;
    if (shape.strays < straysMin) return;
    const all = new Set([...(shape.narrow?.varying ?? []), ...varyingOperands]);
    if (all.size !== wide?.varying.size) shape.wide = this.#newTemplate(sample, all);
  }

  #newTemplate({ starts }: TextLiterals, places: Iterable<number>): Template {
    const varying = new Set(places);
    const fixed = [...starts.keys()].filter((at) => !varying.has(at));
    return { number: ++this.#lastTemplate, varying, fixed, wasted: 0 };
  }
}

/** The tree of one of several statements has its places in all of their text. This one has them where the constants are. */
function alone(parsed: ParsedStatement, { text }: TextLiterals): ParsedStatement {
  if (parsed.source.writtenLength === text.length) return parsed;
  return parseStatements(text, { statementLengthMax: text.length })[0] ?? parsed;
}

/**
 * A text may have no plan to share only because of the constants that it came with, and a plan may go unused only because the schema has
 * changed, as it does all the time under a test suite. So there are further tries, ever more seldom.
 */
function isWorthTrying({ wasted }: Template, misses: number): boolean {
  return (wasted < 3 && misses < 3) || (misses >= 16 && Number.isInteger(Math.log2(misses) / 2));
}

function constantAt({ text, starts, ends }: TextLiterals, at: number): string {
  return text.slice(starts[at], ends[at]);
}

function isCurrent(known: KnownPlan | undefined, catalogEdition: number): boolean {
  return (
    known?.catalogEdition === catalogEdition && known?.plan?.query.hasCurrentStatistics !== false
  );
}

/** Of everything besides the catalog that the plan depends on. A session that has changed the schema leaves the plans of the others alone. */
function keyOf(state: SessionState, { number, fixed }: Template, literals: TextLiterals): string {
  let key = `${number}\n${planKey(state)}`;
  if (state.scope.snapshot.version === undefined) key = `${state.options.processId} ${key}`;
  for (const at of fixed) key += `\0${constantAt(literals, at)}`;
  return key;
}
