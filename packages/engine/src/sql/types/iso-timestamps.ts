import { uint32At } from "#base/bytes.ts";
import { numberOf } from "#base/int64.ts";
import { civilFromDay, microsPerDay } from "./calendar.ts";
import { formatTimestamp } from "./datetime-format.ts";
import type { DateStyle } from "./format-settings.ts";
import type { StoredPrinter } from "./sql-type.ts";
import { startOf } from "./stored-text.ts";
import { formatOffset, type TimeZone } from "./time-zone.ts";

/** JSON has timestamps as XML does, with a T before the time, and minutes in every offset. */
type IsoForm = "sql" | "json";

/** About 142 years to either side of 2000: a double holds these exactly, and their years have four digits. */
const safeMicros = 2 ** 52;

const isoStyle: DateStyle = { format: "ISO", order: "MDY" };
const lengthMax = "0000-00-00 00:00:00.000000+00:00:00".length;
/** The characters of a timestamp, for each length. They become one flat string: pieces would have to be joined to be sent. */
const codesByLength = Array.from({ length: lengthMax + 1 }, (_, length) =>
  Array.from({ length }, () => 0),
);
const [dash, point, colon] = [0x2d, 0x2e, 0x3a];

/** For row after row of timestamps; with a zone, of timestamptz. */
export function isoTimestampFormatter(
  zone: TimeZone | undefined,
  form: IsoForm = "sql",
): (micros: bigint) => string {
  const text = new IsoText(zone, form);
  return (micros) => {
    const codes = codesByLength[text.moveTo(numberOf(micros))];
    if (codes === undefined) return text.slowly(micros);
    text.put(codes, 0);
    return String.fromCharCode(...codes);
  };
}

/** The same for those that have stayed in their rows. */
export function isoTimestampPrinter(zone: TimeZone | undefined): StoredPrinter {
  const text = new IsoText(zone, "sql");
  return (stored, place, out, at) => {
    const start = startOf(place);
    const micros = (uint32At(stored, start) | 0) * 2 ** 32 + uint32At(stored, start + 4);
    const length = text.moveTo(micros);
    if (length > lengthMax) return -1;
    text.put(out, at);
    return at + length;
  };
}

/** The text of one timestamp after another. They often share their day and offset, which are kept. */
class IsoText {
  readonly #zone: TimeZone | undefined;
  readonly #form: IsoForm;
  readonly #separator: string;
  #day = 0;
  #civil = civilFromDay(0);
  #offset = 0;
  #offsetText: string;
  #seconds = 0;
  /** Without the zeros at its end. */
  #fraction = 0;
  #fractionEnd = 0;

  constructor(zone: TimeZone | undefined, form: IsoForm) {
    this.#zone = zone;
    this.#form = form;
    this.#separator = form === "json" ? "T" : " ";
    this.#offsetText = zone === undefined ? "" : this.#withMinutes(formatOffset(0));
  }

  /** Returns the length of this timestamp's text. Where that is above `lengthMax`, it is not one for `put`. */
  moveTo(utcMicros: number): number {
    if (Math.abs(utcMicros) >= safeMicros) return lengthMax + 1;
    const offset = this.#zone === undefined ? 0 : this.#zone.offsetAt(Math.floor(utcMicros / 1e6));
    if (offset !== this.#offset) {
      this.#offset = offset;
      this.#offsetText = this.#withMinutes(formatOffset(offset));
    }
    const local = utcMicros + offset * 1e6;
    const day = Math.floor(local / microsPerDay);
    if (day !== this.#day) {
      this.#day = day;
      this.#civil = civilFromDay(day);
    }
    const microOfDay = local - day * microsPerDay;
    const seconds = (microOfDay / 1e6) | 0;
    let fraction = (microOfDay - seconds * 1e6) | 0;
    let end = fraction === 0 ? 19 : 26;
    for (; fraction !== 0 && fraction % 10 === 0; end--) fraction = (fraction / 10) | 0;
    this.#seconds = seconds;
    this.#fraction = fraction;
    this.#fractionEnd = end;
    return end + this.#offsetText.length;
  }

  put(out: Uint8Array | number[], from: number): void {
    const { year, month, day } = this.#civil;
    const seconds = this.#seconds;
    putPair(out, from, (year / 100) | 0);
    putPair(out, from + 2, year % 100);
    putPair(out, from + 5, month);
    putPair(out, from + 8, day);
    putPair(out, from + 11, (seconds / 3_600) | 0);
    putPair(out, from + 14, ((seconds / 60) | 0) % 60);
    putPair(out, from + 17, seconds % 60);
    out[from + 4] = out[from + 7] = dash;
    out[from + 10] = this.#separator.charCodeAt(0);
    out[from + 13] = out[from + 16] = colon;
    const end = from + this.#fractionEnd;
    let fraction = this.#fraction;
    if (fraction !== 0) out[from + 19] = point;
    for (let at = end - 1; at > from + 19; at--, fraction = (fraction / 10) | 0) {
      out[at] = 48 + (fraction % 10);
    }
    const offsetText = this.#offsetText;
    for (let at = 0; at < offsetText.length; at++) out[end + at] = offsetText.charCodeAt(at);
  }

  /** Of any timestamp. */
  slowly(micros: bigint): string {
    const text = formatTimestamp(micros, isoStyle, this.#zone).replace(" ", this.#separator);
    return this.#zone === undefined ? text : this.#withMinutes(text);
  }

  #withMinutes(text: string): string {
    return this.#form === "json" ? text.replace(/([+-]\d\d)( BC)?$/, "$1:00$2") : text;
  }
}

/** Writes two digits. */
function putPair(out: Uint8Array | number[], at: number, value: number): void {
  const tens = (value / 10) | 0;
  out[at] = 48 + tens;
  out[at + 1] = 48 + value - 10 * tens;
}
