import { isDigit, isNamePart, isWordChar, literalAt } from "./literals.ts";

const shapeLength = 160;

/** Characters of a text that its shape is made of: of a long list of values the first ones say it all. */
export const shapeWindow = shapeLength * 4;

/** A literal or a comment that begins in the window is followed no further than this. */
const readLengthMax = 65_536;

/**
 * The beginning of a statement without anything that could be data: literals become `?`, comments go,
 * blanks are one. For people who look at who met whom; nothing is decided by it. Cheap enough for
 * every statement that writes.
 */
export function statementShape(whole: string, lengthMax = shapeLength): string {
  const text = whole.slice(0, readLengthMax);
  let shape = "";
  let at = 0;
  const end = Math.min(text.length, (lengthMax / shapeLength) * shapeWindow);
  while (at < end && shape.length < lengthMax) {
    const char = text.charCodeAt(at);
    if (isBlank(char)) {
      at++;
      if (shape !== "" && !shape.endsWith(" ")) shape += " ";
      continue;
    }
    if (isDigit(char) && !isNamePart(text.charCodeAt(at - 1))) {
      at = numberEnd(text, at);
      shape += "?";
      continue;
    }
    const literal = literalAt(text, at);
    if (literal === undefined) {
      shape += text.charAt(at);
      at++;
      continue;
    }
    if (literal.kind === "string") shape = `${withoutPrefix(shape)}?`;
    else if (literal.kind === "name") shape += text.slice(at, literal.end);
    at = literal.end;
  }
  const shown = shape.slice(0, lengthMax).trimEnd();
  return at < whole.length ? `${shown}…` : shown;
}

function isBlank(char: number): boolean {
  return char <= 0x20;
}

/** The prefix of a literal (E, B, X, N) is part of it. */
function withoutPrefix(shape: string): string {
  const last = shape.charCodeAt(shape.length - 1);
  const isPrefix =
    isWordChar(last) && !isDigit(last) && !isWordChar(shape.charCodeAt(shape.length - 2));
  return isPrefix ? shape.slice(0, -1) : shape;
}

function numberEnd(text: string, start: number): number {
  let at = start;
  // 1e5, 0x1f and 1.5 as well.
  while (isWordChar(text.charCodeAt(at)) || text.charAt(at) === ".") at++;
  return at;
}
