import { SqlError } from "#base/errors.ts";
import { KeyWriter } from "#base/key-encoding.ts";
import { xxh32 } from "#base/xxh32.ts";
import { oids } from "./builtin-types.ts";
import { hstore } from "./builtin/hstore.ts";
import { Jsonb, SqlArray } from "./datum.ts";
import type { Datum, JsonValue } from "./datum.ts";
import type { EvalContext } from "./function.ts";
import { isJsonArray, isJsonObject, jsonObject } from "./json-text.ts";
import { compiledPath } from "./jsonpath/compiled.ts";
import { requirementsOf, type Requirement } from "./jsonpath/requirements.ts";
import { keyColumnEncoder, type KeyColumnEncoder } from "./key-codec.ts";
import { findType, formatType } from "./type.ts";
import { parseLexemes } from "./text-search/lexemes.ts";
import { neededWords } from "./text-search/match.ts";
import { parseQuery } from "./text-search/query.ts";
import { trigramClassName, trigramTerms } from "./trigram-terms.ts";

/** Operators that a GIN index answers, with the indexed value on the left. */
export type TermOperator =
  | "@>"
  | "<@"
  | "&&"
  | "="
  | "?"
  | "?|"
  | "?&"
  | "@?"
  | "@@"
  | "~~"
  | "~~*"
  | "%"
  | "%>"
  | "%>>";

/**
 * The terms that a value must have to satisfy a condition: all of them or any of them. All of no terms: every row may
 * satisfy it. Any of no terms: none does. A row that has them may still fail the condition.
 */
export interface WantedTerms {
  readonly mode: "all" | "any";
  readonly terms: ReadonlySet<string>;
  /** With `any`: how many of them at least. Absent: one. */
  readonly countMin?: number;
  /** For some of the terms, another one that does as well. */
  readonly standIns?: ReadonlyMap<string, string>;
}

/**
 * How a GIN index takes a value apart. A term is text, one character per byte; none is a prefix of another one of its
 * class. Terms are in stored keys, so a class never changes what it makes of a value.
 */
export interface TermClass {
  readonly operators: readonly TermOperator[];
  /** A value without terms cannot be found by any. */
  termsOf(value: Datum): ReadonlySet<string>;
  /** The same one by one, some perhaps repeatedly: a value may have so many that others need their turn in between. */
  termsIn(value: Datum): Iterable<string>;
  /** Without a context, as under the default settings. */
  wantedBy(operator: TermOperator, value: Datum, context?: EvalContext): WantedTerms;
}

/** Longer terms are replaced by their hash. */
const termBytesMax = 64;
const hashedTerm = 0x00;
/** An array without elements other than nulls. */
const emptyTerm = "\u00ff";
/** Before keys of objects and texts in arrays: `?` does not tell them apart. Behind all that scalars begin with. */
const nameTerm = 0x08;

/** No row satisfies the condition. */
export const noRow: WantedTerms = { mode: "any", terms: new Set() };
const keyWriter = new KeyWriter();

/** The terms of so many items are made in one go. */
const partItemsMax = 1_024;
/** To search for any of more takes much memory, and mostly longer than a pass over the table. */
const searchedItemsMax = 50_000;

/** Its terms take too long for one go; see `searchedParts`. */
export function isLongArray(value: Datum): value is SqlArray {
  return value instanceof SqlArray && value.items.length > partItemsMax;
}

/**
 * Short arrays to search for in place of a long one. Invariant: a row that satisfies the condition has the terms that one of them wants.
 * Undefined: all rows have to be looked at.
 */
export function searchedParts(
  operator: TermOperator,
  { elementTypeOid, items }: SqlArray,
): readonly SqlArray[] | undefined {
  const partAt = (at: number): SqlArray => {
    const some = items.slice(at, at + partItemsMax).filter((item) => item !== null);
    return new SqlArray(elementTypeOid, some, [{ length: some.length, lowerBound: 1 }]);
  };
  if (operator !== "&&" && operator !== "<@" && operator !== "?|") {
    const first = partAt(0);
    return first.items.length === 0 ? undefined : [first];
  }
  if (items.length > searchedItemsMax) return undefined;
  const length = Math.ceil(items.length / partItemsMax);
  return Array.from({ length }, (_, part) => partAt(part * partItemsMax));
}

