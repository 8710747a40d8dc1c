import { indexBehind } from "#catalog/covered-columns.ts";
import type { IndexDescriptor } from "#catalog/descriptor.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { indexOperandText } from "#sql/bind/index-text.ts";
import { searchedWidth, type KeyBound, type ScanPlan } from "#sql/bind/query-plan.ts";
import type { ExplainDetail } from "./explain-node.ts";

type Show = (expression: Expression) => string;

/** The lines below a scan in EXPLAIN. `index` is undefined for a sequential one. */
export function scanDetails(
  plan: ScanPlan,
  index: IndexDescriptor | undefined,
  show: Show,
): readonly ExplainDetail[] {
  const { filter, mergedFrom, skipping } = plan;
  const firstColumns = (width: number): string =>
    Array.from({ length: width }, (_, at) => index && keyColumnText(plan, index, at)).join(", ");
  const details = {
    "Index Cond": index && indexCondition(plan, index, show),
    Filter: filter && show(filter),
    Buckets: index?.hashBuckets && bucketsRead(plan, index.columnIds, index.hashBuckets),
    "Merged Over": mergedFrom && firstColumns(mergedFrom),
    "Skipping By": skipping && firstColumns(skipping.width),
    "Group Cond":
      index &&
      skipping?.within &&
      indexCondition(
        { ...plan, constraint: skipping.within },
        indexBehind(index, skipping.width),
        show,
      ),
    "Rows per Group": skipping?.count && show(skipping.count),
  };
  return Object.entries(details).flatMap(([name, value]) =>
    typeof value === "string" ? { name, value } : [],
  );
}

/** Behind the columns of an index come those of the primary key. */
function keyColumnText({ table }: ScanPlan, index: IndexDescriptor, position: number): string {
  const { length: width } = index.columnIds;
  return position < width
    ? indexOperandText(table, index, position)
    : indexOperandText(table, table.primaryIndex, position - width);
}

function indexCondition(plan: ScanPlan, index: IndexDescriptor, show: Show): string | undefined {
  const { constraint } = plan;
  if (constraint === undefined) return undefined;
  if (constraint.alternatives !== undefined) {
    const each = constraint.alternatives.map((one) =>
      indexCondition({ ...plan, constraint: one }, index, show),
    );
    return `(${each.join(" OR ")})`;
  }
  const column = (position: number): string => keyColumnText(plan, index, position);
  const equal = (values: readonly Expression[]): string[] =>
    values.map((value, position) => `(${column(position)} = ${show(value)})`);
  const parts: string[] = [];
  if (constraint.points !== undefined) {
    const { points, lower, upper, anyOf, isNull, isNotNull } = constraint;
    if (points[0]?.length === 1) {
      const values = points.flat().map((value) => show(value));
      parts.push(`(${column(0)} = ANY (ARRAY[${values.join(", ")}]))`);
    } else {
      const any = points.map((point) => `(${equal(point).join(" AND ")})`).join(" OR ");
      parts.push((lower ?? upper ?? anyOf ?? isNull ?? isNotNull) === undefined ? any : `(${any})`);
    }
  } else parts.push(...equal(constraint.equalities));
  if (constraint.anyOf !== undefined) {
    const { length } = constraint.points?.[0] ?? constraint.equalities;
    parts.push(`(${column(length)} = ANY (${show(constraint.anyOf)}))`);
  }
  const fixed = searchedWidth(constraint);
  const bound = ({ values, inclusive }: KeyBound, side: string, place = fixed): void => {
    const operator = (side === "lower" ? ">" : "<") + (inclusive ? "=" : "");
    const together = (texts: readonly string[]): string =>
      texts.length > 1 ? `ROW(${texts.join(", ")})` : texts.join("");
    const columns = together(values.map((_, position) => column(place + position)));
    parts.push(`(${columns} ${operator} ${together(values.map((value) => show(value)))})`);
  };
  const { lower, upper, further = [], isNull, isNotNull } = constraint;
  if (isNull === true) parts.push(`(${column(fixed)} IS NULL)`);
  if (isNotNull === true) parts.push(`(${column(fixed)} IS NOT NULL)`);
  if (lower !== undefined) bound(lower, "lower");
  if (upper !== undefined) bound(upper, "upper");
  for (const one of further) bound(one, one.side, one.place);
  return parts.length === 1 ? parts[0] : `(${parts.join(" AND ")})`;
}

/** Of a key USING HASH: a whole key says its bucket, anything less is looked for in each. */
function bucketsRead(
  { constraint }: ScanPlan,
  columnIds: readonly number[],
  buckets: number,
): string {
  const isWhole = searchedWidth(constraint) === columnIds.length;
  return isWhole ? `one of ${buckets} per key` : `all ${buckets}, merged`;
}
