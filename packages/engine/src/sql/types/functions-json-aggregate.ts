import { SqlError } from "#base/errors.ts";
import { allSteps, stepLength, type Steps } from "#base/steps.ts";
import { oids } from "./builtin-types.ts";
import { chained } from "./characters.ts";
import { Jsonb, type Datum, type JsonValue } from "./datum.ts";
import { any, anyelement, json, jsonb, polymorphicAggregate } from "./define.ts";
import type { Accumulator, AggregateFunction, CallTypes, EvalContext } from "./function.ts";
import { jsonTextSteps, jsonValueSteps } from "./json-conversion-steps.ts";
import { jsonKeyOf, jsonTextOf, toJsonValue } from "./json-conversion.ts";
import { formatJson, jsonObject, jsonObjectSteps } from "./json-text.ts";
import { isLargeValue, oneGoPartsMax, type LargeValue } from "./nested-steps.ts";
import { isArrayType } from "./type.ts";
import { isComposite } from "./user-type.ts";

/** So many characters are joined in one go. */
const joinedLengthMax = 1_048_576;

/** Joins texts a step at a time, so that the end of very many has little left to do. */
class JoinedTexts {
  readonly #separator: string;
  readonly #joined: string[] = [];
  #latest: string[] = [];
  #latestLength = 0;

  constructor(separator: string) {
    this.#separator = separator;
  }

  add(text: string): void {
    const isFull = this.#latest.length === stepLength || this.#latestLength > joinedLengthMax;
    if (isFull) this.#joinLatest();
    this.#latest.push(text);
    this.#latestLength += text.length;
  }

  /** Keeps the next place for a text that begins with `head`, and whose rest comes later. */
  reserve(head: string): (rest: string) => void {
    this.#joinLatest();
    const place = this.#joined.push(head) - 1;
    return (rest) => void (this.#joined[place] = head + rest);
  }

  get text(): string {
    const latest = this.#latest.join(this.#separator);
    if (this.#joined.length === 0) return latest;
    return chained(latest === "" ? this.#joined : [...this.#joined, latest], this.#separator);
  }

  #joinLatest(): void {
    if (this.#latest.length > 0) this.#joined.push(this.#latest.join(this.#separator));
    this.#latest = [];
    this.#latestLength = 0;
  }
}

function keyText(typeOid: number, key: Datum, context: EvalContext): string {
  if (key === null) throw new SqlError("invalid_parameter_value", "field name must not be null");
  return jsonKeyOf(typeOid, key, 1, context);
}

/**
 * Collects values, each behind a key if the aggregate has two arguments. An aggregate cannot pause while it takes a row, so a large
 * value keeps its place, and is converted at the end.
 */
abstract class Collection implements Accumulator {
  protected readonly valueOid: number;
  protected count = 0;
  readonly #keyOid: number | undefined;
  /** They have not begun. */
  #conversions: Steps<void>[] = [];

  constructor({ argTypes }: CallTypes) {
    this.valueOid = argTypes.at(-1) ?? 0;
    this.#keyOid = argTypes.length > 1 ? argTypes[0] : undefined;
  }

  protected get hasKeys(): boolean {
    return this.#keyOid !== undefined;
  }

  add(args: readonly Datum[], context: EvalContext): void {
    const keyOid = this.#keyOid;
    const key = keyOid === undefined ? undefined : keyText(keyOid, args[0] ?? null, context);
    const value = args[keyOid === undefined ? 0 : 1] ?? null;
    if (isLargeValue(this.valueOid, value, oneGoPartsMax))
      this.#conversions.push(this.reserve(key, value, context));
    else this.take(key, value, context);
    this.count++;
  }

  result(): Datum {
    const steps = this.resultSteps();
    return steps === undefined ? this.#whole() : allSteps(steps);
  }

  resultSteps(): Steps<Datum> | undefined {
    return this.#conversions.length === 0 ? this.wholeSteps() : this.#convertFirst();
  }

  *#convertFirst(): Steps<Datum> {
    for (const conversion of this.#conversions) yield* conversion;
    this.#conversions = [];
    const steps = this.wholeSteps();
    return steps === undefined ? this.#whole() : yield* steps;
  }

  #whole(): Datum {
    return this.count === 0 ? null : this.whole();
  }

  protected abstract take(key: string | undefined, value: Datum, context: EvalContext): void;

  /** Keeps the next place. Returns the steps that fill it. */
  protected abstract reserve(
    key: string | undefined,
    value: LargeValue,
    context: EvalContext,
  ): Steps<void>;

  protected abstract whole(): Datum;

  /** Undefined where `whole` is quick. */
  protected wholeSteps(): Steps<Datum> | undefined {
    return undefined;
  }
}

function* putting<Made>(steps: () => Steps<Made>, put: (made: Made) => void): Steps<void> {
  put(yield* steps());
}

/** json_agg and json_object_agg. */
class JsonCollection extends Collection {
  readonly #texts = new JoinedTexts(this.hasKeys ? ", " : ",");
  /** json_agg puts arrays and rows on lines of their own. */
  readonly #isStructured =
    this.valueOid === oids.record || isComposite(this.valueOid) || isArrayType(this.valueOid);

  protected take(key: string | undefined, value: Datum, context: EvalContext): void {
    this.#texts.add(this.#head(key, value) + jsonTextOf(this.valueOid, value, context));
  }

  protected reserve(key: string | undefined, value: LargeValue, context: EvalContext): Steps<void> {
    const put = this.#texts.reserve(this.#head(key, value));
    return putting(() => jsonTextSteps(this.valueOid, value, context), put);
  }

  protected whole(): Datum {
    return this.hasKeys ? `{ ${this.#texts.text} }` : `[${this.#texts.text}]`;
  }

  #head(key: string | undefined, value: Datum): string {
    if (key !== undefined) return `${formatJson(key)} : `;
    if (this.count === 0) return "";
    return this.#isStructured && value !== null ? " \n " : " ";
  }
}

/** jsonb_agg and jsonb_object_agg. */
class JsonbCollection extends Collection {
  readonly #values: JsonValue[] = [];
  readonly #keys: string[] = [];