/** The first terms of a large document leave few rows, and the others would take long to make. */
function allOfFirst(all: Iterable<string>): WantedTerms {
  const terms = new Set<string>();
  let count = 0;
  for (const term of all) {
    terms.add(term);
    if (++count === partItemsMax) break;
  }
  return { mode: "all", terms };
}

function finishTerm(writer: KeyWriter): string {
  if (writer.length <= termBytesMax) return writer.viewString();
  const bytes = writer.view();
  const hashes = [xxh32(bytes, 0, bytes.length, 0), xxh32(bytes, 0, bytes.length, 1)];
  writer.reset().u8(hashedTerm);
  for (const hash of hashes) writer.id(hash);
  return writer.viewString();
}

/** array_ops: each element is a term. */
class ArrayTerms implements TermClass {
  readonly operators = ["@>", "<@", "&&", "="] as const;
  readonly #write: KeyColumnEncoder;

  constructor(elementOid: number) {
    this.#write = keyColumnEncoder(elementOid);
  }

  termsOf(value: Datum): ReadonlySet<string> {
    return new Set(this.termsIn(value));
  }

  *termsIn(value: Datum): Generator<string> {
    let isEmpty = true;
    for (const term of this.#elements(value)) {
      isEmpty = false;
      yield term;
    }
    if (isEmpty) yield emptyTerm;
  }

  wantedBy(operator: TermOperator, value: Datum): WantedTerms {
    const terms = new Set(this.#elements(value));
    switch (operator) {
      case "@>":
        // Nothing contains a null.
        return value instanceof SqlArray && value.items.includes(null)
          ? noRow
          : { mode: "all", terms };
      case "<@":
        return { mode: "any", terms: new Set([...terms, emptyTerm]) };
      case "=":
        return { mode: "all", terms: this.termsOf(value) };
      default:
        return { mode: "any", terms };
    }
  }

  *#elements(value: Datum): Generator<string> {
    if (!(value instanceof SqlArray)) return;
    for (const item of value.items) {
      if (item === null) continue;
      this.#write(keyWriter.reset(), item);
      yield finishTerm(keyWriter);
    }
  }
}

const writeJson = keyColumnEncoder(oids.jsonb);

function scalarTerm(value: JsonValue): string {
  writeJson(keyWriter.reset(), new Jsonb(value));
  return finishTerm(keyWriter);
}

function termOfName(name: string): string {
  keyWriter.reset().u8(nameTerm).text(name);
  return finishTerm(keyWriter);
}

interface DocumentPart {
  /** Of an object; a number is a place in an array. */
  readonly key: string | number;
  readonly item: JsonValue;
  readonly path: number;
}

/**
 * All items of a document in their order, each before what is in it. A scalar by itself counts as an array of one.
 * `pathOf` tells the path of an item by its key and by the path of what it is in.
 */
function* partsOf(
  document: JsonValue,
  pathOf: (key: string | number, around: number) => number,
): Generator<DocumentPart> {
  const open: { readonly items: Iterator<[string | number, JsonValue]>; readonly path: number }[] =
    [{ items: [document].entries(), path: 0 }];
  for (let around = open.at(-1); around !== undefined; around = open.at(-1)) {
    const next = around.items.next();
    if (next.done === true) {
      open.pop();
      continue;
    }
    const [key, item] = next.value;
    const path = pathOf(key, around.path);
    yield { key, item, path };
    if (isJsonObject(item) || isJsonArray(item)) open.push({ items: item.entries(), path });
  }
}

