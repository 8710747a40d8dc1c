import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { jsonb } from "./builtin/jsonb.ts";
import { Jsonb, type JsonValue } from "./datum.ts";
import { jsonTags, storeJson } from "./json-bytes.ts";
import { formatJson, isLarge, jsonObject, parseJson } from "./json-text.ts";
import { documentTextSteps } from "./large-text.ts";
import {
  canonicalForm,
  containsDocument,
  documentAtPath,
  isLargeDocument,
  itemOfDocument,
  lengthOfDocument,
  memberOfDocument,
  StoredJsonb,
  typeOfDocument,
} from "./stored-jsonb.ts";

/** Few, so that paths and contained documents often find something. */
const keys = fc.constantFrom(
  "",
  "a",
  "b",
  "0",
  "ab",
  "é",
  "Ã©",
  "😀",
  "k".repeat(127),
  "k".repeat(128),
);

const scalars = fc
  .constantFrom("null", "true", "false", "1", "1.0", "-2.5", "1e40", '""', '"a"', '"é\\n"')
  .map(parseJson);

const { document: documents } = fc.letrec<{ document: JsonValue }>((tie) => ({
  document: fc.oneof(
    { maxDepth: 3, depthSize: "large" },
    scalars,
    fc.array(tie("document"), { maxLength: 3 }),
    {
      weight: 4,
      arbitrary: fc.array(fc.tuple(keys, tie("document")), { maxLength: 5 }).map(jsonObject),
    },
  ),
}));

function ofBytes(bytes: Uint8Array): StoredJsonb {
  return StoredJsonb.read(new ByteReader(bytes), bytes.length);
}

function stored(value: JsonValue): StoredJsonb {
  const writer = new ByteWriter();
  storeJson(writer, value);
  return ofBytes(writer.view());
}

const textOf = (document: Jsonb | undefined) => document && formatJson(document.value);

test("a stored document has the members of a decoded one, however often it is asked", async () => {
  await fc.assert(
    fc.property(
      documents,
      fc.array(fc.array(keys, { maxLength: 3 }), { maxLength: 12 }),
      (value, paths) => {
        const [document, twin] = [stored(value), new Jsonb(value)];
        for (const path of paths) {
          const [key = "a"] = path;
          expect(textOf(memberOfDocument(document, key))).toBe(textOf(memberOfDocument(twin, key)));
          expect(textOf(documentAtPath(document, path))).toBe(textOf(documentAtPath(twin, path)));
        }
        expect(textOf(document)).toBe(textOf(twin));
      },
    ),
    { numRuns: 500 },
  );
});

test("a long array has the items of a decoded one, and is not decoded for them", async () => {
  const steps = fc.constantFrom("0", "1", " +2", "-1", "-0", "-4", "5", "a", "1.0");
  await fc.assert(
    fc.property(
      fc.array(documents, { maxLength: 4 }),
      fc.array(
        fc.tuple(fc.integer({ min: -6, max: 6 }), fc.array(steps, { minLength: 1, maxLength: 3 })),
        {
          maxLength: 12,
        },
      ),
      (items, asks) => {
        const long = [...items, "x".repeat(3_000)];
        const value = [long, jsonObject([["a", long]]), ...items];
        const [document, twin] = [stored(value), new Jsonb(value)];
        for (const [at, [index, path]] of asks.entries()) {
          expect(document.isIndexable || at >= 4).toBe(true);
          expect(textOf(itemOfDocument(document, index))).toBe(textOf(itemOfDocument(twin, index)));
          expect(textOf(documentAtPath(document, path))).toBe(textOf(documentAtPath(twin, path)));
        }
      },
    ),
    { numRuns: 200 },
  );
});

test("it has the type and the length of a decoded one", async () => {
  const wide = fc.nat(20_000).map((length) => Array.from({ length }, () => null));
  await fc.assert(
    fc.property(fc.oneof(documents, wide), (value) => {
      for (const ask of [typeOfDocument, lengthOfDocument]) {
        expect(ask(stored(value))).toBe(ask(new Jsonb(value)));
      }
    }),
  );
});

test("it contains what a decoded one does", async () => {
  await fc.assert(
    fc.property(documents, documents, keys, (value, other, key) => {
      const member = memberOfDocument(new Jsonb(value), key)?.value;
      const itself = member === undefined ? value : jsonObject([[key, member]]);
      expect(containsDocument(stored(value), itself)).toBe(true);
      for (const wanted of [other, jsonObject([[key, other]])]) {
        expect(containsDocument(stored(value), wanted)).toBe(
          containsDocument(new Jsonb(value), wanted),
        );
      }
    }),
    { numRuns: 1_000 },
  );
});

test("it has the text of a decoded one", async () => {
  const odd = [
    "",
    'a"\\/',
    "\u0001\b\t\u001f\u007f",
    "\ufeffé\u2028😀",
    "\u0001".repeat(6_000),
    "x".repeat(20_000),
  ];
  await fc.assert(
    fc.property(documents, fc.constantFrom(...odd), (value, text) => {
      for (const each of [value, text, jsonObject([[text, [value, text]]])]) {
        expect(stored(each).format()).toBe(formatJson(each));
      }
    }),
    { numRuns: 300 },
  );
});

