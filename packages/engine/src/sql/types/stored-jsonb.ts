import { ByteReader } from "#base/byte-reader.ts";
import type { ByteWriter } from "#base/byte-writer.ts";
import { stepLength, type Steps } from "#base/steps.ts";
import { Jsonb, type JsonValue } from "./datum.ts";
import {
  jsonTags,
  readJson,
  readJsonSteps,
  seekItem,
  seekMember,
  skipJson,
  storedKey,
} from "./json-bytes.ts";
import { canonicalOf, canonicalOfStored, compareCanonical } from "./json-canonical.ts";
import {
  atPath,
  containsJson,
  containsPart,
  isIndex,
  itemAt,
  jsonTypeName,
  memberOf,
} from "./json-operations.ts";
import { countParts, formatJson, isJsonArray, isJsonObject, isLarge } from "./json-text.ts";
import { losePatience, spendPatienceOnMembers } from "./patience.ts";
import { formatStoredJson, formattedBytesMax } from "./stored-json-text.ts";

/** To decode a document takes about as long as so many searches in its bytes. */
const searchesMax = 8;

/** To decode so many bytes takes up to 15 ms. */
const longBytesMin = 256 * 1024;

/** Short documents are read from here, where there is a view of every length. */
const lent = Buffer.allocUnsafeSlow(2_048);
const lentViews = Array.from<Buffer | undefined>({ length: lent.length + 1 });

const varintBytesMax = 8;

/** A loop copies so many bytes in less time than a call of the runtime takes. */
const loopLengthMax = 48;

/**
 * The document of a stored row, left in its bytes until all of it is needed. Most statements want a few members of it, or store it again
 * as it is. The bytes are a string, a character for each: a buffer of its own is slow to make, and a view would keep its neighbours in memory.
 */
export class StoredJsonb extends Jsonb {
  readonly bytes: string;
  #decoded: JsonValue | undefined;
  #searches = 0;
  #partCount: number | undefined;
  #canonical: string | undefined;

  private constructor(bytes: string) {
    super(null);
    this.bytes = bytes;
  }

  /** Copies the next bytes, which are one document. */
  static read(reader: ByteReader, length: number): StoredJsonb {
    return new StoredJsonb(reader.latin1(length));
  }

