import { SqlError } from "#base/errors.ts";
import { oids } from "./builtin-types.ts";
import { Jsonb, type Datum, type JsonValue } from "./datum.ts";
import { any, anyelement, json, jsonb, polymorphicAggregate } from "./define.ts";
import type { Accumulator, AggregateFunction, CallTypes, EvalContext } from "./function.ts";
import { jsonTextSteps, jsonValueSteps } from "./json-conversion-steps.ts";
import { jsonTextOf, toJsonValue } from "./json-conversion.ts";
import { formatJson, jsonObject, jsonObjectSteps } from "./json-text.ts";
import { chained, isLargeValue, oneGoPartsMax, type LargeValue } from "./nested-steps.ts";
import { allSteps, stepLength, type Steps } from "./steps.ts";
import { isArrayType } from "./type.ts";
import { isComposite } from "./user-type.ts";

/** An aggregate cannot pause while it takes a row, so a large value keeps its place, and is converted by `finish`. */
class LargeValues<Result> {
  readonly #typeOid: number;
  readonly #inSteps: (typeOid: number, value: LargeValue, context: EvalContext) => Steps<Result>;
  #waiting: (() => Steps<void>)[] | undefined;

  constructor(
    typeOid: number,
    inSteps: (typeOid: number, value: LargeValue, context: EvalContext) => Steps<Result>,
  ) {
    this.#typeOid = typeOid;
    this.#inSteps = inSteps;
  }

  get isFinished(): boolean {
    return this.#waiting === undefined;
  }

  putOff(value: LargeValue, context: EvalContext, put: (result: Result) => void): void {
    (this.#waiting ??= []).push(() => this.#convert(value, context, put));
  }

  *finish(): Steps<void> {
    for (const convert of this.#waiting ?? []) yield* convert();
    this.#waiting = undefined;
  }

  *#convert(value: LargeValue, context: EvalContext, put: (result: Result) => void): Steps<void> {
    put(yield* this.#inSteps(this.#typeOid, value, context));
  }
}

/** Joins texts a step at a time, so that the end of very many has little left to do. */
class JoinedTexts {
  readonly #separator: string;
  readonly #joined: string[] = [];
  #latest: string[] = [];

  constructor(separator: string) {
    this.#separator = separator;
  }

  add(text: string): void {
    if (this.#latest.length === stepLength) this.#joinLatest();
    this.#latest.push(text);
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
  }
}

function keyText(typeOid: number, key: Datum, context: EvalContext): string {
  if (key === null) throw new SqlError("invalid_parameter_value", "field name must not be null");
  const value = toJsonValue(typeOid, key, context);
  return typeof value === "string" ? value : formatJson(value);
}

/** json_agg, or json_object_agg if there is a key before the value. */
class JsonCollection implements Accumulator {
  readonly #keyOid: number | undefined;
  readonly #valueOid: number;
  /** json_agg puts arrays and rows on lines of their own. */
  readonly #isStructured: boolean;
  readonly #texts: JoinedTexts;
  readonly #large: LargeValues<string>;
  #isEmpty = true;

  constructor({ argTypes }: CallTypes) {
    const valueOid = (this.#valueOid = argTypes.at(-1) ?? 0);
    this.#keyOid = argTypes.length > 1 ? argTypes[0] : undefined;
    this.#isStructured = valueOid === oids.record || isComposite(valueOid) || isArrayType(valueOid);
    this.#texts = new JoinedTexts(this.#keyOid === undefined ? "," : ", ");
    this.#large = new LargeValues(valueOid, jsonTextSteps);
  }

  add(args: readonly Datum[], context: EvalContext): void {
    const value = args[this.#keyOid === undefined ? 0 : 1] ?? null;
    let head: string;
    if (this.#keyOid !== undefined)
      head = `${formatJson(keyText(this.#keyOid, args[0] ?? null, context))} : `;
    else head = this.#isEmpty ? "" : this.#isStructured && value !== null ? " \n " : " ";
    this.#isEmpty = false;
    if (isLargeValue(this.#valueOid, value, oneGoPartsMax)) {
      this.#large.putOff(value, context, this.#texts.reserve(head));
    } else {
      this.#texts.add(head + jsonTextOf(this.#valueOid, value, context));
    }
  }

  result(): Datum {
    if (this.#isEmpty) return null;
    if (!this.#large.isFinished) allSteps(this.#large.finish());
    return this.#keyOid === undefined ? `[${this.#texts.text}]` : `{ ${this.#texts.text} }`;
  }

  resultSteps(): Steps<Datum> | undefined {
    return this.#large.isFinished ? undefined : this.#steps();
  }

  *#steps(): Steps<Datum> {
    yield* this.#large.finish();
    return this.result();
  }
}

/** jsonb_agg, or jsonb_object_agg. */
class JsonbCollection implements Accumulator {
  readonly #keyOid: number | undefined;
  readonly #valueOid: number;
  readonly #values: JsonValue[] = [];
  readonly #keys: string[] = [];
  readonly #large: LargeValues<JsonValue>;

  constructor({ argTypes }: CallTypes) {
    this.#valueOid = argTypes.at(-1) ?? 0;
    this.#keyOid = argTypes.length > 1 ? argTypes[0] : undefined;
    this.#large = new LargeValues(this.#valueOid, jsonValueSteps);
  }

  add(args: readonly Datum[], context: EvalContext): void {
    const value = args[this.#keyOid === undefined ? 0 : 1] ?? null;
    if (this.#keyOid !== undefined)
      this.#keys.push(keyText(this.#keyOid, args[0] ?? null, context));
    if (isLargeValue(this.#valueOid, value, oneGoPartsMax)) {
      const place = this.#values.push(null) - 1;
      this.#large.putOff(value, context, (made) => void (this.#values[place] = made));
    } else {
      this.#values.push(toJsonValue(this.#valueOid, value, context));
    }
  }

  result(): Datum {
    if (this.#values.length === 0) return null;
    if (!this.#large.isFinished) allSteps(this.#large.finish());
    return new Jsonb(
      this.#keyOid === undefined ? this.#values.slice() : jsonObject(this.#entries()),
    );
  }

  resultSteps(): Steps<Datum> | undefined {
    return this.#large.isFinished && this.#keys.length <= stepLength ? undefined : this.#steps();
  }

  *#steps(): Steps<Datum> {
    yield* this.#large.finish();
    return this.#keyOid === undefined
      ? this.result()
      : new Jsonb(yield* jsonObjectSteps(this.#entries()));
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
