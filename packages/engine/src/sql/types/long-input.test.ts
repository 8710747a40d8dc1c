import * as fc from "fast-check";
import { expect, test } from "vitest";
import { isSqlError } from "#base/errors.ts";
import { allSteps } from "#base/steps.ts";
import { oids } from "./builtin-types.ts";
import type { Datum } from "./datum.ts";
import { defaultFormatSettings, emptyCatalogLookup } from "./format-settings.ts";
import { inputJob } from "./input-job.ts";
import { longInputMin, parseBinaryInSteps, parseTextInSteps } from "./long-input.ts";
import { parseText } from "./text-format.ts";
import { readBinary, writeBinary } from "./type-parts.ts";
import { getType } from "./type.ts";

const context = {
  format: defaultFormatSettings,
  transactionTimestamp: 0n,
  catalog: emptyCatalogLookup,
};

/** The value, or what is wrong with the text. */
function outcome(read: () => Datum): unknown {
  try {
    return read();
  } catch (error) {
    if (isSqlError(error))
      return { code: error.code, fields: { ...error.fields, cause: undefined } };
    throw error;
  }
}

function inSteps(typeOid: number, text: string): Datum {
  const steps = parseTextInSteps(typeOid, text, context);
  for (let count = 0; ; count++) {
    const step = steps.next();
    if (step.done === true) {
      expect(count).toBeGreaterThan(0);
      return step.value;
    }
  }
}

const items = (item: (at: number) => string): string =>
  Array.from({ length: 14_000 }, (_, at) => item(at)).join(",");

test.each([
  ["numbers", oids.int4, `{${items((at) => ` ${at} `)}}`],
  ["quoted numbers", oids.int4, `{${items((at) => `"${at}"`)}}`],
  ["strings", oids.text, `{${items((at) => (at % 7 === 0 ? "NULL" : `"a ${at}, \\"b\\" {} é"`))}}`],
  ["a wrong number", oids.int4, `{${items((at) => (at === 11_000 ? "x" : String(at)))}}`],
])("a long array of %s is read as a short one", (_, elementOid, text) => {
  const { arrayOid } = getType(elementOid);
  expect(text.length).toBeGreaterThan(longInputMin);
  const short = outcome(() => parseText(arrayOid, -1, text, context));
  expect(outcome(() => inSteps(arrayOid, text))).toEqual(short);
});

test.each([
  [
    "a document",
    `{"b": [${items((at) => `{"at": ${at}, "a": [null, true, "\\u00e9"]}`)}], "a": {}}`,
  ],
  ["an object of many keys", `{${items((at) => `"k${at % 5_000}": ${at}`)}}`],
  ["an error at its end", `[${items((at) => `[${at}]`)}, nonsense]`],
  ["a text after its end", `[${items((at) => `[${at}]`)}] 1`],
])("%s of json is read as a short one", (_, text) => {
  for (const oid of [oids.jsonb, oids.json]) {
    const short = outcome(() => parseText(oid, -1, text, context));
    expect(outcome(() => inSteps(oid, text))).toEqual(short);
  }
});

const long = 300_000;

test.each([
  [
    "an array with one long item",
    getType(oids.text).arrayOid,
    `{a,"${'\\"é'.repeat(long)}"}`,
    "value",
  ],
  [
    "an array of two dimensions",
    getType(oids.int4).arrayOid,
    `{${"{1,2},".repeat(long / 5)}{3,4}}`,
    "value",
  ],
  ["a number behind blanks", oids.numeric, `${" ".repeat(long)}1.50`, "value"],
  ["a date of very many fields", oids.date, "1 ".repeat(long), "failed"],
  ["a time that the session knows", oids.timestamptz, `${" ".repeat(long)}now`, "declined"],
])("a thread is given %s", (_, oid, text, kind) => {
  const answers: unknown[] = [];
  const onThread = (): Datum => {
    const steps = parseTextInSteps(oid, text, context);
    for (let step = steps.next(); ; step = steps.next()) {
      if (step.done === true) return step.value;
      const errand = step.value;
      if (errand?.job !== inputJob) continue;
      errand.answer = structuredClone(errand.job.run(structuredClone(errand.request)));
      answers.push(errand.answer);
    }
  };
  expect(outcome(onThread)).toEqual(outcome(() => parseText(oid, -1, text, context)));
  expect(answers).toMatchObject([{ kind }]);
});

test.each([oids.date, oids.time, oids.timestamptz])(
  "no number of any length is a date of type %i",
  (oid) => {
    for (const before of ["", "J", "Jan 1 "]) {
      for (const length of [20, 100, 140, 400]) {
        expect(
          outcome(() => parseText(oid, -1, before + "1".repeat(length), context)),
        ).toMatchObject({
          code: expect.stringMatching(/^2200[78]$/),
        });
      }
    }
  },
);

test("any bytes come back from their escape format", async () => {
  const escaping = { ...context, format: { ...context.format, byteaOutput: "escape" } } as const;
  const format = getType(oids.bytea).text.formatter(escaping);
  expect(format(Uint8Array.of(0, 31, 32, 92, 126, 127, 255))).toBe(
    String.raw`\000\037 \\~\177\377`,
  );
  await fc.assert(
    fc.property(fc.uint8Array(), (bytes) => {
      expect(parseText(oids.bytea, -1, format(bytes), context)).toEqual(bytes);
    }),
  );
  for (const wrong of ["\\", "\\40", "\\400", "\\080", "a\\00"]) {
    expect(outcome(() => parseText(oids.bytea, -1, wrong, context))).toMatchObject({
      code: "22P02",
    });
  }
});

test.each([
  [
    "an array",
    getType(oids.int4).arrayOid,
    `{${items((at) => (at % 9 === 0 ? "NULL" : String(at)))}}`,
  ],
  ["jsonb", oids.jsonb, `[${items((at) => `{"at": ${at}}`)}]`],
  ["json", oids.json, `[${items((at) => `{"at": ${at}}`)}]`],
])("%s in binary format is read in steps, as a short one is", (_, oid, text) => {
  const type = getType(oid);
  const bytes = writeBinary(type, parseText(oid, -1, text, context), context);
  expect([...parseBinaryInSteps(oid, bytes, context)].length).toBeGreaterThan(4);
  for (const sent of [bytes, bytes.subarray(0, -1), Buffer.concat([bytes, Buffer.from("x")])]) {
    const read = outcome(() => allSteps(parseBinaryInSteps(oid, sent, context)));
    expect(read).toEqual(outcome(() => readBinary(type, sent, context)));
  }
  expect(allSteps(parseBinaryInSteps(oid, bytes, context))).toEqual(
    parseText(oid, -1, text, context),
  );
});
