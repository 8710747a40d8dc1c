import { SqlError, type SqlCondition } from "#base/errors.ts";
import type { JsonObject, JsonValue } from "#sql/types/datum.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { isJsonArray, isJsonObject, jsonObject } from "#sql/types/json-text.ts";
import { Numeric, numericFromBigint, numericFromInteger } from "#sql/types/numeric.ts";
import {
  addNumeric,
  divideNumeric,
  multiplyNumeric,
  negateNumeric,
  remainderNumeric,
  subtractNumeric,
} from "#sql/types/numeric-arithmetic.ts";
import { spendPatience } from "#sql/types/patience.ts";
import { int4Max, int4Min } from "#sql/types/scalar-text.ts";
import { compareItems, type PathItem, type Truth } from "./compare.ts";
import { costOf, costOfPair } from "./costs.ts";
import { applyMethod, applyDateTime, MethodFailure } from "./methods.ts";
import { objectPlaces } from "./object-ids.ts";
import { matchesPathRegex } from "./regex.ts";
import {
  type Arithmetic,
  type JsonPath,
  type PathNode,
  type PathStep,
  type PredicateNode,
  type SubscriptRange,
} from "./tree.ts";

/** Items that one evaluation may come by. Where it cannot go to a thread, others wait for about 100 ms while it meets so many. */
const visitsMax = 500_000;

/** Of patience. */
const visitSteps = 15;

/** What takes longer counts as so many items. */
const dateTimeVisits = 20;
const errorVisits = 30;
const pairVisits = 5;

/** Levels of documents that are worked on within one another: the stack has room for no more. */
const levelsMax = 2600;
/** A step takes as much room as so many levels. */
const levelsPerStep = 4;

const arithmetic: Readonly<Record<Arithmetic, (left: Numeric, right: Numeric) => Numeric>> = {
  "+": addNumeric,
  "-": subtractNumeric,
  "*": multiplyNumeric,
  "/": divideNumeric,
  "%": remainderNumeric,
};

type Outcome = "found" | "nothing" | "failed";

/** A document that items are parts of, and its number among those of one evaluation. */
interface Source {
  readonly document: JsonValue;
  readonly id: number;
  /** Where its objects begin. Few paths ask for it. */
  places?: ReadonlyMap<JsonObject, number>;
}

/** Where items are collected. Undefined: the first one says enough, namely that there is any. */
type Findings = PathItem[] | undefined;

export interface PathQuestion {
  readonly path: JsonPath;
  readonly document: JsonValue;
  /** Undefined: variables are null, whatever their names. */
  readonly variables: JsonObject | undefined;
  /** Errors that lie in the document are no errors, but end the search. */
  readonly silent: boolean;
  /** Present when values with and without a time zone may be compared. */
  readonly zones: InputContext | undefined;
}

/** Whether there is any item; undefined when that cannot be told for an error. */
export function pathExists(question: PathQuestion): boolean | undefined {
  // In strict mode an error may come behind the first item.
  const findings = question.path.strict ? [] : undefined;
  const outcome = new PathEvaluation(question).run(findings);
  if (outcome === "failed") return undefined;
  return findings === undefined ? outcome === "found" : findings.length > 0;
}

/** All items; with `silent`, those up to the first error. */
export function pathItems(question: PathQuestion): readonly PathItem[] {
  const findings: PathItem[] = [];
  new PathEvaluation(question).run(findings);
  return findings;
}

/**
 * One look along a path into one document, depth first: each item goes through all steps before the next one does. So
 * results are in the right order, and the first error is PostgreSQL's.
 */
class PathEvaluation {
  readonly #question: PathQuestion;
  readonly #lax: boolean;
  #throws: boolean;
  /** Whether parts that are not there are no errors: in lax mode, and behind `.**`. */
  #ignoresAbsence: boolean;
  #current: PathItem;
  /** Length of the array whose subscript is computed. */
  #length = 0;
  #visits = 0;
  #levels = 0;
  readonly #root: Source;
  readonly #variables: Source | undefined;
  /** What the items at hand are parts of. */
  #source: Source;
  #nextSourceId: number;

