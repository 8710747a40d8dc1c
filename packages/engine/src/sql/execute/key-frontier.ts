import { keyAfter, keyString } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import type { IndexCodec } from "./row-codec.ts";
import type { StatementRun } from "./statement-run.ts";
import type { NamedKey } from "./statement-writes.ts";
import type { EncodedRow } from "./table-writer.ts";

/**
 * The greatest key that one INSERT has had in each unique index. The keys of a load mostly ascend into spans without rows, and one
 * short scan for a batch then takes the place of a search for each key.
 */
export class KeyFrontier {
  /** By index; undefined stands for the primary one. */
  readonly #greatest = new Map<IndexCodec | undefined, string>();

  /** For a batch whose only unique keys are primary ones that ascend within the span. False if they do not lie behind all earlier ones. */
  advanceOver({ start, end }: Span): boolean {
    if (end === undefined || keyString(start) <= (this.#greatest.get(undefined) ?? ""))
      return false;
    this.#greatest.set(undefined, keyString(end));
    return true;
  }

  /** Call it for each batch. Returns the spans of its unique keys if they ascend behind all earlier ones. */
  advance(rows: readonly EncodedRow[]): readonly Span[] | undefined {
    const byIndex = new Map<IndexCodec | undefined, NamedKey[]>();
    byIndex.set(
      undefined,
      rows.map(({ primary }) => primary),
    );
    for (const { entries } of rows) {
      for (const entry of entries) {
        if (!entry.isUnique) continue;
        const keys = byIndex.get(entry.codec);
        if (keys === undefined) byIndex.set(entry.codec, [entry]);
        else keys.push(entry);
      }
    }
    const spans: Span[] = [];
    let isAscending = true;
    for (const [index, keys] of byIndex) {
      let greatest = this.#greatest.get(index) ?? "";
      for (const { name } of keys) {
        if (name > greatest) greatest = name;
        else isAscending = false;
      }
      this.#greatest.set(index, greatest);
      const [first, last] = [keys[0], keys.at(-1)];
      if (first && last) spans.push({ start: first.key, end: keyAfter(last.key) });
    }
    return isAscending ? spans : undefined;
  }
}

/** Whether the transaction sees no key in the spans. Its commit checks the keys that it writes there, and not those between them. */
export async function areVacant(spans: readonly Span[], run: StatementRun): Promise<boolean> {
  for (const span of spans) {
    const { rows } = await run.scan(span, { rowsMax: 1, isUnchecked: true });
    if (rows.length > 0) return false;
  }
  return true;
}