/** jsonb_ops: each key is a term, and each value that is neither an object nor an array. */
const jsonTerms: TermClass = {
  operators: ["@>", "?", "?|", "?&", "@?", "@@"],
  termsOf(value) {
    return new Set(this.termsIn(value));
  },
  *termsIn(value) {
    if (!(value instanceof Jsonb)) return;
    for (const { key, item } of partsOf(value.value, () => 0)) {
      if (typeof key === "string") yield termOfName(key);
      if (isJsonObject(item) || isJsonArray(item)) continue;
      yield typeof key === "number" && typeof item === "string"
        ? termOfName(item)
        : scalarTerm(item);
    }
  },
  wantedBy(operator, value) {
    if (operator === "@>") return allOfFirst(this.termsIn(value));
    if (operator === "@?" || operator === "@@") {
      const standIns = new Map<string, string>();
      const wanted = wantedByPath(operator, value, (part) => {
        if (part.kind === "key") return termOfName(part.key);
        const term = scalarTerm(part.value);
        // A path does not tell whether a text stands in an array, where it has the term of a name.
        if (typeof part.value === "string") standIns.set(term, termOfName(part.value));
        return term;
      });
      return { ...wanted, standIns };
    }
    const names = value instanceof SqlArray ? value.items : [value];
    const terms = new Set<string>();
    for (const name of names) if (typeof name === "string") terms.add(termOfName(name));
    return { mode: operator === "?|" ? "any" : "all", terms };
  },
};

/** What a path looks for, as far as the class has terms for it. */
function wantedByPath(
  operator: "@?" | "@@",
  path: Datum,
  termOf: (part: Requirement) => string | undefined,
): WantedTerms {
  const { mode, items } = requirementsOf(compiledPath(String(path)), operator);
  const terms = items.map(termOf).filter((term) => term !== undefined);
  // One of several is no help when some of them have no term.
  if (mode === "any" && terms.length < items.length) return { mode: "all", terms: new Set() };
  return { mode, terms: new Set(terms) };
}

/** jsonb_path_ops: a term is the hash of a value and of the keys that lead to it. */
const jsonPathTerms: TermClass = {
  operators: ["@>", "@?", "@@"],
  termsOf(value) {
    return new Set(this.termsIn(value));
  },
  *termsIn(value) {
    if (!(value instanceof Jsonb)) return;
    for (const { item, path } of partsOf(value.value, pathHash)) {
      if (isJsonObject(item) || isJsonArray(item)) continue;
      writeJson(keyWriter.reset(), new Jsonb(item));
      const hash = hashOf(keyWriter, path);
      yield keyWriter.reset().id(hash).viewString();
    }
  },
  wantedBy(operator, value) {
    if (operator !== "@?" && operator !== "@@") return allOfFirst(this.termsIn(value));
    return wantedByPath(operator, value, (part) => {
      if (part.kind === "key" || part.keys === undefined) return undefined;
      const document = part.keys.reduceRight<JsonValue>(
        (item, key) => jsonObject([[key, item]]),
        part.value,
      );
      const [term] = this.termsOf(new Jsonb(document));
      return term;
    });
  },
};

/** Elements of an array have the path of the array. */
function pathHash(key: string | number, around: number): number {
  return typeof key === "string" ? hashOf(keyWriter.reset().text(key), around) : around;
}

function hashOf(writer: KeyWriter, seed: number): number {
  const bytes = writer.view();
  return xxh32(bytes, 0, bytes.length, seed);
}

/** tsvector_ops: each word is a term. */
const wordTerms: TermClass = {
  operators: ["@@"],
  termsOf(value) {
    return new Set(this.termsIn(value));
  },
  termsIn: (value) =>
    typeof value === "string" ? [...parseLexemes(value).keys()].map(termOfName) : [],
  wantedBy(_operator, value) {
    const query = typeof value === "string" ? parseQuery(value) : undefined;
    if (query === undefined) return noRow;
    const { mode, words } = neededWords(query);
    return { mode, terms: new Set(words.map(termOfName)) };
  },
};

/** By the type of the indexed values and the operator class; undefined: that of the type. */
export function termClass(typeOid: number, operatorClass: string | undefined): TermClass {
  if (operatorClass === trigramClassName) return trigramTerms;
  if (typeOid === oids.jsonb) return operatorClass === "jsonb_path_ops" ? jsonPathTerms : jsonTerms;
  if (typeOid === hstore.oid) return jsonTerms;
  if (typeOid === oids.tsvector) return wordTerms;
  const { elementOid = 0 } = findType(typeOid) ?? {};
  if (findType(elementOid)?.key === undefined) {
    throw new SqlError(
      "undefined_function",
      `could not identify a comparison function for type ${formatType(elementOid)}`,
    );
  }
  return new ArrayTerms(elementOid);
}
