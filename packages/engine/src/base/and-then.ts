/** A result that is there at once unless something has to be waited for. */
export type Eventual<Value> = Value | Promise<Value>;

/**
 * Goes on with a result, in the same turn if it is there. A statement about one row passes dozens of steps that seldom
 * wait, and a promise for each would cost more than the steps.
 */
export function andThen<Value, Next>(
  value: Eventual<Value>,
  next: (value: Value) => Eventual<Next>,
): Eventual<Next> {
  return value instanceof Promise ? value.then(next) : next(value);
}
