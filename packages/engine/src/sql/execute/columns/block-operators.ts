import type { QueryPlan } from "#sql/bind/query-plan.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { noteRowsRemoved } from "#sql/execute/measure.ts";
import type { RowKey } from "#sql/execute/row-table.ts";
import type { Blocks } from "./block.ts";
import type { BlockMaker, ColumnFilter } from "./compute/compile-columns.ts";
import { KeyCache } from "./key-cache.ts";

/** `plan` is the node that the removed rows are counted for. */
export async function* filterBlocks(
  blocks: Blocks,
  filter: ColumnFilter,
  plan: QueryPlan,
  frame: Frame,
): Blocks {
  for await (const { block, selection } of blocks) {
    const { count } = selection;
    await filter(block, selection, frame);
    noteRowsRemoved(frame.run, plan, count - selection.count);
    if (selection.count > 0) yield { block, selection };
  }
}

export async function* projectBlocks(blocks: Blocks, make: BlockMaker, frame: Frame): Blocks {
  for await (const { block, selection } of blocks) {
    yield { block: await make(block, selection, frame), selection };
  }
}

/** The first row with each key, and few of the others. */
export async function* withFewRepeats(blocks: Blocks, key: RowKey): Blocks {
  const cache = new KeyCache(key.columns);
  for await (const { block, selection } of blocks) {
    cache.dropRepeats(block, selection);
    if (selection.count > 0) yield { block, selection };
  }
}
