import { SqlError } from "#base/errors.ts";
import { Converter } from "./converter.ts";
import { multibyteForms, type MultibyteForms } from "./multibyte-forms.ts";
import {
  characterBytes,
  hexBytes,
  invalidBytes,
  invalidUtf8,
  readUtf8,
  wholeUtf8Length,
} from "./utf8.ts";

/** PostgreSQL's names of encodings that text can come and go in, with iconv's. */
const labels: Readonly<Record<string, string>> = {
  BIG5: "cp950",
  EUC_CN: "gb2312",
  EUC_JP: "euc-jp",
  EUC_KR: "euc-kr",
  GB18030: "gb18030",
  GBK: "gbk",
  ISO_8859_5: "iso-8859-5",
  ISO_8859_6: "iso-8859-6",
  ISO_8859_7: "iso-8859-7",
  ISO_8859_8: "iso-8859-8",
  KOI8R: "koi8-r",
  KOI8U: "koi8-u",
  LATIN1: "iso-8859-1",
  LATIN2: "iso-8859-2",
  LATIN3: "iso-8859-3",
  LATIN4: "iso-8859-4",
  LATIN5: "iso-8859-9",
  LATIN6: "iso-8859-10",
  LATIN7: "iso-8859-13",
  LATIN8: "iso-8859-14",
  LATIN9: "iso-8859-15",
  LATIN10: "iso-8859-16",
  SJIS: "cp932",
  UHC: "cp949",
  WIN866: "cp866",
  WIN874: "cp874",
  WIN1250: "cp1250",
  WIN1251: "cp1251",
  WIN1252: "cp1252",
  WIN1253: "cp1253",
  WIN1254: "cp1254",
  WIN1255: "cp1255",
  WIN1256: "cp1256",
  WIN1257: "cp1257",
  WIN1258: "cp1258",
};

/** Encodings of PostgreSQL that cannot be converted here. */
const unconverted = ["EUC_JIS_2004", "EUC_TW", "JOHAB", "MULE_INTERNAL", "SHIFT_JIS_2004"] as const;

const aliases: Readonly<Record<string, string>> = {
  ABC: "WIN1258",
  ALT: "WIN866",
  ISO88591: "LATIN1",
  ISO88592: "LATIN2",
  ISO88593: "LATIN3",
  ISO88594: "LATIN4",
  ISO88599: "LATIN5",
  ISO885910: "LATIN6",
  ISO885913: "LATIN7",
  ISO885914: "LATIN8",
  ISO885915: "LATIN9",
  ISO885916: "LATIN10",
  KOI8: "KOI8R",
  MSKANJI: "SJIS",
  SHIFTJIS: "SJIS",
  TCVN: "WIN1258",
  TCVN5712: "WIN1258",
  UNICODE: "UTF8",
  VSCII: "WIN1258",
  WIN: "WIN1251",
  WIN932: "SJIS",
  WIN936: "GBK",
  WIN949: "UHC",
  WIN950: "BIG5",
};

const byWord: ReadonlyMap<string, string> = new Map(
  ["UTF8", "SQL_ASCII", ...Object.keys(labels), ...unconverted].map((name) => [wordOf(name), name]),
);

function wordOf(name: string): string {
  return name.toUpperCase().replaceAll(/[^A-Z0-9]/g, "");
}

/** PostgreSQL's name of an encoding, however it is written; undefined when there is none. 0A000. */
export function encodingName(text: string): string | undefined {
  const word = wordOf(text).replace(/^WINDOWS(?=\d)/, "WIN");
  const name = byWord.get(aliases[word] ?? word);
  if (unconverted.some((each) => each === name)) {
    throw new SqlError(
      "feature_not_supported",
      `conversion between ${name} and UTF8 is not supported`,
    );
  }
  return name;
}

/** Text that arrives in pieces, which may end inside a character. */
export interface TextPieces {
  /** Without a piece: the end. What stands before an error is given with it. */
  decode(piece: Uint8Array | undefined): { readonly text: string; readonly error?: SqlError };
}

const encodings = new Map<string, ClientEncoding>();

/** Undefined for UTF-8, which is what text is kept in, and for SQL_ASCII, which leaves it as it is. */
export function clientEncoding(name: string): ClientEncoding | undefined {
  const label = labels[name];
  if (label === undefined) return undefined;
  const known = encodings.get(name) ?? new ClientEncoding(name, label);
  encodings.set(name, known);
  return known;
}

/**
 * Signs that Unicode has twice. Windows, and so the converter, knows the second of each pair, and other systems write the
 * first. The yen sign of SJIS is not among them: its byte is the backslash, which would undo the escapes of a COPY.
 */
const twins: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  EUC_CN: { "\u2015": "\u2014", "\u30fb": "\u00b7" },
  SJIS: {
    "\u00a2": "\uffe0",
    "\u00a3": "\uffe1",
    "\u00ac": "\uffe2",
    "\u2016": "\u2225",
    "\u2212": "\uff0d",
    "\u301c": "\uff5e",
  },
};

/** Of the four-byte codes of GB18030. The converter makes up characters for the others, and one of these is U+FFFD itself. */
function isAssigned(code: number): boolean {
  return code <= 0x8431_a439 || (code >= 0x9030_8130 && code <= 0xe332_9a35);
}

/** Another encoding than UTF-8 in which a client reads and writes. */
export class ClientEncoding {
  readonly name: string;
  readonly #converter: Converter;
  readonly #forms: MultibyteForms | undefined;
  readonly #twins: readonly (readonly [unknown: string, known: string])[];

