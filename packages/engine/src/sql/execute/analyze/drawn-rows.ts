import { assert, InvariantViolation } from "#base/assert.ts";
import type { BlockColumn, KeyValue, RowExtractor, ScanChunk } from "#kv/api.ts";
import type { RowSample } from "./row-sample.ts";

/** A row that a sample may want. */
interface DrawnRow extends KeyValue {
  readonly lot: number;
}

/** The only column of a block that was read for a sample. */
class DrawnRows implements BlockColumn {
  readonly rows: DrawnRow[] = [];
  bytes = 0;
}

/**
 * Has the store copy only the rows that are drawn, which of a large table are few. It leaves the sample as it is: a read may
 * make a block and not give it. So the sample has to count each chunk before the next is read.
 */
export function samplingExtractor(sample: RowSample): RowExtractor {
  return {
    names: ["drawn rows"],
    isTransient: true,
    begin() {
      const drawn = new DrawnRows();
      let number = sample.rowCount;
      return {
        add(key, bytes, start, end) {
          const lot = sample.drawFor(++number);
          if (lot === undefined) return;
          const value = Buffer.from(bytes.subarray(start, end));
          drawn.rows.push({ lot, key: Buffer.from(key), value });
          drawn.bytes += key.length + value.length;
        },
        finish: () => [drawn],
      };
    },
    splice() {
      throw new InvariantViolation("a block that is not kept is patched");
    },
  };
}

/** A chunk from another node, or with the transaction's own writes, has all its rows. */
export function drawnRowsOf({ block, rows }: ScanChunk, sample: RowSample): readonly DrawnRow[] {
  if (block === undefined) {
    return rows.flatMap(({ key, value }, at) => {
      const lot = sample.drawFor(sample.rowCount + at + 1);
      return lot === undefined ? [] : { lot, key, value };
    });
  }
  const [drawn] = block.columns;
  assert(drawn instanceof DrawnRows, "a block has other columns than its extractor makes");
  return drawn.rows;
}
