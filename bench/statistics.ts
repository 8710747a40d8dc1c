/** The middle value; the mean of the two middle ones when there are as many. Not of an empty list. */
export function median(values: readonly number[]): number {
  if (values.length === 0) throw new Error("the median of nothing");
  const sorted = values.toSorted((a, b) => a - b);
  const middle = Math.floor(sorted.length / 2);
  const upper = sorted[middle] ?? 0;
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? 0) + upper) / 2;
}

/** The mean of the first `count` values, that of the next `count`, and so on. */
export function meansOf(values: readonly number[], count: number): readonly number[] {
  return Array.from({ length: Math.floor(values.length / count) }, (_, group) => {
    const own = values.slice(group * count, (group + 1) * count);
    return own.reduce((sum, value) => sum + value, 0) / count;
  });
}

/** The value that a share of all values does not exceed; nearest rank, so it is one of them. */
export function percentile(values: readonly number[], share: number): number {
  if (values.length === 0) throw new Error("a percentile of nothing");
  const sorted = values.toSorted((a, b) => a - b);
  return sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? 0;
}

/** 12345.6 as `12 346`. */
export function grouped(value: number): string {
  return Math.round(value)
    .toString()
    .replace(/\B(?=(\d{3})+$)/g, " ");
}

/** Rows of cells as left-aligned columns; the first row is the heading. */
export function table(rows: readonly (readonly string[])[]): string {
  const widths: number[] = [];
  for (const row of rows) {
    row.forEach((cell, column) => {
      widths[column] = Math.max(widths[column] ?? 0, cell.length);
    });
  }
  const line = (row: readonly string[]): string =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join("  ")
      .trimEnd();
  const rule = widths.map((width) => "-".repeat(width)).join("  ");
  const [heading, ...body] = rows;
  return [heading === undefined ? "" : line(heading), rule, ...body.map(line)].join("\n");
}
