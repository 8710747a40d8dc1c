import type { Splice } from "#kv/api.ts";
import { datumBytes } from "#sql/execute/memory-account.ts";
import { exactPowersOfTen } from "#sql/types/numeric.ts";
import { datumAt, exactMax } from "./column.ts";
import type {
  BuiltColumn,
  CodedColumn,
  ColumnBuilder,
  DecimalColumn,
  NumberColumn,
  StoredValues,
} from "./column.ts";

/** A new text is looked for in a dictionary of up to so many. */
const searchedTextsMax = 256;

type Layout = Pick<Splice, "pieces" | "rowCount">;
type Numbers = Uint8Array | Uint16Array | Uint32Array | Int32Array | Float64Array;

/** Two columns of one type mostly have one form, and are then copied piece by piece. */
export function spliceColumns(
  splice: Splice<BuiltColumn>,
  newBuilder: () => ColumnBuilder,
): BuiltColumn {
  const { old, fresh } = splice;
  if (old.kind === "numbers" && fresh.kind === "numbers") return ofNumbers(old, fresh, splice);
  if (old.kind === "coded" && fresh.kind === "coded") return ofCodes(old, fresh, splice);
  if (old.kind === "stored" && fresh.kind === "stored") return ofStored(old, fresh, splice);
  const isDecimal = old.kind === "decimals" && fresh.kind === "decimals";
  const decimals = isDecimal ? ofDecimals(old, fresh, splice) : undefined;
  if (decimals !== undefined) return decimals;
  const builder = newBuilder();
  for (const { source, from, to } of splice.pieces) {
    for (let row = from; row < to; row++) builder.datum(datumAt(splice[source], row));
  }
  return builder.finish();
}

function ofNumbers(
  old: NumberColumn,
  fresh: NumberColumn,
  layout: Layout,
): NumberColumn & BuiltColumn {
  const isSmall = old.values instanceof Int32Array && fresh.values instanceof Int32Array;
  const values = isSmall ? new Int32Array(layout.rowCount) : new Float64Array(layout.rowCount);
  copyPieces(old.values, fresh.values, layout, values);
  const nulls = nullsOf(old, fresh, layout);
  const bytes = 200 + values.byteLength + (nulls?.byteLength ?? 0);
  return { kind: "numbers", form: old.form, values, nulls, bytes };
}

/** Undefined if the fresh values do not fit the scale of the old ones. */
function ofDecimals(
  old: DecimalColumn,
  fresh: DecimalColumn,
  layout: Layout,
): BuiltColumn | undefined {
  const { scale } = old;
  const { values: before, nulls } = fresh.coefficients;
  const power = exactPowersOfTen[Math.abs(scale - fresh.scale)] ?? NaN;
  const values =
    scale === fresh.scale
      ? before
      : Float64Array.from(before, (value) => (scale > fresh.scale ? value * power : value / power));
  if (!values.every((value) => Number.isInteger(value) && Math.abs(value) <= exactMax)) {
    return undefined;
  }
  const coefficients = ofNumbers(old.coefficients, { ...fresh.coefficients, values }, layout);
  const freshScales = shownScalesOf(fresh);
  const isPlain =
    old.shownScales === undefined &&
    freshScales.every((shown, row) => shown === scale || nulls?.[row] === 1);
  const shownScales = isPlain ? undefined : new Uint8Array(layout.rowCount);
  if (shownScales !== undefined) copyPieces(shownScalesOf(old), freshScales, layout, shownScales);
  const bytes = coefficients.bytes + (shownScales?.length ?? 0);
  return { kind: "decimals", coefficients, scale, shownScales, bytes };
}

function shownScalesOf({ coefficients, scale, shownScales }: DecimalColumn): Uint8Array {
  return shownScales ?? new Uint8Array(coefficients.values.length).fill(scale);
}

function ofCodes(old: CodedColumn & BuiltColumn, fresh: CodedColumn, layout: Layout): BuiltColumn {
  const dictionary = [...old.dictionary];
  let bytes = old.bytes - old.codes.byteLength;
  const moved = fresh.dictionary.map((value) => {
    const code = dictionary.length <= searchedTextsMax ? dictionary.indexOf(value) : -1;
    if (code >= 0) return code;
    bytes += datumBytes(value);
    return dictionary.push(value) - 1;
  });
  const Codes = dictionary.length <= 2 ** 16 ? Uint16Array : Uint32Array;
  const freshCodes = new Codes(fresh.codes.length).map(
    (_, row) => moved[fresh.codes[row] ?? 0] ?? 0,
  );
  const codes = new Codes(layout.rowCount);
  copyPieces(old.codes, freshCodes, layout, codes);
  return { kind: "coded", dictionary, codes, bytes: bytes + codes.byteLength };
}

function ofStored(old: StoredValues, fresh: StoredValues, layout: Layout): BuiltColumn {
  const ends = new Uint32Array(layout.rowCount);
  const payloads = Buffer.allocUnsafeSlow(old.payloads.length + fresh.payloads.length);
  let row = 0;
  let length = 0;
  for (const { source, from, to } of layout.pieces) {
    const before = source === "old" ? old : fresh;
    const [start = 0, end = 0] = [before.ends[from - 1], before.ends[to - 1]];
    payloads.set(before.payloads.subarray(start, end), length);
    for (let at = from; at < to; at++) ends[row++] = (before.ends[at] ?? 0) - start + length;
    length += end - start;
  }
  return {
    kind: "stored",
    payloads: payloads.subarray(0, length),
    ends,
    nulls: nullsOf(old, fresh, layout),
    read: old.read,
    orderedBytes: old.orderedBytes,
    bytes: 300 + payloads.length + 5 * row,
  };
}

function nullsOf(
  { nulls: old }: Pick<NumberColumn, "nulls">,
  { nulls: fresh }: Pick<NumberColumn, "nulls">,
  layout: Layout,
): Uint8Array | undefined {
  if (old === undefined && fresh === undefined) return undefined;
  const nulls = new Uint8Array(layout.rowCount);
  copyPieces(old, fresh, layout, nulls);
  return nulls;
}

/** A source that is missing has only zeros. */
function copyPieces(
  old: Numbers | undefined,
  fresh: Numbers | undefined,
  { pieces }: Layout,
  into: Numbers,
): void {
  let row = 0;
  for (const { source, from, to } of pieces) {
    const numbers = source === "old" ? old : fresh;
    if (to - from === 1) into[row] = numbers?.[from] ?? 0;
    else if (numbers !== undefined) into.set(numbers.subarray(from, to), row);
    row += to - from;
  }
}
