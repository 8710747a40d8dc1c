import { oids } from "#sql/types/builtin-types.ts";
import { formatTimestamp } from "#sql/types/datetime-format.ts";
import { parseTimestamptz } from "#sql/types/datetime-parse.ts";
import { isoTimestampFormatter, isoTimestampPrinter } from "#sql/types/iso-timestamps.ts";
import { PatternMemo } from "#sql/types/pattern-memo.ts";
import { defineType } from "#sql/types/sql-type.ts";
import { getTimeZone } from "#sql/types/time-zone.ts";
import { bigintHash, bigintKey, bigintOrder, int64Codec } from "./bigint-forms.ts";
import { precisionModifier, readsClock, timestampBinary } from "./timestamp-forms.ts";

const jsonFormatters = new PatternMemo((zone) => isoTimestampFormatter(getTimeZone(zone), "json"));

export const timestamptz = defineType<bigint>({
  oid: oids.timestamptz,
  arrayOid: oids.timestamptzArray,
  name: "timestamptz",
  displayName: "timestamp with time zone",
  length: 8,
  byValue: true,
  category: "D",
  preferred: true,
  alignment: "d",
  storage: "p",
  text: {
    parse: parseTimestamptz,
    formatter: ({ format: { dateStyle, timeZone } }) => {
      const zone = getTimeZone(timeZone);
      return dateStyle.format === "ISO"
        ? isoTimestampFormatter(zone)
        : (datum) => formatTimestamp(datum, dateStyle, zone);
    },
    dependsOn: "settings",
    isTimeDependent: readsClock,
    stored: {
      printer: ({ format: { dateStyle, timeZone } }) =>
        dateStyle.format === "ISO" ? isoTimestampPrinter(getTimeZone(timeZone)) : undefined,
    },
  },
  binary: timestampBinary,
  order: bigintOrder,
  hash: bigintHash,
  key: bigintKey,
  value: int64Codec,
  column: "int64",
  modifier: precisionModifier("timestamp", "with time zone"),
  json: {
    isNumber: false,
    toJson: (datum, { format }) => jsonFormatters.get(format.timeZone)(datum),
  },
});