  protected take(key: string | undefined, value: Datum, context: EvalContext): void {
    if (key !== undefined) this.#keys.push(key);
    this.#values.push(toJsonValue(this.valueOid, value, context));
  }

  protected reserve(key: string | undefined, value: LargeValue, context: EvalContext): Steps<void> {
    if (key !== undefined) this.#keys.push(key);
    const place = this.#values.push(null) - 1;
    const put = (made: JsonValue) => void (this.#values[place] = made);
    return putting(() => jsonValueSteps(this.valueOid, value, context), put);
  }

  protected whole(): Datum {
    return new Jsonb(this.hasKeys ? jsonObject(this.#entries()) : this.#values.slice());
  }

  protected override wholeSteps(): Steps<Datum> | undefined {
    return this.#keys.length > stepLength ? this.#objectSteps() : undefined;
  }

  *#objectSteps(): Steps<Datum> {
    return new Jsonb(yield* jsonObjectSteps(this.#entries()));
  }

  *#entries(): Generator<[string, JsonValue]> {
    for (const [at, key] of this.#keys.entries()) yield [key, this.#values[at] ?? null];
  }
}

const collecting = { strict: false, keepsArguments: true } as const;
const ofJson = (call: CallTypes) => () => new JsonCollection(call);
const ofJsonb = (call: CallTypes) => () => new JsonbCollection(call);

export const jsonAggregates: readonly AggregateFunction[] = [
  polymorphicAggregate("jsonb_agg", [anyelement], jsonb, ofJsonb, collecting),
  polymorphicAggregate("json_agg", [anyelement], json, ofJson, collecting),
  polymorphicAggregate("jsonb_object_agg", [any, any], jsonb, ofJsonb, collecting),
  polymorphicAggregate("json_object_agg", [any, any], json, ofJson, collecting),
];