test("it is as large as a decoded one", async () => {
  await fc.assert(
    fc.property(documents, fc.nat(12), (value, partsMax) => {
      expect(isLargeDocument(stored(value), partsMax)).toBe(isLarge(value, partsMax));
    }),
  );
});

test("it does not change with the bytes that it was read from, or when others are read", () => {
  const writer = new ByteWriter();
  storeJson(writer, parseJson('{"a": {"b": "one"}}'));
  const document = ofBytes(writer.view());
  writer.view().fill(0);
  const member = memberOfDocument(document, "a");
  expect(textOf(stored(parseJson('{"a": {"b": "two"}}')))).toBe('{"a": {"b": "two"}}');
  expect([textOf(member), textOf(document)]).toEqual(['{"b": "one"}', '{"a": {"b": "one"}}']);
});

test("members that format 1 has out of order are found, and come in their order", () => {
  const writer = new ByteWriter().u8(jsonTags.object).varint(3);
  for (const key of ["bb", "c", "a"]) writer.string(key).u8(jsonTags.string).string(key);
  expect(textOf(memberOfDocument(ofBytes(writer.view()), "a"))).toBe('"a"');
  expect(textOf(ofBytes(writer.view()))).toBe('{"a": "a", "c": "c", "bb": "bb"}');
  expect(ofBytes(writer.view()).format()).toBe('{"a": "a", "c": "c", "bb": "bb"}');
  const decoded = new Jsonb(parseJson('{"a": "a", "c": "c", "bb": "bb"}'));
  expect(canonicalForm(ofBytes(writer.view()))).toBe(canonicalForm(decoded));
  expect(() => memberOfDocument(ofBytes(writer.view().subarray(0, 12)), "a")).toThrow(
    MalformedBytes,
  );
});

test("a large one is decoded in steps when its text is asked for", () => {
  const rows = Array.from({ length: 5_000 }, (_, at) => ({ at, tags: ["a", null] }));
  const value = parseJson(JSON.stringify({ rows }));
  const stepsOf = (document: Jsonb) => {
    const steps = documentTextSteps(document);
    for (let count = 0; ; count++) {
      const step = steps.next();
      if (step.done === true) return { count, text: step.value };
    }
  };
  const [ofStored, ofDecoded] = [stepsOf(stored(value)), stepsOf(new Jsonb(value))];
  expect(ofStored.text).toBe(formatJson(value));
  expect(ofStored.count).toBeGreaterThan(ofDecoded.count + 10);
});

const { compare } = jsonb.order ?? { compare: () => NaN };

test("documents have the same canonical form just if they are equal, stored or not", async () => {
  const numbers = fc.constantFrom(
    "0",
    "0.00",
    "10",
    "10.0",
    "1e1",
    "-0.50",
    "-0.5",
    "1e30",
    `1${"0".repeat(30)}.00`,
    "0.10000000000000000000",
    "0.1",
    "12345678901",
    `"${"s".repeat(200)}"`,
    `[${"1.50,".repeat(200)}1]`,
    `[${"1.5,".repeat(200)}1.0]`,
  );
  const alike = fc.array(numbers, { maxLength: 2 }).map((items) => parseJson(`[${items.join()}]`));
  const pairs = fc.oneof(fc.tuple(documents, documents), fc.tuple(alike, alike));
  await fc.assert(
    fc.property(pairs, ([one, other]) => {
      expect(canonicalForm(stored(one))).toBe(canonicalForm(new Jsonb(one)));
      const hashed = stored(one);
      canonicalForm(hashed);
      expect(hashed.partCount).toBe(stored(one).partCount);
      const isEqual = compare(new Jsonb(one), new Jsonb(other)) === 0;
      expect(canonicalForm(stored(one)) === canonicalForm(stored(other))).toBe(isEqual);
    }),
    { numRuns: 2_000 },
  );
});

test("a stored document with an unknown tag has no canonical form", () => {
  const bytes = Uint8Array.of(jsonTags.array, 1, jsonTags.object + 1);
  expect(() => canonicalForm(ofBytes(bytes))).toThrow(MalformedBytes);
});

test("a long one is ordered, hashed and written as a decoded one, and is not decoded for it", async () => {
  const filler = Array.from({ length: 3_000 }, () => "x".repeat(90));
  await fc.assert(
    fc.property(documents, documents, fc.boolean(), (one, other, isLong) => {
      const [left, right] = [[one, filler], isLong ? [other, filler] : other];
      const document = stored(left);
      const order = Math.sign(compare(new Jsonb(left), new Jsonb(right)));
      expect(Math.sign(compare(document, stored(right)))).toBe(order);
      expect(Math.sign(compare(new Jsonb(right), document)) + order).toBe(0);
      expect(canonicalForm(document) === canonicalForm(new Jsonb(left))).toBe(true);
      expect(document.format() === formatJson(left)).toBe(true);
      expect(document.isLongToDecode).toBe(true);
    }),
    { numRuns: 40 },
  );
});
