import { SqlArray } from "#sql/types/datum.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { bool, float8, scalar } from "#sql/types/define.ts";
import type { ArgType } from "#sql/types/define.ts";
import { formatFloat8, invalidSyntax, parseFloat8 } from "#sql/types/scalar-text.ts";
import { defineType } from "#sql/types/sql-type.ts";

/* A place on a plane. A datum is its text: (1.5,-2). */

const point: ArgType<string> = { oid: oids.point };

type Place = readonly [x: number, y: number];

const coordinate = String.raw`\s*([+-]?(?:(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?|inf(?:inity)?|nan))\s*`;
const forms = [
  new RegExp(String.raw`^\s*\(${coordinate},${coordinate}\)\s*$`, "i"),
  new RegExp(`^${coordinate},${coordinate}$`, "i"),
];

function parsePoint(text: string): string {
  const found = forms.map((form) => form.exec(text)).find((one) => one !== null);
  if (found === undefined) throw invalidSyntax("point", text);
  return datumOf(parseFloat8(found[1] ?? ""), parseFloat8(found[2] ?? ""));
}

function datumOf(x: number, y: number): string {
  return `(${formatFloat8(x)},${formatFloat8(y)})`;
}

function placeOf(datum: string): Place {
  const [x = "", y = ""] = datum.slice(1, -1).split(",");
  return [parseFloat8(x), parseFloat8(y)];
}

/** Coordinates that differ by less are the same to PostgreSQL's geometric operators. */
const tolerance = 1e-6;

function isSame(left: number, right: number): boolean {
  return Object.is(left, right) || Math.abs(left - right) <= tolerance;
}

/** As PostgreSQL computes it, to the last digit. */
function distance([x1, y1]: Place, [x2, y2]: Place): number {
  const [dx, dy] = [Math.abs(x1 - x2), Math.abs(y1 - y2)];
  if (dx === Infinity || dy === Infinity) return Infinity;
  const long = Math.max(dx, dy);
  if (long === 0) return 0;
  const ratio = Math.min(dx, dy) / long;
  return long * Math.sqrt(1 + ratio * ratio);
}

export const pointType = defineType<string>({
  sinceClusterVersion: 3,
  oid: oids.point,
  arrayOid: 1017,
  name: "point",
  length: 16,
  byValue: false,
  category: "G",
  elementOid: oids.float8,
  alignment: "d",
  storage: "p",
  text: { parse: parsePoint, formatter: () => String, dependsOn: "nothing" },
  binary: {
    read: (reader) => datumOf(reader.float64(), reader.float64()),
    write: (datum) => {
      const bytes = Buffer.allocUnsafe(16);
      const [x, y] = placeOf(datum);
      bytes.writeDoubleBE(y, bytes.writeDoubleBE(x));
      return bytes;
    },
  },
  order: undefined,
  hash: undefined,
  key: undefined,
  value: {
    write: (writer, datum) => {
      const [x, y] = placeOf(datum);
      writer.f64(x).f64(y);
    },
    read: (reader) => datumOf(reader.f64(), reader.f64()),
  },
  column: "nested",
  parts: (datum) => new SqlArray(oids.float8, placeOf(datum), [{ length: 2, lowerBound: 0 }]),
  operators: [
    scalar("~=", [point, point], bool, (left, right) => {
      const [a, b] = [placeOf(left), placeOf(right)];
      return isSame(a[0], b[0]) && isSame(a[1], b[1]);
    }),
    scalar("<->", [point, point], float8, (left, right) => distance(placeOf(left), placeOf(right))),
  ],
  functions: [scalar("point", [float8, float8], point, datumOf)],
});
