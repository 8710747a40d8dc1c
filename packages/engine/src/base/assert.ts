/**
 * A broken assumption between two parts of our own code. No code below `node/` catches it: the process stops,
 * because a database that continues can no longer be trusted.
 */
export class InvariantViolation extends Error {
  override readonly name = "InvariantViolation";
}

type Shown = number | string | undefined;

/**
 * States what must hold. Stays on in production. Each `%` in the message stands for the next of the values: a template
 * would be put together in every call, which hot paths cannot afford.
 */
export function assert(
  condition: boolean,
  message: string,
  first?: Shown,
  second?: Shown,
): asserts condition {
  if (!condition) throw violation(message, first === undefined ? [] : [first, second]);
}

function violation(message: string, values: Shown[]): InvariantViolation {
  return new InvariantViolation(
    values.length === 0 ? message : message.replaceAll("%", () => String(values.shift())),
  );
}

/** Marks a branch the types say cannot be reached. */
export function unreachable(value: never): never {
  throw new InvariantViolation(`unexpected value ${JSON.stringify(value)}`);
}
