import type { Steps } from "#base/steps.ts";
import type { Datum } from "./datum.ts";
import type { InputContext } from "./format-settings.ts";
import { losePatience } from "./patience.ts";

/*
 * A row is read in one recursion, which cannot wait for the long calls in the rules of its fields' domains. So whoever can wait
 * has these rules put off, and looks at them before anybody gets the row. Under `ifQuick`, such a rule ends the try.
 */

interface Reading {
  /** Of the values that were looked at right away. */
  size: number;
  readonly putOff: { readonly domain: number; readonly value: Datum }[];
}

/** Of the value that is being read under `withDomainsInSteps`. */
let reading: Reading | undefined;

/** The rules for values of more characters together are put off. Each value counts for some besides its own. */
const sizeMax = 65_536;
const valueSize = 64;

/** As `context.requireDomain`, for a part of the value that is being read. */
export function requireDomainOfPart(domain: number, value: Datum, context: InputContext): void {
  if (reading === undefined || context.domainSteps === undefined) {
    if (context.domainSteps !== undefined) {
      if (context.domainSteps(domain, value) === undefined) return;
      losePatience();
    }
    context.requireDomain?.(domain, value);
    return;
  }
  reading.size += valueSize + (typeof value === "string" ? value.length : 0);
  const isTried = reading.size <= sizeMax && reading.putOff.length === 0;
  if (!isTried || context.domainSteps(domain, value) !== undefined)
    reading.putOff.push({ domain, value });
}

/** Gives or throws what `read` does. That must have no effects, since it goes on after a part that a domain refuses. */
export function* withDomainsInSteps<Result>(
  read: () => Result,
  context: InputContext,
): Steps<Result> {
  const own: Reading = { size: 0, putOff: [] };
  let result: Result;
  try {
    result = readUnder(own, read);
  } catch (error) {
    // A part before the one that has failed is reported first.
    yield* requirePutOff(own, context);
    throw error;
  }
  yield* requirePutOff(own, context);
  return result;
}

/** The same for a value that is read in steps. */
export function* withDomainsInEach<Result>(
  steps: Steps<Result>,
  context: InputContext,
): Steps<Result> {
  for (;;) {
    const step = yield* withDomainsInSteps(() => steps.next(), context);
    if (step.done === true) return step.value;
    yield step.value;
  }
}

function readUnder<Result>(own: Reading, read: () => Result): Result {
  const before = reading;
  reading = own;
  try {
    return read();
  } finally {
    reading = before;
  }
}

function* requirePutOff({ putOff }: Reading, context: InputContext): Steps<void> {
  for (const { domain, value } of putOff) {
    yield;
    yield* context.domainSteps?.(domain, value) ?? [];
  }
}
