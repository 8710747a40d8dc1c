import iconv from "iconv-lite";
import { multibyteForms, type MultibyteForms } from "./multibyte-forms.ts";

/** Where PostgreSQL's tables differ from the library's, which are those of web browsers. */
interface Corrections {
  /** For characters that the library reads, the ones that their bytes stand for. U+FFFD says that there is none. */
  readonly read?: readonly (readonly [library: string, right: string])[];
  /** For characters that the library writes otherwise or not at all, their bytes as one number. */
  readonly written?: readonly (readonly [character: string, code: number])[];
}

const absent = "\ufffd";

/**
 * Converts between text and the bytes of one encoding, and refuses nothing: bytes without a character are read as
 * U+FFFD, and a character without bytes is written as a question mark.
 */
export class Converter {
  readonly #label: string;
  readonly #forms: MultibyteForms | undefined;
  readonly #afterReading: Substitution;
  readonly #beforeWriting: Substitution;
  readonly #codes: ReadonlyMap<number, number>;
  readonly #withCodes: RegExp;

  /** `name` is PostgreSQL's, and `label` the library's. */
  constructor(name: string, label: string) {
    const { read = [], written = [] } = correctionsOf(name, label);
    this.#label = label;
    this.#forms = multibyteForms[name];
    this.#afterReading = substitutionOf(read);
    this.#beforeWriting = substitutionOf([
      ...read.map(([library]) => [library, "?"] as const),
      ...read.flatMap(([library, right]) => (right === absent ? [] : [[right, library] as const])),
    ]);
    this.#codes = new Map(written.map(([character, code]) => [character.charCodeAt(0), code]));
    this.#withCodes = anyOf(written.map(([character]) => character));
  }

  read(bytes: Buffer): string {
    return this.#afterReading(iconv.decode(bytes, this.#label, { stripBOM: false }));
  }

  write(text: string): Buffer {
    const bytes = iconv.encode(this.#beforeWriting(text), this.#label);
    return text.search(this.#withCodes) === -1 ? bytes : this.#withOwnCodes(text, bytes);
  }

  /** The library has written one character for each of the text. None of these encodings needs over three bytes for one. */
  #withOwnCodes(text: string, bytes: Buffer): Buffer {
    const corrected = Buffer.allocUnsafe(3 * text.length);
    let end = 0;
    for (let index = 0, at = 0; at < bytes.length;) {
      const point = text.codePointAt(index) ?? 0;
      const length = this.#forms?.lengthAt(bytes, at) || 1;
      const code = this.#codes.get(point);
      if (code === undefined) {
        for (let byte = 0; byte < length; byte++) corrected[end++] = bytes[at + byte] ?? 0;
      } else end = corrected.writeUIntBE(code, end, code > 0xffff ? 3 : 2);
      index += point > 0xffff ? 2 : 1;
      at += length;
    }
    return corrected.subarray(0, end);
  }
}

function correctionsOf(name: string, label: string): Corrections {
  const read = (...bytes: number[]) => iconv.decode(Buffer.from(bytes), label);
  const lacking = (low: number, high: number) =>
    between(low, high).map((point) => [String.fromCharCode(point), absent] as const);
  // Browsers read a control character where a code page of Windows has none.
  if (/^WIN(?:874|125\d)$/.test(name)) {
    // The second is a Hebrew point that came later to WIN1255.
    return { read: [...lacking(0x80, 0x9f), ["\u05ba", absent]] };
  }
  switch (name) {
    case "LATIN1":
    case "LATIN5":
      // Browsers take them for their relatives from Windows, which have signs in place of the control characters.
      return { read: between(0x80, 0x9f).map((byte) => [read(byte), String.fromCharCode(byte)]) };
    case "KOI8U":
      // Browsers have Belarusian letters in place of two parts of boxes.
      return {
        read: [
          ["ў", "╝"],
          ["Ў", "╬"],
        ],
      };
    case "SJIS":
      return { read: lacking(0xe000, 0xe757) };
    case "EUC_CN":
      // Browsers take it for GB18030, which fills its gaps with characters for private use and with later ones.
      return {
        read: [
          ...lacking(0xe000, 0xe864),
          ...lacking(0xfe10, 0xfe19),
          ...["ǹ", "ḿ", "€"].map((character) => [character, absent] as const),
        ],
      };
    case "BIG5":
      // It has these twice, and the library picks the bytes that PostgreSQL cannot read.
      return {
        written: [0xa451, 0xa4ca, ...between(0xa2a4, 0xa2a7)].map((code) => [
          read(code >> 8, code & 0xff),
          code,
        ]),
      };
    case "EUC_JP":
      return { written: supplementaryKanji(label) };
    default:
      return {};
  }
}

/** Browsers read the three-byte characters of JIS X 0212, but write none. Those that also have two standard bytes keep these. */
function supplementaryKanji(label: string): NonNullable<Corrections["written"]> {
  const cells = between(0xa1, 0xfe);
  const pairs = cells.flatMap((row) => cells.map((cell) => (row << 8) | cell));
  const read = (bytes: number[]) => iconv.decode(Buffer.from(bytes), label);
  // From 0xf9 on, the rows are an addition of Windows.
  const standard = new Set(
    read(pairs.filter((pair) => pair < 0xf900).flatMap((pair) => [pair >> 8, pair & 0xff])),
  );
  const supplementary = read(pairs.flatMap((pair) => [0x8f, pair >> 8, pair & 0xff]));
  return pairs.flatMap((pair, index) => {
    const character = supplementary[index] ?? absent;
    return character === absent || standard.has(character) ? [] : [[character, 0x8f0000 | pair]];
  });
}

type Substitution = (text: string) => string;

/** Of two pairs for one character, the later counts. */
function substitutionOf(pairs: readonly (readonly [string, string])[]): Substitution {
  if (pairs.length === 0) return (text) => text;
  const substitutes = new Map(pairs);
  const pattern = anyOf([...substitutes.keys()]);
  return (text) => text.replace(pattern, (character) => substitutes.get(character) ?? character);
}

const anyOf = (characters: readonly string[]): RegExp =>
  new RegExp(`[${RegExp.escape(characters.join(""))}]`, "g");

const between = (low: number, high: number): number[] =>
  Array.from({ length: high - low + 1 }, (_, offset) => low + offset);
