import type { Steps } from "#base/steps.ts";

/*
 * The grammar's answer for a large text is up to hundreds of megabytes of JSON, and to read that takes as long as to make it. So it
 * is cut into pieces, each of which is JSON by itself. In the place of a piece stands an object with its number: {"$value":3} for
 * one value, {"$items":3} for a run of an array's items. The grammar has no field whose name begins with $.
 */

/** To read a piece of this length takes about a millisecond. */
const pieceLengthMin = 65_536;

interface Container {
  readonly isArray: boolean;
  /** Places in the text as it is with its stand-ins: of the bracket, and of the first item that is in no piece. */
  readonly start: number;
  itemsStart: number;
}

/** A piece names only those before it. The last is the whole. */
export function cutJson(json: string, lengthMin = pieceLengthMin): readonly string[] {
  const pieces: string[] = [];
  const open: Container[] = [];
  /** The text up to `copied`, with stand-ins. It is `shortening` shorter than that was. */
  const parts: string[] = [];
  let [copied, shortening] = [0, 0];
  /** Takes the end of the text before `end` out, and puts a stand-in there. */
  const cut = (start: number, end: number, kind: "$value" | "$items"): void => {
    const length = end - shortening - start;
    let piece = json.slice(copied, end);
    while (piece.length < length) piece = (parts.pop() ?? "") + piece;
    const standIn = `{"${kind}":${pieces.length}}`;
    parts.push(piece.slice(0, -length), standIn);
    pieces.push(kind === "$items" ? `[${piece.slice(-length)}]` : piece.slice(-length));
    copied = end;
    shortening += length - standIn.length;
  };
  for (let at = 0; at < json.length; at++) {
    const character = json[at];
    if (character === '"') {
      for (at++; at < json.length && json[at] !== '"'; at++) if (json[at] === "\\") at++;
    } else if (character === "{" || character === "[") {
      const start = at - shortening;
      open.push({ isArray: character === "[", start, itemsStart: start + 1 });
    } else if (character === "}" || character === "]") {
      const start = open.pop()?.start ?? 0;
      if (at - shortening - start >= lengthMin) cut(start, at + 1, "$value");
    } else if (character === ",") {
      const array = open.at(-1);
      if (array?.isArray !== true || at - shortening - array.itemsStart < lengthMin) continue;
      cut(array.itemsStart, at, "$items");
      array.itemsStart = at - shortening + 1;
    }
  }
  return [...pieces, parts.join("") + json.slice(copied)];
}

/** What `JSON.parse` gives for the whole, a piece in each step. */
export function* joinJson(pieces: Iterable<string>): Steps<unknown> {
  const values: unknown[] = [];
  for (const piece of pieces) {
    const holder = { value: JSON.parse(piece) as unknown };
    if (piece.includes('{"$')) fill(holder, values);
    values.push(holder.value);
    yield;
  }
  return values.at(-1);
}

interface StandIn {
  readonly $value?: number;
  readonly $items?: number;
}

/** Puts the values of earlier pieces in the place of their stand-ins. */
function fill(holder: object, values: readonly unknown[]): void {
  // Long chains of operators nest too deep for a recursion.
  const ahead = [holder];
  for (let next = ahead.pop(); next !== undefined; next = ahead.pop()) {
    const fields = next as Record<string, unknown>;
    let hasRuns = false;
    for (const name in fields) {
      const inner = fields[name];
      if (typeof inner !== "object" || inner === null) continue;
      const { $value, $items } = inner as StandIn;
      if ($value !== undefined) fields[name] = values[$value];
      else if ($items !== undefined) hasRuns = true;
      else ahead.push(inner);
    }
    if (!hasRuns || !Array.isArray(next)) continue;
    for (const item of next.splice(0) as readonly (StandIn | null)[]) {
      const run = item?.$items === undefined ? [item] : (values[item.$items] as readonly unknown[]);
      for (const one of run) next.push(one);
    }
  }
}
