import { SqlError } from "#base/errors.ts";
import { arrayOf } from "./array-text.ts";
import { hstore, hstoreOf, hstoreOfArray, pairOf, pairsOf } from "./builtin/hstore.ts";
import { oids } from "./builtin-types.ts";
import { Jsonb, SqlArray, type Row, type SqlRecord } from "./datum.ts";
import {
  bool,
  json,
  jsonb,
  nullableScalar,
  record,
  scalar,
  setReturning,
  text,
  textArray,
} from "./define.ts";
import type { Extension } from "./extensions.ts";
import type { EvalContext, ScalarFunction } from "./function.ts";
import type { Pair } from "./hstore-text.ts";
import { isTextOf, lookupSteps } from "./item-set.ts";
import { hasAllKeys, hasAnyKey } from "./json-keys.ts";
import { formatJson, parseJson, quoteJsonString } from "./json-text.ts";
import { spendPatience, spendPatienceOnMembers } from "./patience.ts";
import { completeRecord } from "./record-fields.ts";
import { isSearchable } from "./stored-jsonb.ts";
import { formatText } from "./text-format.ts";

/** For a call that goes through all of them. */
function allPairsOf(store: Jsonb): readonly Pair[] {
  const pairs = pairsOf(store);
  spendPatienceOnMembers(pairs.size);
  return [...pairs];
}

function* lazyRows(values: Iterable<string | null>): Iterable<Row> {
  for (const value of values) yield [value];
}

function keeping(store: Jsonb, keeps: (pair: Pair) => boolean): Jsonb {
  return hstoreOf(allPairsOf(store).filter(keeps));
}

function byKeys(isKept: boolean): (store: Jsonb, keys: SqlArray) => Jsonb {
  return (store, keys) => {
    const isListed = isTextOf(keys);
    return keeping(store, ([key]) => isListed(key) === isKept);
  };
}

function contains(outer: Jsonb, inner: Jsonb): boolean {
  if (!isSearchable(outer) && pairsOf(inner).size > pairsOf(outer).size) return false;
  return allPairsOf(inner).every(([key, value]) => find(outer, key) === value);
}

/** Undefined: it has no such key. A stored one is searched in its bytes. */
function find(store: Jsonb, key: string): string | null | undefined {
  if (!isSearchable(store)) return pairsOf(store).get(key);
  return store.search(key)?.value as string | null | undefined;
}

function valueOf(store: Jsonb, key: string): string | null {
  return find(store, key) ?? null;
}

function valuesOf(store: Jsonb, { items, dimensions }: SqlArray): SqlArray {
  spendPatience(items.length * lookupSteps);
  const values = items.map((key) => (typeof key === "string" ? valueOf(store, key) : null));
  return new SqlArray(oids.text, values, dimensions);
}

function matrixOf(store: Jsonb): SqlArray {
  const pairs = allPairsOf(store);
  const lengths = pairs.length === 0 ? [] : [pairs.length, 2];
  const dimensions = lengths.map((length) => ({ length, lowerBound: 1 }));
  return new SqlArray(oids.text, pairs.flat(), dimensions);
}

function ofArrays(keys: SqlArray | null, values: SqlArray | null): Jsonb | null {
  if (keys === null) return null;
  const [ofKeys, ...moreOfKeys] = keys.dimensions;
  const [ofValues, ...moreOfValues] = (values ?? keys).dimensions;
  if (moreOfKeys.length + moreOfValues.length > 0) {
    throw new SqlError("array_subscript_error", "wrong number of array subscripts");
  }
  if (ofKeys?.length !== ofValues?.length || ofKeys?.lowerBound !== ofValues?.lowerBound) {
    throw new SqlError("array_subscript_error", "arrays must have same bounds");
  }
  spendPatienceOnMembers(2 * keys.items.length);
  return hstoreOf(keys.items.map((key, at) => pairOf(key, values?.items[at])));
}

function ofRow(row: SqlRecord, context: EvalContext): Jsonb {
  const { fields, fieldNames, fieldTypeOids } = completeRecord(row, context);
  return hstoreOf(
    fields.map((field, at) => [
      fieldNames?.[at] ?? `f${at + 1}`,
      field === null ? null : formatText(fieldTypeOids[at] ?? 0, field, context),
    ]),
  );
}