  override get value(): JsonValue {
    if (this.isLongToDecode) losePatience();
    if (this.#decoded === undefined) this.#decoded = readJson(this.#reader());
    return this.#decoded;
  }

  *valueInSteps(): Steps<JsonValue> {
    if (this.#decoded !== undefined) return this.#decoded;
    const value = yield* readJsonSteps(new ByteReader(Buffer.from(this.bytes, "latin1")));
    return (this.#decoded ??= value);
  }

  /** Of items and members, at all depths. */
  get partCount(): number {
    return (this.#partCount ??= skipJson(this.#reader()));
  }

  /** See json-canonical.ts; a character for each byte. */
  get canonical(): string {
    if (this.#canonical !== undefined) return this.#canonical;
    const { source } = this.#reader();
    const { bytes, partCount } = canonicalOfStored(source);
    this.#partCount = partCount;
    return (this.#canonical = bytes === source ? this.bytes : latin1Of(bytes));
  }

  hasMorePartsThan(partsMax: number): boolean {
    if (this.bytes.length <= partsMax) return false;
    if (this.#partCount !== undefined && this.#partCount > partsMax) return true;
    return skipJson(this.#reader(), partsMax, true) > partsMax;
  }

  /** Whether it is an object whose members are still better searched for in its bytes. */
  get isSearchable(): boolean {
    const isObject = this.bytes.charCodeAt(0) === jsonTags.object;
    return isObject && this.#decoded === undefined && this.#searches < searchesMax;
  }

  /** The same for the items of an array. A short one is sooner decoded. */
  get isIndexable(): boolean {
    const isLongArray = this.isArray && this.bytes.length > lent.length;
    return isLongArray && this.#decoded === undefined && this.#searches < searchesMax;
  }

  get isArray(): boolean {
    return this.bytes.charCodeAt(0) === jsonTags.array;
  }

  /** Whether `value` would keep others waiting. */
  get isLongToDecode(): boolean {
    return this.bytes.length >= longBytesMin && this.#decoded === undefined;
  }

  /** Only of an array. */
  get length(): number {
    return new ByteReader(Buffer.from(this.bytes.slice(1, 1 + varintBytesMax), "latin1")).varint();
  }

  /** Only while it `isSearchable`. */
  search(key: string): Jsonb | undefined {
    this.#searches++;
    const reader = this.#reader();
    return seekMember(reader, storedKey(key)) ? this.#partAt(reader) : undefined;
  }

  /** Only while it `isIndexable`. Negative indexes count from the end. */
  item(index: number): Jsonb | undefined {
    this.#searches++;
    const reader = this.#reader();
    return seekItem(reader, index) ? this.#partAt(reader) : undefined;
  }

  #partAt(reader: ByteReader): Jsonb {
    const { source, offset } = reader;
    const isLongArray = source[offset] === jsonTags.array && reader.remaining > lent.length;
    if (source[offset] !== jsonTags.object && !isLongArray) return new Jsonb(readJson(reader));
    skipJson(reader);
    const member = StoredJsonb.read(new ByteReader(source, offset), reader.offset - offset);
    // Or each step of a long path would copy most of the document.
    member.#searches = this.#searches;
    return member;
  }

  format(): string {
    const { length } = this.bytes;
    // Long strings are sooner quoted by the runtime.
    const partsMin = length / 256;
    const isDirect =
      this.#decoded === undefined &&
      (length <= formattedBytesMax ||
        (this.#partCount ?? skipJson(this.#reader(), partsMin)) > partsMin);
    const text = isDirect ? formatStoredJson(this.#reader()) : undefined;
    return text ?? formatJson(this.value);
  }

  copyTo(writer: ByteWriter): void {
    writer.raw(this.#reader().source);
  }

  /** Lent until the next one is asked for. */
  #reader(): ByteReader {
    const { bytes } = this;
    if (bytes.length > lent.length) return new ByteReader(Buffer.from(bytes, "latin1"));
    if (bytes.length > loopLengthMax) lent.write(bytes, "latin1");
    else for (let at = 0; at < bytes.length; at++) lent[at] = bytes.charCodeAt(at);
    return new ByteReader((lentViews[bytes.length] ??= lent.subarray(0, bytes.length)));
  }
}

/** Those of large documents that are not stored ones. A hash table asks for the key of a value each time that it finds it. */
const canonicalForms = new WeakMap<Jsonb, string>();

/** The same for equal documents, and for no others. */
export function canonicalForm(document: Jsonb): string {
  if (document instanceof StoredJsonb) return document.canonical;
  let form = canonicalForms.get(document);
  if (form === undefined) {
    form = latin1Of(canonicalOf(document.value).bytes);
    if (form.length > lent.length) canonicalForms.set(document, form);
  }
  return form;
}

function latin1Of(bytes: Uint8Array): string {
  return new ByteReader(bytes).latin1(bytes.length);
}

/** The order of two documents, where their bytes tell it sooner than their trees. */
export function compareUndecoded(left: Jsonb, right: Jsonb): number | undefined {
  if (left instanceof StoredJsonb && right instanceof StoredJsonb && left.bytes === right.bytes) {
    return 0;
  }
  if (!isLongToDecode(left) && !isLongToDecode(right)) return undefined;
  // As a whole document, an empty array sorts below every scalar.
  const order = Number(lengthOfDocument(right) === 0) - Number(lengthOfDocument(left) === 0);
  const readerOf = (document: Jsonb) =>
    new ByteReader(Buffer.from(canonicalForm(document), "latin1"));
  return order || compareCanonical(readerOf(left), readerOf(right));
}

export function formatDocument(document: Jsonb): string {
  return document instanceof StoredJsonb ? document.format() : formatJson(document.value);
}

/** Undefined unless the document is an object with such a member. */
export function memberOfDocument(document: Jsonb, key: string): Jsonb | undefined {
  if (isSearchable(document)) return document.search(key);
  if (document instanceof StoredJsonb && document.isArray) return undefined;
  const member = memberOf(document.value, key);
  return member === undefined ? undefined : new Jsonb(member);
}

/** Of a scalar document item 0 is the scalar itself: jsonb keeps it as an array of one. */
export function itemOfDocument(document: Jsonb, index: number): Jsonb | undefined {
  if (document instanceof StoredJsonb && document.isIndexable) return document.item(index);
  if (isSearchable(document)) return undefined;
  const { value } = document;
  const item = itemAt(isJsonArray(value) || isJsonObject(value) ? value : [value], index);
  return item === undefined ? undefined : new Jsonb(item);
}

/** What `jsonb_typeof` says. */
export function typeOfDocument(document: Jsonb): string {
  if (document instanceof StoredJsonb && document.isArray) return "array";
  return isSearchable(document) ? "object" : jsonTypeName(document.value);
}

/** Undefined unless it is an array. */
export function lengthOfDocument(document: Jsonb): number | undefined {
  if (document instanceof StoredJsonb) return document.isArray ? document.length : undefined;
  return isJsonArray(document.value) ? document.value.length : undefined;
}

export function documentAtPath(document: Jsonb, steps: readonly string[]): Jsonb | undefined {
  let part: Jsonb | undefined = document;
  let at = 0;
  for (; part instanceof StoredJsonb && at < steps.length; at++) {
    const step = steps[at] ?? "";
    if (part.isSearchable) part = part.search(step);
    else if (part.isIndexable) part = isIndex(step) ? part.item(Number(step)) : undefined;
    else break;
  }
  if (part === undefined || at === steps.length) return part;
  const value = atPath(part.value, steps.slice(at));
  return value === undefined ? undefined : new Jsonb(value);
}

/** document @> wanted */
export function containsDocument(document: Jsonb, wanted: JsonValue): boolean {
  if (!isSearchable(document)) return containsJson(document.value, wanted);
  if (!isJsonObject(wanted)) return false;
  for (const [key, item] of wanted) {
    if (wanted.size > searchesMax) spendPatienceOnMembers(1);
    const member = memberOfDocument(document, key);
    if (member === undefined) return false;
    const isContained = isSearchable(member)
      ? containsDocument(member, item)
      : containsPart(member.value, item);
    if (!isContained) return false;
  }
  return true;
}

export function isSearchable(document: Jsonb): document is StoredJsonb & { isSearchable: true } {
  return document instanceof StoredJsonb && document.isSearchable;
}

function isLongToDecode(document: Jsonb): boolean {
  return document instanceof StoredJsonb && document.isLongToDecode;
}

export function* valueInSteps(document: Jsonb): Steps<JsonValue> {
  return document instanceof StoredJsonb ? yield* document.valueInSteps() : document.value;
}

/** Above `partsMax` just if it has more; otherwise a guess. */
export function partsOfDocument(document: Jsonb, partsMax: number): number {
  if (!(document instanceof StoredJsonb)) return countParts(document.value, 0, partsMax);
  if (document.hasMorePartsThan(partsMax)) return partsMax + 1;
  return Math.min(partsMax, stepLength, document.bytes.length / 8);
}

/** As `isLarge`, without decoding it. */
export function isLargeDocument(document: Jsonb, partsMax: number): boolean {
  if (document instanceof StoredJsonb) return document.hasMorePartsThan(partsMax);
  return isLarge(document.value, partsMax);
}
