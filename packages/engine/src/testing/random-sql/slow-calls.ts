import { Script, createContext } from "node:vm";
import { SqlError } from "#base/errors.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { limitOf } from "#sql/session/limit-error.ts";
import { builtinFunctionRegistry } from "#sql/types/builtin-functions.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Datum } from "#sql/types/datum.ts";
import { extensions } from "#sql/types/extensions.ts";
import type { ScalarFunction, SetReturningFunction } from "#sql/types/function.ts";
import { parseText } from "#sql/types/text-format.ts";
import { getType, isPolymorphic } from "#sql/types/type.ts";
import { fixedContext } from "#testing/postgres-oracle.ts";
import { longArguments } from "./long-arguments.ts";

export interface SlowCall {
  /** With the types and names of its arguments. */
  readonly call: string;
  readonly why: string;
}

/** Linear work on the arguments takes some milliseconds. A call that gives up may have done its share of work before. */
const slowMs = 700;
const givingUpMs = 3_000;
/** Of one function with one list of types; where there are more, they are drawn. */
const callsMax = 150;

type Callable = ScalarFunction | SetReturningFunction;

interface Argument {
  readonly name: string;
  readonly datum: Datum;
}

const context = fixedContext();

/** Calls each function and operator with long arguments. Of each, it gives the first call that is slow or fails without an SQLSTATE. */
export function* slowCalls(seed: number, untilMs: number): Iterable<SlowCall | undefined> {
  const registry = builtinFunctionRegistry();
  const random = new SimRandom(seed);
  const added = extensions.flatMap(({ functions }) => functions);
  for (const fn of [...registry.allOperators(), ...registry.all(), ...added]) {
    if (performance.now() > untilMs) return;
    // crypt is slow on purpose.
    if ((fn.kind !== "scalar" && fn.kind !== "set") || fn.name === "crypt") continue;
    for (const form of formsOf(fn)) yield firstSlowCall(form.fn, form.argTypes, random);
  }
}

function formsOf(fn: Callable): readonly { fn: Callable; argTypes: readonly number[] }[] {
  const isOpen = (oid: number): boolean => isPolymorphic(oid) || oid === oids.any;
  if (!fn.argTypes.some(isOpen)) return [{ fn, argTypes: fn.argTypes }];
  // There are no long arguments of these types.
  if ([...fn.argTypes, fn.returnType].some((oid) => getType(oid).name.endsWith("range"))) return [];
  return [oids.int4, oids.text, oids.numeric, oids.jsonb].flatMap((element) => {
    const settled = (oid: number): number => {
      if (!isOpen(oid)) return oid;
      return /(?<!non)array/.test(getType(oid).name) ? getType(element).arrayOid : element;
    };
    const argTypes = fn.argTypes.map(settled);
    try {
      return {
        fn: fn.specialise?.({ argTypes, returnType: settled(fn.returnType) }) ?? fn,
        argTypes,
      };
    } catch (error) {
      if (error instanceof SqlError) return [];
      throw error;
    }
  });
}

const parsed = new Map<number, readonly Argument[]>();

function argumentsOf(oid: number): readonly Argument[] {
  const { name: type } = getType(oid);
  const all =
    parsed.get(oid) ??
    Object.entries(longArguments[type] ?? {}).map(([name, text]) => ({
      name: `${type} ${name}`,
      datum: parseText(oid, -1, text, context),
    }));
  parsed.set(oid, all);
  return all;
}

function firstSlowCall(
  fn: Callable,
  argTypes: readonly number[],
  random: SimRandom,
): SlowCall | undefined {
  const choices = argTypes.map(argumentsOf);
  const count = choices.reduce((product, { length }) => product * length, 1);
  for (let at = 0; at < Math.min(count, callsMax); at++) {
    let rest = at;
    const args = choices.map((all) => {
      const next = count > callsMax ? undefined : all[rest % all.length];
      rest = Math.floor(rest / all.length);
      return next ?? random.pick(all);
    });
    const datums = args.map(({ datum }) => datum);
    const { why, isLong } = outcomeOf(() =>
      fn.kind === "scalar"
        ? fn.evaluate(datums, context)
        : fn.rows(datums, context)[Symbol.iterator]().next(),
    );
    if (why !== undefined)
      return { call: `${fn.name}(${args.map(({ name }) => name).join(", ")})`, why };
    // Its limit has been seen to work, and most other arguments would take as long to reach it.
    if (isLong) return undefined;
  }
  return undefined;
}

/** Only a script can be interrupted. */
const script = new Script("work()");
const scope = createContext();

function outcomeOf(work: () => unknown): { why: string | undefined; isLong: boolean } {
  const startedAtMs = performance.now();
  try {
    script.runInContext(Object.assign(scope, { work }), { timeout: givingUpMs });
    const tookMs = Math.round(performance.now() - startedAtMs);
    return { why: tookMs > slowMs ? `${tookMs} ms` : undefined, isLong: false };
  } catch (error) {
    const why = limitOf(error) instanceof SqlError ? undefined : String(error);
    return { why, isLong: performance.now() - startedAtMs > slowMs / 2 };
  }
}
