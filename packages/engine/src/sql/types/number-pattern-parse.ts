import { SqlError } from "#base/errors.ts";
import { literalOf, numberPatterns, type NumberPattern } from "./number-pattern.ts";
import { finiteNumeric, pow10, type Numeric } from "./numeric.ts";

/** Of a result that V has divided, as of any quotient. */
const shiftedScale = 16;

const isDigit = (char = ""): boolean => char >= "0" && char <= "9";

/** Goes through a text along a pattern. Each place for a digit takes one character, whatever that is, and a blank before it. */
class NumberReader {
  digits = "";
  /** Undefined before the point. */
  scale: number | undefined;
  sign: string | undefined;
  readonly #text: string;
  readonly #pattern: NumberPattern;
  readonly #has: ReadonlySet<string>;
  #at = 0;

  constructor(text: string, pattern: NumberPattern) {
    this.#text = text;
    this.#pattern = pattern;
    this.#has = new Set(pattern.tokens);
  }

  read(): void {
    for (const token of this.#pattern.tokens) {
      if (this.#at >= this.#text.length) return;
      this.#token(token);
    }
  }

  get #hasPoint(): boolean {
    return this.#has.has(".") || this.#has.has("D");
  }

  #token(token: string): void {
    switch (token) {
      case "9":
      case "0":
      case ".":
      case "D":
        this.#place(isDigit(token));
        return this.#skip();
      case ",":
      case "G":
        if (this.#text[this.#at] === ",") this.#at++;
        return;
      case "MI":
      case "PL":
      case "SG":
        if (!this.#takeSign({ MI: "-", PL: "+", SG: "+-" }[token])) this.#skipDecoration();
        return;
      case "L":
        return this.#skipDecoration();
      case "TH":
      case "th":
        if (this.#hasPoint) return;
        this.#skipDecoration();
        return this.#skipDecoration();
      case "FM":
      case "V":
      case "B":
      case "S":
      case "PR":
        return;
      default:
        for (const _ of literalOf(token)) this.#skip();
    }
  }

  #place(isForDigit: boolean): void {
    const has = this.#has;
    if (this.#text[this.#at] === " ") this.#at++;
    if (isForDigit && this.digits === "" && this.sign === undefined) {
      this.#takeSign(has.has("PR") ? "+-<" : "+-");
    }
    const char = this.#text[this.#at] ?? "";
    const isPoint = char === "." && this.#hasPoint && this.scale === undefined;
    if (isPoint) this.scale = 0;
    else if (isDigit(char)) {
      if (this.scale === this.#pattern.fractionDigits) return;
      this.digits += char;
      if (this.scale !== undefined) this.scale++;
    }
    if (this.sign !== undefined || this.digits === "") return;
    // A sign behind the digits stands earlier than in the pattern where these are fewer.
    const wasRead = isPoint || isDigit(char);
    const isExpected = has.has("S") ? wasRead : !wasRead && this.#hasPlacedSign;
    const at = wasRead ? this.#at + 1 : this.#at;
    const behind = this.#text[at];
    if (!isExpected || (behind !== "+" && behind !== "-")) return;
    this.sign = behind;
    this.#at = at;
  }

  get #hasPlacedSign(): boolean {
    return ["MI", "PL", "SG"].some((token) => this.#has.has(token));
  }

  #takeSign(signs: string): boolean {
    const char = this.#text[this.#at];
    if (char === undefined || !signs.includes(char)) return false;
    this.sign = char;
    this.#at++;
    return true;
  }

  #skip(): void {
    this.#at += (this.#text.codePointAt(this.#at) ?? 0) > 0xffff ? 2 : 1;
  }

  /** A currency or a suffix may be missing, and then takes nothing of the number. */
  #skipDecoration(): void {
    if (!/[\d.,+-]/.test(this.#text[this.#at] ?? "0")) this.#skip();
  }
}

/** to_number. */
export function readNumber(text: string, patternText: string): Numeric | null {
  if (patternText === "") return null;
  const pattern = numberPatterns.get(patternText);
  const unreadable = pattern.tokens.find((token) => /^(?:EEEE|RN)$/i.test(token));
  if (unreadable !== undefined) {
    const message = `"${unreadable.toUpperCase()}" not supported for input`;
    throw new SqlError("feature_not_supported", message);
  }
  const reader = new NumberReader(text, pattern);
  reader.read();
  const { digits, scale = 0, sign = " " } = reader;
  if (digits === "") {
    const message = `invalid input syntax for type numeric: "${sign}"`;
    throw new SqlError("invalid_text_representation", message);
  }
  const { integerDigits, shift } = pattern;
  const magnitude = BigInt(digits);
  if (magnitude >= pow10(integerDigits + shift + scale)) {
    throw new SqlError("numeric_value_out_of_range", "numeric field overflow");
  }
  const coefficient = sign === "-" || sign === "<" ? -magnitude : magnitude;
  if (shift === 0) return finiteNumeric(coefficient, scale);
  const shown = Math.max(shift, shiftedScale);
  return finiteNumeric(coefficient * pow10(shown - shift), shown);
}