  constructor(question: PathQuestion) {
    this.#question = question;
    this.#lax = !question.path.strict;
    this.#throws = !question.silent;
    this.#ignoresAbsence = this.#lax;
    this.#current = question.document;
    this.#root = { document: question.document, id: 0 };
    this.#variables = question.variables && { document: question.variables, id: 1 };
    this.#source = this.#root;
    this.#nextSourceId = question.variables === undefined ? 1 : 2;
  }

  run(findings: Findings): Outcome {
    return this.#evaluate(this.#question.path.root, [], findings);
  }

  #fail(condition: SqlCondition, message: string, hint?: string): "failed" {
    if (this.#throws) throw new SqlError(condition, message, { hint });
    return "failed";
  }

  #absent(condition: SqlCondition, message: string): Outcome {
    return this.#ignoresAbsence ? "nothing" : this.#fail(condition, message);
  }

  /** Sends each item that the node gives through the steps. */
  #evaluate(node: PathNode, steps: readonly PathStep[], findings: Findings): Outcome {
    switch (node.kind) {
      case "path":
        return this.#evaluate(node.head, node.steps, findings);
      case "literal":
        return this.#follow(steps, 0, node.value, findings);
      case "root":
        return this.#within(this.#root, () =>
          this.#follow(steps, 0, this.#root.document, findings),
        );
      case "current":
        return this.#follow(steps, 0, this.#current, findings);
      case "last":
        return this.#follow(steps, 0, numericFromInteger(this.#length - 1), findings);
      case "variable":
        return this.#evaluateVariable(node.name, steps, findings);
      case "arithmetic": {
        const result = this.#calculate(node.operator, node.left, node.right);
        return result === undefined ? "failed" : this.#follow(steps, 0, result, findings);
      }
      case "sign":
        return this.#evaluateSign(node.operator, node.operand, steps, findings);
      default:
        return this.#follow(steps, 0, this.#truthOf(node) ?? null, findings);
    }
  }

  #within(source: Source, run: () => Outcome): Outcome {
    const before = this.#source;
    this.#source = source;
    const outcome = run();
    this.#source = before;
    return outcome;
  }

  #evaluateVariable(name: string, steps: readonly PathStep[], findings: Findings): Outcome {
    const source = this.#variables;
    if (source === undefined) return this.#follow(steps, 0, null, findings);
    const value = this.#question.variables?.get(name);
    if (value === undefined) {
      throw new SqlError("undefined_object", `could not find jsonpath variable "${name}"`);
    }
    return this.#within(source, () => this.#follow(steps, 0, value, findings));
  }

  /** The items of a node, in lax mode with those of arrays in place of the arrays; undefined on failure. */
  #itemsOf(node: PathNode, unwraps = true): readonly PathItem[] | undefined {
    const items: PathItem[] = [];
    if (this.#evaluate(node, [], items) === "failed") return undefined;
    if (!unwraps || !this.#lax || !items.some(isArray)) return items;
    const unwrapped: PathItem[] = [];
    for (const item of items) {
      if (isArray(item)) for (const part of item) unwrapped.push(part);
      else unwrapped.push(item);
    }
    this.#visit(unwrapped.length);
    return unwrapped;
  }

  #calculate(operator: Arithmetic, left: PathNode, right: PathNode): Numeric | undefined {
    const leftItems = this.#itemsOf(left);
    const rightItems = leftItems === undefined ? undefined : this.#itemsOf(right);
    if (leftItems === undefined || rightItems === undefined) return undefined;
    const [leftValue, rightValue] = [singleNumber(leftItems), singleNumber(rightItems)];
    if (leftValue === undefined || rightValue === undefined) {
      const side = leftValue === undefined ? "left" : "right";
      this.#fail(
        "singleton_sql_json_item_required",
        `${side} operand of jsonpath operator ${operator} is not a single numeric value`,
      );
      return undefined;
    }
    this.#visit(costOfPair(leftValue, rightValue));
    try {
      return arithmetic[operator](leftValue, rightValue);
    } catch (error) {
      if (this.#throws || !(error instanceof SqlError)) throw error;
      this.#visit(errorVisits);
      return undefined;
    }
  }

  #evaluateSign(
    operator: "+" | "-",
    operand: PathNode,
    steps: readonly PathStep[],
    findings: Findings,
  ): Outcome {
    const items = this.#itemsOf(operand);
    if (items === undefined) return "failed";
    return this.#forEach(items, findings, (item) => {
      if (item instanceof Numeric) {
        const value = operator === "-" ? negateNumeric(item) : item;
        return this.#follow(steps, 0, value, findings);
      }
      // PostgreSQL passes over others when it only looks for something.
      if (findings === undefined && steps.length === 0) return "nothing";
      return this.#fail(
        "sql_json_number_not_found",
        `operand of unary jsonpath operator ${operator} is not a numeric value`,
      );
    });
  }

  /** Until something fails, or is found when that is all that is asked. */
  #forEach<Item>(items: Iterable<Item>, findings: Findings, run: (item: Item) => Outcome): Outcome {
    let outcome: Outcome = "nothing";
    for (const item of items) {
      const next = run(item);
      if (next === "failed") return next;
      if (next === "found") {
        if (findings === undefined) return next;
        outcome = next;
      }
    }
    return outcome;
  }

  #visit(count = 1): void {
    spendPatience(count * visitSteps);
    this.#visits += count;
    if (this.#visits <= visitsMax) return;
    throw new SqlError("program_limit_exceeded", "jsonpath query has too much to look through", {
      detail: `It came by more than ${visitsMax} items.`,
    });
  }

  #enter(levels: number): void {
    this.#levels += levels;
    if (this.#levels <= levelsMax) return;
    throw new SqlError("statement_too_complex", "stack depth limit exceeded");
  }

  /** Takes an item through the steps from `at` on. */
  #follow(steps: readonly PathStep[], at: number, item: PathItem, findings: Findings): Outcome {
    this.#visit();
    const step = steps[at];
    if (step === undefined) {
      findings?.push(item);
      return "found";
    }
    this.#enter(levelsPerStep);
    const outcome = this.#take(step, steps, at, item, findings, this.#lax);
    this.#levels -= levelsPerStep;
    return outcome;
  }

  /** With `unwraps`, a step that is not for arrays is taken by an array's items instead. */
  #take(
    step: PathStep,
    steps: readonly PathStep[],
    at: number,
    item: PathItem,
    findings: Findings,
    unwraps: boolean,
  ): Outcome {
    const follow = (next: PathItem): Outcome => this.#follow(steps, at + 1, next, findings);
    if (unwraps && isArray(item) && isForItems(step)) {
      this.#visit(item.length);
      return this.#forEach(item, findings, (part) =>
        this.#take(step, steps, at, part, findings, false),
      );
    }
    switch (step.kind) {
      case "member": {
        if (!isObject(item)) {
          return this.#absent(
            "sql_json_member_not_found",
            "jsonpath member accessor can only be applied to an object",
          );
        }
        const member = item.get(step.name);
        if (member !== undefined) return follow(member);
        const message = `JSON object does not contain key "${step.name}"`;
        return this.#absent("sql_json_member_not_found", message);
      }
      case "members":
        if (isObject(item)) return this.#forEach(item.values(), findings, follow);
        return this.#absent(
          "sql_json_object_not_found",
          "jsonpath wildcard member accessor can only be applied to an object",
        );
      case "items":
        if (isArray(item)) return this.#forEach(item, findings, follow);
        if (this.#lax) return follow(item);
        return this.#absent(
          "sql_json_array_not_found",
          "jsonpath wildcard array accessor can only be applied to an array",
        );
      case "subscripts":
        if (isArray(item) || this.#lax) {
          return this.#takeSubscripts(step.ranges, isArray(item) ? item : [item], findings, follow);
        }
        return this.#absent(
          "sql_json_array_not_found",
          "jsonpath array accessor can only be applied to an array",
        );
      case "descendants":
        return this.#takeDescendants(step, 0, item, findings, follow);
      case "filter": {
        const before = this.#current;
        this.#current = item;
        const truth = this.#truthOf(step.predicate);
        this.#current = before;
        return truth === true ? follow(item) : "nothing";
      }
      case "method":
        if (step.method === "keyvalue") return this.#takeKeyValues(item, findings, follow);
        if (step.method === "size" && !isArray(item) && !this.#ignoresAbsence) {
          return this.#fail(
            "sql_json_array_not_found",
            "jsonpath item method .size() can only be applied to an array",
          );
        }
        this.#visit(costOf(item));
        return this.#takeMethod(applyMethod(step.method, item), follow);
      case "datetime":
        this.#visit(dateTimeVisits + costOf(item));
        return this.#takeMethod(applyDateTime(step.template, item, this.#throws), follow);
    }
  }

  #takeMethod(result: PathItem | MethodFailure, follow: (item: PathItem) => Outcome): Outcome {
    if (!(result instanceof MethodFailure)) return follow(result);
    this.#visit(errorVisits);
    return this.#fail(result.condition, result.message, result.hint);
  }

  #takeSubscripts(
    ranges: readonly SubscriptRange[],
    items: readonly PathItem[],
    findings: Findings,
    follow: (item: PathItem) => Outcome,
  ): Outcome {
    const lengthBefore = this.#length;
    let outcome: Outcome = "nothing";
    for (const range of ranges) {
      this.#length = items.length;
      const bounds = this.#boundsOf(range, items.length);
      if (bounds === undefined) outcome = "failed";
      for (let at = bounds?.first ?? 0; at <= (bounds?.last ?? -1); at++) {
        const next = follow(items[at] ?? null);
        if (next !== "nothing") outcome = next;
        if (next === "failed" || (next === "found" && findings === undefined)) break;
      }
      if (outcome === "failed" || (outcome === "found" && findings === undefined)) break;
    }
    this.#length = lengthBefore;
    return outcome;
  }

  /** Where the range and the array overlap; undefined on failure. */
  #boundsOf(
    { from, to }: SubscriptRange,
    length: number,
  ): { readonly first: number; readonly last: number } | undefined {
    const first = this.#subscriptOf(from);
    const last = to === undefined ? first : this.#subscriptOf(to);
    if (first === undefined || last === undefined) return undefined;
    const isWithin = first >= 0 && first <= last && last < length;
    if (!isWithin && !this.#ignoresAbsence) {
      this.#fail("invalid_sql_json_subscript", "jsonpath array subscript is out of bounds");
      return undefined;
    }
    return { first: Math.max(first, 0), last: Math.min(last, length - 1) };
  }

  #subscriptOf(node: PathNode): number | undefined {
    const items = this.#itemsOf(node, false);
    if (items === undefined) return undefined;
    const value = singleNumber(items);
    if (value === undefined) {
      const message = "jsonpath array subscript is not a single numeric value";
      this.#fail("invalid_sql_json_subscript", message);
      return undefined;
    }
    const index = Number(value.coefficient / 10n ** BigInt(value.scale));
    if (index >= int4Min && index <= int4Max) return index;
    const message = "jsonpath array subscript is out of integer range";
    this.#fail("invalid_sql_json_subscript", message);
    return undefined;
  }

  #takeDescendants(
    step: { readonly first: number; readonly last: number },
    level: number,
    item: PathItem,
    findings: Findings,
    follow: (item: PathItem) => Outcome,
  ): Outcome {
    this.#visit();
    const parts = isArray(item) ? item : isObject(item) ? item.values() : undefined;
    const isLeaf = step.first === Infinity && step.last === Infinity && parts === undefined;
    let outcome: Outcome = "nothing";
    if (level >= step.first || (isLeaf && level > 0)) {
      const before = this.#ignoresAbsence;
      this.#ignoresAbsence = true;
      outcome = follow(item);
      this.#ignoresAbsence = before;
      if (outcome === "failed" || (outcome === "found" && findings === undefined)) return outcome;
    }
    if (parts === undefined || level >= step.last) return outcome;
    this.#enter(1);
    for (const part of parts) {
      const below = this.#takeDescendants(step, level + 1, part, findings, follow);
      if (below !== "nothing") outcome = below;
      if (below === "failed" || (below === "found" && findings === undefined)) break;
    }
    this.#levels--;
    return outcome;
  }

  #takeKeyValues(item: PathItem, findings: Findings, follow: (item: PathItem) => Outcome): Outcome {
    if (!isObject(item)) {
      return this.#fail(
        "sql_json_object_not_found",
        "jsonpath item method .keyvalue() can only be applied to an object",
      );
    }
    const source = this.#source;
    source.places ??= objectPlaces(source.document, () => {
      this.#visit();
    });
    const place = source.places.get(item) ?? 0;
    const objectId = numericFromBigint(BigInt(source.id) * 10_000_000_000n + BigInt(place));
    return this.#forEach(item, findings, ([key, value]) => {
      this.#visit(pairVisits);
      const pair = jsonObject([
        ["id", objectId],
        ["key", key],
        ["value", value],
      ]);
      return this.#within({ document: pair, id: this.#nextSourceId++ }, () => follow(pair));
    });
  }

  /** Errors within a predicate make it unknown. */
  #truthOf(predicate: PredicateNode): Truth {
    switch (predicate.kind) {
      case "and": {
        const left = this.#truthOf(predicate.left);
        if (left === false) return false;
        const right = this.#truthOf(predicate.right);
        return right === true ? left : right;
      }
      case "or": {
        const left = this.#truthOf(predicate.left);
        if (left === true) return true;
        const right = this.#truthOf(predicate.right);
        return right === false ? left : right;
      }
      case "not": {
        const truth = this.#truthOf(predicate.operand);
        return truth === undefined ? undefined : !truth;
      }
      case "unknown":
        return this.#truthOf(predicate.operand) === undefined;
      default: {
        const before = this.#throws;
        this.#throws = false;
        const truth = this.#test(predicate);
        this.#throws = before;
        return truth;
      }
    }
  }

  #test(
    predicate: Exclude<PredicateNode, { readonly kind: "and" | "or" | "not" | "unknown" }>,
  ): Truth {
    const { kind } = predicate;
    if (kind === "exists") {
      const findings: Findings = this.#lax ? undefined : [];
      const outcome = this.#evaluate(predicate.operand, [], findings);
      if (outcome === "failed") return undefined;
      return findings === undefined ? outcome === "found" : findings.length > 0;
    }
    if (kind === "comparison") {
      const left = this.#itemsOf(predicate.left);
      const right = left === undefined ? undefined : this.#itemsOf(predicate.right);
      if (left === undefined || right === undefined) return undefined;
      const { operator } = predicate;
      const { zones } = this.#question;
      return this.#any(left, right, (one, other) => {
        this.#visit(costOfPair(one, other));
        return compareItems(operator, one, other, zones);
      });
    }
    const items = this.#itemsOf(predicate.operand);
    if (items === undefined) return undefined;
    if (kind === "regex") {
      const { pattern, flags } = predicate;
      return this.#any(items, [null], (item) => {
        if (typeof item !== "string") return undefined;
        this.#visit(costOf(item));
        return matchesPathRegex(item, pattern, flags);
      });
    }
    const prefixes = this.#itemsOf(predicate.prefix, false);
    if (prefixes === undefined) return undefined;
    return this.#any(items, prefixes, (item, prefix) => {
      if (typeof item !== "string" || typeof prefix !== "string") return undefined;
      this.#visit(costOfPair(item, prefix));
      return item.startsWith(prefix);
    });
  }

  /** Whether a test holds for any pair. In lax mode the first one decides; in strict mode one that is unknown does. */
  #any(
    left: readonly PathItem[],
    right: readonly PathItem[],
    test: (left: PathItem, right: PathItem) => Truth,
  ): Truth {
    let result: Truth = false;
    for (const one of left) {
      this.#visit(right.length);
      for (const other of right) {
        const truth = test(one, other);
        if (truth === undefined && !this.#lax) return undefined;
        if (truth === true && this.#lax) return true;
        if (truth !== false) result = truth;
      }
    }
    return result;
  }
}

function isArray(item: PathItem): item is readonly JsonValue[] {
  return isJsonArray(item as JsonValue);
}

function isObject(item: PathItem): item is JsonObject {
  return isJsonObject(item as JsonValue);
}

/** In lax mode such a step is taken by the items of an array. */
function isForItems(step: PathStep): boolean {
  switch (step.kind) {
    case "member":
    case "members":
    case "filter":
    case "datetime":
      return true;
    case "method":
      return step.method !== "size" && step.method !== "type";
    default:
      return false;
  }
}

function singleNumber(items: readonly PathItem[]): Numeric | undefined {
  const [item] = items;
  return items.length === 1 && item instanceof Numeric ? item : undefined;
}
