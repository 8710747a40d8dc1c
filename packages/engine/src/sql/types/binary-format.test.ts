import { expect, test } from "vitest";
import { parseBinary } from "./binary-format.ts";
import { oids } from "./builtin-types.ts";
import { defaultFormatSettings, emptyCatalogLookup } from "./format-settings.ts";
import { formatText, parseText } from "./text-format.ts";
import { writeBinary } from "./type-parts.ts";
import { getType } from "./type.ts";

const context = {
  format: defaultFormatSettings,
  transactionTimestamp: 0n,
  catalog: emptyCatalogLookup,
};

test.each([
  [-2_451_545, "4714-11-24 BC"],
  [2_145_031_948, "5874897-12-31"],
  [2 ** 31 - 1, "infinity"],
  [-(2 ** 31), "-infinity"],
  [-2_451_546, undefined],
  [2_145_031_949, undefined],
])("day %i is a date that PostgreSQL has, or out of range", (day, text) => {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(day);
  const read = () => formatText(oids.date, parseBinary(oids.date, -1, bytes, context), context);
  if (text === undefined) expect(read).toThrow("date out of range");
  else expect(read()).toBe(text);
});

const [inet, cidr] = [869, 650];

// The messages are those of PostgreSQL 15.
test.each([
  [inet, "000800040a010203", 'invalid address family in external "inet" value'],
  [inet, "022100040a010203", 'invalid bits in external "inet" value'],
  [inet, "020800030a0102", 'invalid length in external "inet" value'],
  [inet, "030800040a010203", 'invalid length in external "inet" value'],
  [cidr, "020801040a000001", 'invalid external "cidr" value'],
  [oids.numeric, "00010000000040000001", 'invalid scale in external "numeric" value'],
])("type %i refuses %s, whose text it could not read", (typeOid, hex, message) => {
  expect(() => parseBinary(typeOid, -1, Buffer.from(hex, "hex"), context)).toThrow(
    expect.objectContaining({ code: "22P03", message }),
  );
});

test.each([
  [inet, "10.1.2.3/8"],
  [inet, "::1"],
  [cidr, "2001:db8::/32"],
  [oids.numeric, `${"9".repeat(131_072)}.${"1".repeat(16_383)}`],
])("a value of type %i comes back from its binary form", (typeOid, text) => {
  const bytes = writeBinary(getType(typeOid), parseText(typeOid, -1, text, context), context);
  expect(formatText(typeOid, parseBinary(typeOid, -1, bytes, context), context)).toBe(text);
});

test("a name has no more than 63 bytes, however it is sent", () => {
  expect(parseBinary(oids.name, -1, Buffer.from("é".repeat(40)), context)).toBe("é".repeat(31));
});
