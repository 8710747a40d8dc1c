import type { SortKey } from "#sql/bind/expression.ts";
import { isOfRowAlone, mapColumns } from "#sql/bind/expression-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { evaluateOne, type Compiled, type Operator } from "#sql/execute/operator.ts";
import { shortRun } from "#sql/execute/short-run.ts";
import { topRowsMax } from "#sql/execute/sort-operator.ts";
import { asBatches, columnAt, type Blocks } from "./block.ts";
import { compileBlockMaker, fitsBlock, isLong } from "./compute/compile-columns.ts";
import type { BlockMaker, Compile } from "./compute/compile-columns.ts";
import { Leaders } from "./leaders.ts";
import { LeadingBlocks } from "./leading-blocks.ts";

/** What a sort under a limit keeps of some rows: so many, by an order that begins with these keys over them. */
export interface FirstRows {
  readonly keys: readonly [SortKey, ...SortKey[]];
  readonly count: Compiled;
}

/** With more, to keep the leaders in order costs what it saves. */
const leadersMax = 2_048;
const keysMax = 4;

/** The first keys of a sort, as far as they may be computed twice. Where its input's projection may be, too, they are over the rows below that. */
export function keysBelowProjection(
  input: QueryPlan,
  keys: readonly SortKey[],
): { readonly source: QueryPlan; readonly keys: FirstRows["keys"] } | undefined {
  const project =
    input.kind === "project" && input.expressions.every(isOfRowAlone) ? input : undefined;
  const below: SortKey[] = [];
  for (const key of keys.slice(0, keysMax)) {
    if (!isOfRowAlone(key.expression)) break;
    const expression = project
      ? mapColumns(key.expression, ({ slot }) => project.expressions[slot])
      : key.expression;
    if (below.length > 0 && (!fitsBlock(expression) || isLong(expression))) break;
    below.push({ ...key, expression });
  }
  const [first, ...further] = below;
  return first && { source: project?.input ?? input, keys: [first, ...further] };
}

/** Where the input gives blocks, this makes only rows that may be among the first, or equal to one of those. */
export function withFirstRows(input: Operator, first: FirstRows, compile: Compile): Operator {
  const expressions = first.keys.map(({ expression }) => expression);
  const makers = {
    first: compileBlockMaker(expressions.slice(0, 1), compile),
    further: compileBlockMaker(expressions.slice(1), compile),
  };
  const byBlocks = (frame: Frame) => {
    const blocks = input.runBlocks?.(frame);
    return blocks && asBatches(narrowed(blocks, first, makers, frame), frame.run.pacer);
  };
  return {
    run: (frame) => byBlocks(frame) ?? input.run(frame),
    runShort: (frame) => byBlocks(frame) ?? shortRun(input, frame),
  };
}

async function* narrowed(
  blocks: Blocks,
  { keys, count }: FirstRows,
  makers: { readonly first: BlockMaker; readonly further: BlockMaker },
  frame: Frame,
): Blocks {
  const wanted = Number((await evaluateOne(count, frame.row, frame)) ?? Infinity);
  if (wanted < 1 || wanted > topRowsMax) return yield* blocks;
  const leading = new LeadingBlocks(keys[0], wanted, frame.run.memory);
  const leaders = wanted <= leadersMax ? new Leaders(keys, wanted) : undefined;
  try {
    for await (const { block, selection, keys: firstKeys } of byRanks(
      blocks,
      leading,
      makers.first,
      frame,
    )) {
      await leaders?.dropLater(firstKeys, selection, block.rowCount, frame);
      if (leaders !== undefined && selection.count > 0) {
        const { columns } = await makers.further(block, selection, frame);
        await leaders.narrow([firstKeys, ...columns], selection, frame);
      }
      if (selection.count > 0) yield { block, selection };
    }
  } finally {
    leading.close();
  }
}

async function* byRanks(blocks: Blocks, leading: LeadingBlocks, keysOf: BlockMaker, frame: Frame) {
  for await (const { block, selection } of blocks) {
    yield* leading.add({
      block,
      selection,
      keys: columnAt(await keysOf(block, selection, frame), 0),
    });
  }
  yield* leading.flush();
}
