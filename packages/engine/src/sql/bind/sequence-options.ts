import { SqlError } from "#base/errors.ts";
import type { SequenceDescriptor } from "#catalog/sequence.ts";
import type { DefElem, Node } from "#sql/parse/ast.ts";
import { integerOfDigits } from "#sql/types/digits.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { formatType } from "#sql/types/type.ts";
import { nameParts, type Environment } from "./environment.ts";
import { bindTypeName } from "./type-name.ts";

/** How a sequence numbers, without its name and place. */
export type SequenceRules = Pick<
  SequenceDescriptor,
  "typeOid" | "start" | "increment" | "min" | "max" | "cache" | "cycle"
>;

export interface SequenceOptions {
  readonly rules: SequenceRules;
  /** RESTART: the number that comes next. */
  readonly restart: bigint | undefined;
  /** The words after OWNED BY. */
  readonly ownedBy: readonly string[] | undefined;
}

interface Bounds {
  readonly min: bigint;
  readonly max: bigint;
}

const typeBounds: ReadonlyMap<number, Bounds> = new Map([
  [oids.int2, { min: -(2n ** 15n), max: 2n ** 15n - 1n }],
  [oids.int4, { min: -(2n ** 31n), max: 2n ** 31n - 1n }],
  [oids.int8, { min: -(2n ** 63n), max: 2n ** 63n - 1n }],
]);

export interface OptionsContext {
  /** The rules before ALTER; undefined for a new sequence. */
  readonly before: SequenceRules | undefined;
  /** That of the column, for an identity column or serial. */
  readonly typeOid?: number;
  readonly isIdentity?: boolean;
}

/** The options of CREATE and ALTER SEQUENCE, and of an identity column, checked in PostgreSQL's order. */
export function bindSequenceOptions(
  environment: Environment,
  nodes: readonly Node[],
  { before, typeOid, isIdentity = false }: OptionsContext,
): SequenceOptions {
  const options = new Map<string, DefElem>();
  for (const node of nodes) {
    if (!("DefElem" in node)) continue;
    const { defname = "", location } = node.DefElem;
    if (options.has(defname)) {
      throw new SqlError("syntax_error", "conflicting or redundant options", {
        position: environment.position(location),
      });
    }
    options.set(defname, node.DefElem);
  }
  const given = (name: string): bigint | undefined => {
    const option = options.get(name);
    return option?.arg === undefined ? undefined : integerOf(option);
  };

  const type = typeOf(environment, options.get("as"), isIdentity) ?? typeOid ?? before?.typeOid;
  const newType = type ?? oids.int8;
  const bounds = boundsOf(newType, isIdentity);
  const increment = given("increment") ?? BigInt(before?.increment ?? 1);
  if (increment === 0n) throw invalid("INCREMENT must not be zero");

  // A bound that was that of the old type goes to that of the new one.
  const old = before === undefined ? undefined : typeBounds.get(before.typeOid);
  const kept = (bound: "min" | "max"): bigint | undefined => {
    if (before === undefined || options.has(`${bound}value`)) return undefined;
    const value = BigInt(before[bound]);
    return before.typeOid !== newType && value === old?.[bound] ? bounds[bound] : value;
  };
  const isUp = increment > 0n;
  const max = given("maxvalue") ?? kept("max") ?? (isUp ? bounds.max : -1n);
  const min = given("minvalue") ?? kept("min") ?? (isUp ? 1n : bounds.min);
  const typeText = formatType(newType);
  for (const [word, value] of [
    ["MAXVALUE", max],
    ["MINVALUE", min],
  ] as const) {
    if (value > bounds.max || value < bounds.min) {
      throw invalid(`${word} (${value}) is out of range for sequence data type ${typeText}`);
    }
  }
  if (min >= max) throw invalid(`MINVALUE (${min}) must be less than MAXVALUE (${max})`);

  const start =
    given("start") ?? (before === undefined ? (isUp ? min : max) : BigInt(before.start));
  const texts = { min: String(min), max: String(max) };
  requireWithin("START", start, texts);
  const restart = options.has("restart") ? (given("restart") ?? start) : undefined;
  if (restart !== undefined) requireWithin("RESTART", restart, texts);
  const cache = given("cache") ?? BigInt(before?.cache ?? 1);
  if (cache <= 0n) throw invalid(`CACHE (${cache}) must be greater than zero`);
  const cycle = options.get("cycle")?.arg;
  const owner = options.get("owned_by")?.arg;
  return {
    rules: {
      typeOid: newType,
      start: String(start),
      increment: String(increment),
      ...texts,
      cache: String(cache),
      cycle:
        cycle !== undefined && "Boolean" in cycle
          ? cycle.Boolean.boolval === true
          : (before?.cycle ?? false),
    },
    restart,
    ownedBy: owner !== undefined && "List" in owner ? nameParts(owner.List.items) : undefined,
  };
}

function typeOf(
  environment: Environment,
  option: DefElem | undefined,
  isIdentity: boolean,
): number | undefined {
  if (option?.arg === undefined || !("TypeName" in option.arg)) return undefined;
  const { oid } = bindTypeName(environment, option.arg.TypeName).type;
  boundsOf(oid, isIdentity);
  return oid;
}

function boundsOf(typeOid: number, isIdentity: boolean): Bounds {
  const bounds = typeBounds.get(typeOid);
  if (bounds !== undefined) return bounds;
  const what = isIdentity ? "identity column type" : "sequence type";
  throw invalid(`${what} must be smallint, integer, or bigint`);
}

/** 22023 for a number beyond the bounds. */
export function requireWithin(
  word: "START" | "RESTART",
  value: bigint,
  { min, max }: Pick<SequenceRules, "min" | "max">,
): void {
  if (value < BigInt(min)) {
    throw invalid(`${word} value (${value}) cannot be less than MINVALUE (${min})`);
  }
  if (value > BigInt(max)) {
    throw invalid(`${word} value (${value}) cannot be greater than MAXVALUE (${max})`);
  }
}

/** Integers beyond int4 come as text. */
function integerOf({ arg, defname = "" }: DefElem): bigint {
  if (arg !== undefined && "Integer" in arg) return BigInt(arg.Integer.ival ?? 0);
  const text = arg !== undefined && "Float" in arg ? (arg.Float.fval ?? "") : "";
  if (!/^[-+]?\d+$/.test(text)) {
    throw new SqlError("syntax_error", `${defname} requires a numeric value`);
  }
  const value = integerOfDigits(text);
  if (BigInt.asIntN(64, value) !== value) {
    throw new SqlError(
      "numeric_value_out_of_range",
      `value "${text}" is out of range for type bigint`,
    );
  }
  return value;
}

function invalid(message: string): SqlError {
  return new SqlError("invalid_parameter_value", message);
}
