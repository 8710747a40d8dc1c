/** The lowest and the highest value, once or several times. */
type ByteRanges = readonly (readonly [low: number, high: number])[];

/**
 * Which bytes make a character of an East Asian encoding, whether or not Unicode has one for it. The converter cannot tell
 * that: it reports both faults alike, and takes the EUC encodings for their larger relatives from Windows.
 *
 * Bytes below 0x80 are characters by themselves.
 */
export class MultibyteForms {
  /** For each form, and each of its bytes, 1 for the values that it may have. */
  readonly #forms: readonly (readonly Uint8Array[])[];

  /** No form may be the beginning of another. */
  constructor(...forms: readonly (readonly ByteRanges[])[]) {
    this.#forms = forms.map((form) => form.map(tableOf));
  }

  /** Of the character that begins there; 0 if none does, or if the bytes end inside it. */
  lengthAt(bytes: Uint8Array, at: number): number {
    if ((bytes[at] ?? 0) < 0x80) return 1;
    for (const form of this.#forms) {
      if (matched(form, bytes, at) === form.length) return form.length;
    }
    return 0;
  }

  /** For bytes that are no character: how long the one would be that they come closest to. */
  expectedLength(bytes: Uint8Array): number {
    let [length, best] = [2, 0];
    for (const form of this.#forms) {
      const count = matched(form, bytes, 0);
      if (count > best) [length, best] = [form.length, count];
    }
    return length;
  }

  /** Where the first bytes are that are no whole character; else the length. */
  wholeLength(bytes: Uint8Array): number {
    let at = 0;
    while (at < bytes.length) {
      const length = this.lengthAt(bytes, at);
      if (length === 0) break;
      at += length;
    }
    return at;
  }
}

function tableOf(ranges: ByteRanges): Uint8Array {
  const table = new Uint8Array(256);
  for (const [low, high] of ranges) table.fill(1, low, high + 1);
  return table;
}

/** How many bytes from there on are as the form has them. */
function matched(form: readonly Uint8Array[], bytes: Uint8Array, at: number): number {
  let count = 0;
  while (count < form.length && form[count]?.[bytes[at + count] ?? 0] === 1) count++;
  return count;
}

const only = (byte: number): ByteRanges => [[byte, byte]];
const between = (low: number, high: number): ByteRanges => [[low, high]];

const euc = between(0xa1, 0xfe);
const katakana = between(0xa1, 0xdf);
const lead = between(0x81, 0xfe);
const digit = between(0x30, 0x39);
const anyByte = between(0x01, 0xff);
const trailUpTo = (high: number): ByteRanges => [...between(0x40, 0x7e), ...between(0x80, high)];

const pairs = new MultibyteForms([between(0x80, 0xff), anyByte]);
const eucPairs = new MultibyteForms([euc, euc]);

/** By PostgreSQL's names. In the other encodings, each byte is a character. */
export const multibyteForms: Readonly<Record<string, MultibyteForms>> = {
  BIG5: pairs,
  EUC_CN: eucPairs,
  EUC_JP: new MultibyteForms([euc, euc], [only(0x8e), katakana], [only(0x8f), euc, euc]),
  EUC_KR: eucPairs,
  GB18030: new MultibyteForms([lead, trailUpTo(0xfe)], [lead, digit, lead, digit]),
  // The single byte is the euro sign.
  GBK: new MultibyteForms([between(0x81, 0xff), anyByte], [only(0x80)]),
  SJIS: new MultibyteForms(
    [[...between(0x81, 0x9f), ...between(0xe0, 0xfc)], trailUpTo(0xfc)],
    [katakana],
  ),
  UHC: pairs,
};