  constructor(name: string, label: string) {
    this.name = name;
    this.#converter = new Converter(name, label);
    this.#forms = multibyteForms[name];
    this.#twins = Object.entries(twins[name] ?? {});
  }

  /** 22021 for bytes that are no whole character, 22P05 for a character that Unicode does not have. */
  decode(bytes: Uint8Array): string {
    const { text, badAt } = this.#read(bytes);
    if (badAt !== undefined) throw this.#errorFor(bytes.subarray(badAt));
    return text;
  }

  /** 22P05 for a character that this encoding does not have. */
  encode(given: string): Buffer {
    if (!/[^\0-\x7f]/.test(given)) return Buffer.from(given, "latin1");
    const text = this.#withKnownTwins(given);
    const bytes = this.#converter.write(text);
    const back = this.#read(bytes).text;
    if (back === text) return bytes;
    let at = 0;
    while (text.charCodeAt(at) === back.charCodeAt(at)) at++;
    const [character = ""] = text.slice(at, at + 2);
    throw untranslatable(Buffer.from(character), "UTF8", this.name);
  }

  /** For messages, which must arrive: a question mark stands for what is not there. */
  encodeLoosely(text: string): Buffer {
    return this.#converter.write(this.#withKnownTwins(text));
  }

  pieces(): TextPieces {
    return inPieces({
      read: (bytes) => this.#read(bytes),
      expectedLength: (bad) => this.#lengthAt(bad, 0) || (this.#forms?.expectedLength(bad) ?? 1),
      errorFor: (bad) => this.#errorFor(bad),
    });
  }

  #withKnownTwins(text: string): string {
    return this.#twins.reduce((all, [unknown, known]) => all.replaceAll(unknown, known), text);
  }

  #lengthAt(bytes: Uint8Array, at: number): number {
    return this.#forms?.lengthAt(bytes, at) ?? 1;
  }

  #read(bytes: Uint8Array): Reading {
    const end = this.#forms?.wholeLength(bytes) ?? bytes.length;
    const whole = Buffer.from(bytes.buffer, bytes.byteOffset, end);
    const text = this.#converter.read(whole);
    const fault = /[\0\ud800-\udfff\ufffd]/.test(text) ? this.#findFault(whole, text) : undefined;
    return fault ?? (end === bytes.length ? { text } : { text, badAt: end });
  }

  /** Up to the first fault, each character of the bytes is one of the text. */
  #findFault(bytes: Buffer, text: string): Reading | undefined {
    for (let at = 0, index = 0; at < bytes.length;) {
      const length = this.#lengthAt(bytes, at);
      const point = text.codePointAt(index) ?? 0;
      const isKnown = length === 4 ? isAssigned(bytes.readUInt32BE(at)) : point !== 0xfffd;
      if (point === 0 || !isKnown) return { text: text.slice(0, index), badAt: at };
      index += point > 0xffff ? 2 : 1;
      at += length;
    }
    return undefined;
  }

  #errorFor(bad: Uint8Array): SqlError {
    const length = this.#lengthAt(bad, 0);
    if (length > 0 && bad[0] !== 0) {
      return untranslatable(bad.subarray(0, length), this.name, "UTF8");
    }
    return invalidBytes(bad.subarray(0, length || this.#forms?.expectedLength(bad)), this.name);
  }
}

function untranslatable(bytes: Uint8Array, from: string, to: string): SqlError {
  return new SqlError(
    "untranslatable_character",
    `character with byte sequence ${hexBytes(bytes)} in encoding "${from}" has no equivalent in encoding "${to}"`,
  );
}

/** UTF-8 as it arrives. A byte order mark is a character like others. */
export function utf8Pieces(): TextPieces {
  return inPieces({
    // Most pieces that end inside a character are spared the search for a fault.
    wholeLength: wholeUtf8Length,
    read: readUtf8,
    expectedLength: (bad) => characterBytes(bad[0]),
    errorFor: invalidUtf8,
  });
}

/** The text of some bytes, up to the first that are no character. */
interface Reading {
  readonly text: string;
  readonly badAt?: number;
}

interface PieceReader {
  /** Without a character that is cut off at the end. */
  readonly wholeLength?: (bytes: Uint8Array) => number;
  readonly read: (bytes: Uint8Array) => Reading;
  readonly expectedLength: (bad: Uint8Array) => number;
  readonly errorFor: (bad: Uint8Array) => SqlError;
}

function inPieces({ wholeLength, read, expectedLength, errorFor }: PieceReader): TextPieces {
  let rest: Uint8Array = new Uint8Array(0);
  return {
    decode: (piece) => {
      const all = piece === undefined ? rest : behind(rest, piece);
      const length = piece === undefined ? all.length : (wholeLength?.(all) ?? all.length);
      // A copy, as a view would keep all of the piece.
      rest = Uint8Array.from(all.subarray(length));
      const { text, badAt } = read(all.subarray(0, length));
      if (badAt === undefined) return { text };
      const bad = all.subarray(badAt);
      // The rest of the character may yet come, and a message names as many bytes as it would have.
      if (piece !== undefined && bad.length < expectedLength(bad)) {
        rest = Uint8Array.from(bad);
        return { text };
      }
      return { text, error: errorFor(bad) };
    },
  };
}

function behind(rest: Uint8Array, piece: Uint8Array): Uint8Array {
  return rest.length === 0 ? piece : Buffer.concat([rest, piece]);
}
