import { quoteJsonString } from "./json-text.ts";

/*
 * Finding parts of a JSON text without changing them: what `->` gives for type json is the text as
 * it was written. The text is known to be valid.
 */

/** A value's place in the text: [start, end). */
interface Part {
  readonly start: number;
  readonly end: number;
}

function skipSpace(text: string, at: number): number {
  let next = at;
  // In valid JSON, nothing else outside of strings is that low.
  while (text.charCodeAt(next) <= 0x20) next++;
  return next;
}

function stringEnd(text: string, at: number): number {
  let next = at + 1;
  while (text[next] !== '"') next += text[next] === "\\" ? 2 : 1;
  return next + 1;
}

/** Where long arrays and objects end, by their starts. With them, a path goes over a text once however deep it leads. */
type Ends = Map<number, number>;

const notedLengthMin = 256;

const scalar = /[^\s,\]}]*/y;

function valueEnd(text: string, at: number, ends?: Ends): number {
  const char = text[at];
  if (char === '"') return stringEnd(text, at);
  if (char !== "{" && char !== "[") {
    scalar.lastIndex = at;
    scalar.test(text);
    return scalar.lastIndex;
  }
  const known = ends?.get(at);
  if (known !== undefined) return known;
  const open: number[] = [];
  let next = at;
  do {
    const one = text[next];
    if (one === "{" || one === "[") open.push(next);
    next = one === '"' ? stringEnd(text, next) : next + 1;
    if (one !== "}" && one !== "]") continue;
    const start = open.pop() ?? at;
    if (next - start >= notedLengthMin) ends?.set(start, next);
  } while (open.length > 0 && next < text.length);
  return next;
}

function stringAt(text: string, start: number, end: number): string {
  return String(JSON.parse(text.slice(start, end)));
}

/** The items of an array or the members of an object, in the order of the text. */
function* parts(
  text: string,
  open: "[" | "{",
  from = 0,
  ends?: Ends,
): Iterable<{ key: string | undefined; part: Part }> {
  let at = skipSpace(text, from);
  if (text[at] !== open) return;
  const close = open === "[" ? "]" : "}";
  at = skipSpace(text, at + 1);
  while (text[at] !== close && at < text.length) {
    let key: string | undefined;
    if (open === "{") {
      const end = stringEnd(text, at);
      key = stringAt(text, at, end);
      at = skipSpace(text, skipSpace(text, end) + 1);
    }
    const end = valueEnd(text, at, ends);
    yield { key, part: { start: at, end } };
    at = skipSpace(text, end);
    if (text[at] === ",") at = skipSpace(text, at + 1);
  }
}

function member(text: string, key: string, from?: number, ends?: Ends): Part | undefined {
  let found: Part | undefined;
  for (const one of parts(text, "{", from, ends)) if (one.key === key) found = one.part;
  return found;
}

function item(text: string, index: number, from?: number, ends?: Ends): Part | undefined {
  const items: Part[] = [];
  for (const { part } of parts(text, "[", from, ends)) {
    if (items.push(part) === index + 1) break;
  }
  return items.at(index);
}

/** The last member of the name, as a text of its own. */
export function sourceMember(text: string, key: string): string | undefined {
  const part = member(text, key);
  return part && text.slice(part.start, part.end);
}

/** An item by index; negative ones count from the end. */
export function sourceItem(text: string, index: number): string | undefined {
  const part = item(text, index);
  return part && text.slice(part.start, part.end);
}

export function sourceAtPath(text: string, steps: readonly string[]): string | undefined {
  const ends: Ends = new Map();
  let part: Part | undefined = { start: 0, end: text.length };
  for (const step of steps) {
    const at = skipSpace(text, part.start);
    if (text[at] !== "[") part = member(text, step, at, ends);
    else part = /^\s*[+-]?\d+$/.test(step) ? item(text, Number(step), at, ends) : undefined;
    if (part === undefined) return undefined;
  }
  return text.slice(part.start, part.end);
}

/** Items of an array as texts. */
export function sourceItems(text: string): string[] {
  return [...eachSourceItem(text)];
}

/** The same, each when it is asked for. */
export function* eachSourceItem(text: string): Iterable<string> {
  for (const { part } of parts(text, "[")) yield text.slice(part.start, part.end);
}

/** Members of an object as texts, repeated keys included. */
export function sourceMembers(text: string): [key: string, value: string][] {
  return Array.from(parts(text, "{"), ({ key = "", part }) => [
    key,
    text.slice(part.start, part.end),
  ]);
}

/** Drops members that are null, at every depth, and the spaces; everything else stays as it stands. */
export function sourceWithoutNulls(text: string): string {
  const tokens: string[] = [];
  for (let at = skipSpace(text, 0); at < text.length;) {
    const char = text.charAt(at);
    const end = "{}[],:".includes(char) ? at + 1 : valueEnd(text, at);
    const before = tokens.at(-1);
    // A member that goes takes its key along, and leaves a comma too many.
    if (char === "n" && before === ":") tokens.length -= 2;
    else if (char === "}" && before === ",") tokens[tokens.length - 1] = char;
    else if (char === '"') tokens.push(quoteJsonString(stringAt(text, at, end)));
    else if (char !== "," || (before !== "," && before !== "{")) tokens.push(text.slice(at, end));
    at = skipSpace(text, end);
  }
  return tokens.join("");
}
