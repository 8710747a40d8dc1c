import type { OpenScanTask, TaskOutcome } from "#kv/api.ts";
import type { BlockColumn, RowBlock, RowExtractor } from "#storage/block-columns.ts";
import type { ScanRow } from "#storage/store-reader.ts";

interface TextColumn extends BlockColumn {
  readonly texts: readonly string[];
}

const text = (bytes: Uint8Array) => Buffer.from(bytes).toString("latin1");

/** Takes keys, values or both: the columns of one block may be made one after the other. */
export function textExtractor(names: readonly ("keys" | "values")[]): RowExtractor {
  return {
    names,
    begin(places) {
      const columns = places.map((place) => ({ name: names[place], texts: [] as string[] }));
      return {
        add(key, row, start, end) {
          for (const { name, texts } of columns) {
            texts.push(text(name === "keys" ? key : row.subarray(start, end)));
          }
        },
        finish: () => columns.map(({ texts }): TextColumn => ({ texts, bytes: 8 * texts.length })),
      };
    },
    splice(_place, splice): TextColumn {
      const texts = splice.pieces.flatMap(({ source, from, to }) =>
        textsOf(splice[source]).slice(from, to),
      );
      return { texts, bytes: 8 * texts.length };
    },
  };
}

/** What such an extractor has made. */
export function textsOf(column: BlockColumn | undefined): readonly string[] {
  return (column as TextColumn | undefined)?.texts ?? [];
}

export const wholeRows: RowExtractor = { ...textExtractor(["keys", "values"]), followingMax: 2 };

/**
 * A task whose outcome is all rows. Given a byte, it gives up at a row whose key ends with that. Longer tasks are those of a
 * SQL engine, which it declines.
 */
export const openWholeRowsTask: OpenScanTask = (task) => {
  if (task.length > 1) return undefined;
  const [fatalByte] = task;
  const pairs: (readonly [string, string])[] = [];
  return {
    extractor: wholeRows,
    add(chunk) {
      const rows = rowsOf(chunk);
      for (const { key, value } of rows) pairs.push([text(key), text(value)]);
      return Promise.resolve(rows.some(({ key }) => key.at(-1) === fatalByte) ? "givenUp" : "more");
    },
    finish: () => Buffer.from(JSON.stringify(pairs)),
  };
};

/** The rows of an answer to a scan with `wholeRows` or their task, in whatever form they came. */
export function rowsOf({
  rows,
  block,
  following = [],
  outcome,
}: {
  readonly rows: readonly ScanRow[];
  readonly block?: RowBlock | undefined;
  readonly following?: readonly RowBlock[] | undefined;
  readonly outcome?: TaskOutcome | undefined;
}): readonly ScanRow[] {
  if (outcome !== undefined) {
    const pairs = JSON.parse(Buffer.from(outcome.bytes).toString()) as readonly [string, string][];
    return pairs.map(rowOf);
  }
  if (block === undefined) return rows;
  return [block, ...following].flatMap(({ columns }) => {
    const [keys, values] = columns.map(textsOf);
    return (keys ?? []).map((key, at) => rowOf([key, values?.[at] ?? ""]));
  });
}

function rowOf([key, value]: readonly [string, string]): ScanRow {
  return { key: Buffer.from(key, "latin1"), value: Buffer.from(value, "latin1") };
}
