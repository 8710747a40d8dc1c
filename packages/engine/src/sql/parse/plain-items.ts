import type { Node, TypeName } from "./ast.ts";
import { isBlank, isDigit, isNamePart, isWordChar } from "./literals.ts";
import { nodeOf, type ListItem } from "./long-list.ts";
import { unquoted } from "./long-string.ts";
import { originalLocations } from "./source-text.ts";

const quote = 0x27;
const comma = 0x2c;
const hyphen = 0x2d;
const dollar = 0x24;
const dot = 0x2e;
const closing = 0x29;
const arrayClosing = 0x5d;

const int4Max = 2 ** 31 - 1;
const fraction =
  /-?(?:\d{1,999}(?:\.\d{0,999})?|\.\d{1,999})(?:e[-+]?\d{1,9})?(?![\w.$\u0080-\uffff])/iy;

/** ::type, where the item ends after it. */
const castAhead =
  /::(\s*[a-z_][\w .]{0,255}(?:\(\s*\d{1,9}\s*(?:,\s*\d{1,9}\s*)?\))?(?:\[\]){0,9})(?=\s*[,)\]])/iy;

const arrayAhead = /array[ \n]?\[/iy;

/** An array is read and bound in one go. A longer one goes to the grammar in stretches. */
const arrayItemsMax = 16_384;

/**
 * Reads the items of a list that need no grammar: constants, parameters and ARRAY[…] of those, each perhaps with a cast. The
 * result is what the grammar would have made of the same text.
 */
export class PlainItems {
  /** The one that was read last. */
  item: ListItem = null;
  readonly #text: string;
  readonly #takesDefault: boolean;
  readonly #typeName: (typeText: string) => TypeName | undefined;

  constructor(
    text: string,
    takesDefault: boolean,
    typeName: (typeText: string) => TypeName | undefined,
  ) {
    this.#text = text;
    this.#takesDefault = takesDefault;
    this.#typeName = typeName;
  }

  /** Answers the place of the comma or bracket after the item; undefined when it is not plain. */
  read(start: number): number | undefined {
    const end = this.#element(start, closing);
    if (end !== undefined) return end;
    const arrayEnd = this.#array(start);
    // The trees of all arrays together would take a hundred times the memory of their text.
    if (arrayEnd !== undefined) this.item = () => this.#arrayNode(start);
    return arrayEnd;
  }

  #arrayNode(start: number): Node {
    this.#array(start);
    return nodeOf(this.item, originalLocations + start);
  }

  #array(start: number): number | undefined {
    const text = this.#text;
    arrayAhead.lastIndex = start;
    if (!arrayAhead.test(text)) return undefined;
    const elements: Node[] = [];
    let end: number | undefined = arrayAhead.lastIndex - 1;
    do {
      const at = skipBlanks(text, end + 1);
      end = this.#element(at, arrayClosing);
      if (end === undefined || elements.length === arrayItemsMax) return undefined;
      elements.push(nodeOf(this.item, originalLocations + at));
    } while (text.charCodeAt(end) === comma);
    this.item = { A_ArrayExpr: { elements, location: originalLocations + start } };
    return this.#withCast(start, end + 1, closing);
  }

  #element(start: number, lastSign: number): number | undefined {
    const end = this.#constant(start);
    return end === undefined ? undefined : this.#withCast(start, end, lastSign);
  }

  #withCast(start: number, valueEnd: number, lastSign: number): number | undefined {
    const text = this.#text;
    let end = skipBlanks(text, valueEnd);
    if (endsItem(text.charCodeAt(end), lastSign)) return end;
    // A cast binds more tightly than a sign does: -1::text is an error.
    if (text.charCodeAt(start) === hyphen) return undefined;
    castAhead.lastIndex = end;
    const typeText = castAhead.exec(text)?.[1];
    if (typeText === undefined) return undefined;
    const known = this.#typeName(typeText);
    if (known === undefined) return undefined;
    const typeName = { ...known, location: originalLocations + skipBlanks(text, end + 2) };
    const arg = nodeOf(this.item, originalLocations + start);
    this.item = { TypeCast: { arg, typeName, location: originalLocations + end } };
    end = skipBlanks(text, end + 2 + typeText.length);
    return endsItem(text.charCodeAt(end), lastSign) ? end : undefined;
  }

  #constant(start: number): number | undefined {
    const text = this.#text;
    const char = text.charCodeAt(start);
    if (isDigit(char) || char === hyphen || char === dot) return this.#number(start, char);
    if (char === quote) return this.#string(start);
    if (char === dollar) return this.#parameter(start);
    if (!isWordChar(char)) return undefined;
    let end = start;
    while (isNamePart(text.charCodeAt(end)) && end < start + 8) end++;
    switch (text.slice(start, end).toLowerCase()) {
      case "null":
        this.item = null;
        return end;
      case "true":
        this.item = true;
        return end;
      case "false":
        this.item = false;
        return end;
      case "default":
        this.item = { SetToDefault: { location: originalLocations + start } };
        return this.#takesDefault ? end : undefined;
      default:
        return undefined;
    }
  }

  #number(start: number, first: number): number | undefined {
    const text = this.#text;
    const isNegative = first === hyphen;
    let value = 0;
    let end = isNegative ? start + 1 : start;
    const digitsStart = end;
    for (let char = text.charCodeAt(end); isDigit(char); char = text.charCodeAt(++end)) {
      if (end - start > 999) return undefined;
      value = value * 10 + (char - 0x30);
    }
    const after = text.charCodeAt(end);
    const digits = end - digitsStart;
    if (digits > 0 && digits <= 10 && value <= int4Max && after !== dot && !isNamePart(after)) {
      this.item = isNegative && value > 0 ? -value : value;
      return end;
    }
    fraction.lastIndex = start;
    const number = fraction.exec(text)?.[0];
    if (number === undefined) return undefined;
    const location = originalLocations + start;
    this.item = { A_Const: { fval: { fval: number }, location } };
    return start + number.length;
  }

  /** 'It''s'. What may follow it, another piece of the same string among it, is for the grammar. */
  #string(start: number): number | undefined {
    const text = this.#text;
    let hasQuotes = false;
    let end = text.indexOf("'", start + 1);
    while (end !== -1 && text.charCodeAt(end + 1) === quote) {
      hasQuotes = true;
      end = text.indexOf("'", end + 2);
    }
    if (end === -1) return undefined;
    const inner = text.slice(start + 1, end);
    const value = hasQuotes ? unquoted(inner) : inner;
    if (value === undefined) return undefined;
    this.item = value;
    return end + 1;
  }

  #parameter(start: number): number | undefined {
    const text = this.#text;
    let number = 0;
    let end = start + 1;
    for (let char = text.charCodeAt(end); isDigit(char); char = text.charCodeAt(++end)) {
      number = number * 10 + (char - 0x30);
    }
    if (end === start + 1 || end > start + 6 || isNamePart(text.charCodeAt(end))) return undefined;
    this.item = { ParamRef: { number, location: originalLocations + start } };
    return end;
  }
}

function endsItem(sign: number, lastSign: number): boolean {
  return sign === comma || sign === lastSign;
}

export function skipBlanks(text: string, start: number): number {
  let at = start;
  for (let char = text.charCodeAt(at); isBlank(char); char = text.charCodeAt(++at));
  return at;
}
