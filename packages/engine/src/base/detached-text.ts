/** V8 copies a shorter part anyway. */
const viewLengthMin = 13;

/** An equal text in memory of its own. A part of a string is otherwise a view into the whole, and keeps that alive. */
export function detachedText(text: string): string {
  // To take a part of two joined strings, V8 first copies them into one.
  return text.length < viewLengthMin ? text : ` ${text}`.slice(1);
}