const jsonNumber = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;

/** JSON in which what looks like a number or a boolean is one. */
function looseJson(store: Jsonb): string {
  const guess = (value: string | null): string => {
    if (value === "t" || value === "f") return String(value === "t");
    return value !== null && jsonNumber.test(value) ? value : formatJson(value);
  };
  const members = [...pairsOf(store)].map(
    ([key, value]) => `${quoteJsonString(key)}: ${guess(value)}`,
  );
  return `{${members.join(", ")}}`;
}

/** The functions behind each operator. */
const bySymbol: Readonly<Record<string, readonly ScalarFunction[]>> = {
  "->": [
    scalar("fetchval", [hstore, text], text, valueOf),
    scalar("slice_array", [hstore, textArray], textArray, valuesOf),
  ],
  "||": [
    scalar("hs_concat", [hstore, hstore], hstore, (left, right) =>
      hstoreOf([...allPairsOf(right), ...allPairsOf(left)]),
    ),
  ],
  "?": [scalar("exist", [hstore, text], bool, (store, key) => find(store, key) !== undefined)],
  "?|": [
    scalar("exists_any", [hstore, textArray], bool, (store, keys) => hasAnyKey(store.value, keys)),
  ],
  "?&": [
    scalar("exists_all", [hstore, textArray], bool, (store, keys) => hasAllKeys(store.value, keys)),
  ],
  "@>": [scalar("hs_contains", [hstore, hstore], bool, contains)],
  "<@": [scalar("hs_contained", [hstore, hstore], bool, (inner, outer) => contains(outer, inner))],
  "-": [
    scalar("delete", [hstore, text], hstore, (store, gone) =>
      keeping(store, ([key]) => key !== gone),
    ),
    scalar("delete", [hstore, textArray], hstore, byKeys(false)),
    scalar("delete", [hstore, hstore], hstore, (store, gone) =>
      keeping(store, ([key, value]) => pairsOf(gone).get(key) !== value),
    ),
  ],
  "%%": [
    scalar("hstore_to_array", [hstore], textArray, (store) =>
      arrayOf(oids.text, matrixOf(store).items),
    ),
  ],
  "%#": [scalar("hstore_to_matrix", [hstore], textArray, matrixOf)],
};

export const hstoreExtension: Extension = {
  name: "hstore",
  version: "1.8",
  comment: "data type for storing sets of (key, value) pairs",
  operators: Object.entries(bySymbol).flatMap(([name, all]) => all.map((fn) => ({ ...fn, name }))),
  functions: [
    ...Object.values(bySymbol).flat(),
    nullableScalar("hstore", [text, text], hstore, (key, value) =>
      key === null ? null : hstoreOf([[key, value]]),
    ),
    nullableScalar("hstore", [textArray, textArray], hstore, ofArrays),
    scalar("hstore", [textArray], hstore, hstoreOfArray),
    scalar("hstore", [record], hstore, ofRow, { volatility: "stable" }),
    scalar("defined", [hstore, text], bool, (store, key) => valueOf(store, key) !== null),
    scalar("slice", [hstore, textArray], hstore, byKeys(true)),
    scalar("akeys", [hstore], textArray, (store) => arrayOf(oids.text, [...pairsOf(store).keys()])),
    scalar("avals", [hstore], textArray, (store) =>
      arrayOf(oids.text, [...pairsOf(store).values()]),
    ),
    scalar("hstore_to_json", [hstore], json, ({ value }) => formatJson(value)),
    scalar("hstore_to_jsonb", [hstore], jsonb, (store) => store),
    scalar("hstore_to_json_loose", [hstore], json, looseJson),
    scalar(
      "hstore_to_jsonb_loose",
      [hstore],
      jsonb,
      (store) => new Jsonb(parseJson(looseJson(store))),
    ),
    setReturning("skeys", [hstore], text, (store) => lazyRows(pairsOf(store).keys())),
    setReturning("svals", [hstore], text, (store) => lazyRows(pairsOf(store).values())),
    setReturning("each", [hstore], record, pairsOf, {
      columns: ["key", "value"].map((name) => ({ name, typeOid: oids.text })),
    }),
  ],
};
