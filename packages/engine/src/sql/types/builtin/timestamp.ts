import { oids } from "#sql/types/builtin-types.ts";
import { formatTimestamp } from "#sql/types/datetime-format.ts";
import { parseTimestamp } from "#sql/types/datetime-parse.ts";
import { isoTimestampFormatter, isoTimestampPrinter } from "#sql/types/iso-timestamps.ts";
import { defineType } from "#sql/types/sql-type.ts";
import { bigintHash, bigintKey, bigintOrder, int64Codec } from "./bigint-forms.ts";
import { precisionModifier, readsClock, timestampBinary } from "./timestamp-forms.ts";

export const timestamp = defineType<bigint>({
  oid: oids.timestamp,
  arrayOid: oids.timestampArray,
  name: "timestamp",
  displayName: "timestamp without time zone",
  length: 8,
  byValue: true,
  category: "D",
  alignment: "d",
  storage: "p",
  text: {
    parse: parseTimestamp,
    formatter: ({ format: { dateStyle } }) =>
      dateStyle.format === "ISO"
        ? isoTimestampFormatter(undefined)
        : (datum) => formatTimestamp(datum, dateStyle, undefined),
    dependsOn: "settings",
    isTimeDependent: readsClock,
    stored: {
      printer: ({ format: { dateStyle } }) =>
        dateStyle.format === "ISO" ? isoTimestampPrinter(undefined) : undefined,
    },
  },
  binary: timestampBinary,
  order: bigintOrder,
  hash: bigintHash,
  key: bigintKey,
  value: int64Codec,
  column: "int64",
  modifier: precisionModifier("timestamp", "without time zone"),
  json: {
    isNumber: false,
    toJson: isoTimestampFormatter(undefined, "json"),
  },
});
