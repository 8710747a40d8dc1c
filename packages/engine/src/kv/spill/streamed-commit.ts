import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { keyMin, tablesSpan, wholeSpan } from "#base/keys.ts";
import { containsKey } from "#base/spans.ts";
import type { GiveWay } from "#kv/api.ts";
import { checkAhead } from "#kv/check-ahead.ts";
import { commitWrittenAhead } from "#kv/commit-across-ranges.ts";
import { commitBytesMax, tooLarge } from "#kv/commit-errors.ts";
import type { CommitPlan, CommitResult, TransactionNode } from "#kv/commit-plan.ts";
import { firstWrite } from "#kv/commit-request.ts";
import { commitPaged, commitTransaction } from "#kv/commit.ts";
import { chunkLengthBesideOthers, restMsAfterChunk } from "#kv/giving-way.ts";
import type { Laid } from "#kv/intent-writer.ts";
import { refreshBasis } from "#kv/refresh.ts";
import { WriteAhead, type WriteAheadOptions } from "#kv/write-ahead.ts";
import { encodedWriteBytesMax } from "#kv/writes-codec.ts";
import type { LockStrength } from "#range/lock-owner.ts";
import { PagedWrites, type WritesSince } from "#range/paged-writes.ts";
import type { CommitWrite } from "#range/range-requests.ts";
import { withNewAttempt } from "#range/transaction-id.ts";
import type { EncodedPage, WritePage } from "./encoded-page.ts";
import type { WriteStack } from "./write-stack.ts";

/** A chunk is put together in one go. */
const chunkWritesMax = 4_096;
const chunksUnderWayMax = 8;
/** Each takes a request. Under READ COMMITTED, the rows that were locked together are one. */
const stretchesMax = 8;
/** In one request, each is only checked by itself. */
const pagesPerChunkMax = 128;

/** Beside longer writes on average, their objects do not matter. */
const pagedWriteBytesMax = 4_096;
/** So many writes to several ranges, or beside a schema change, are streamed even if they would fit into one request. Fewer would gain less than they lose by giving way. */
const streamedWritesMin = 16_384;

const systemSpan: Span = { start: keyMin, end: tablesSpan.start };

/** What a streamed commit needs of its transaction. */
export interface StreamedTransaction extends WriteAheadOptions, Pick<CommitPlan, "lock"> {
  readonly writes: WriteStack;
  /** So many may be in memory at a time. Without intents, each replica writes them only once. */
  readonly keptCountMax: number;
  readonly giveWay: () => GiveWay;
  /** As in CommitPlan. */
  readonly readTimestamp: Timestamp | undefined;
  /** These writes check for themselves that their keys are unchanged. */
  readonly sent: (writes: WritePage) => void;
  /** The plan for these last writes, once all others are sent. */
  readonly plan: (writes: readonly CommitWrite[], firstKey: Uint8Array) => Promise<CommitPlan>;
}

/**
 * Commits a transaction whose writes lie in layers, or are too many for one request. If they are few after all, that is a
 * plain commit, in their bytes where one range has them all. Otherwise they go to their ranges in key order, as those of a bulk insert
 * do, and readers ignore them meanwhile.
 *
 * - The catalog's keys go last. Every statement of the cluster would meet an intent there.
 * - Where others hold a lock for long, it removes its intents, waits for the lock, and begins again. So nobody waits for
 *   its intents while it waits.
 */
export async function commitStreamed(
  node: TransactionNode,
  transaction: StreamedTransaction,
): Promise<CommitResult> {
  const { writes, signal, label } = transaction;
  let isFew = fitsOneRequest(node, transaction);
  const mayBePaged =
    isFew || (writes.count <= pagedWritesMax(transaction) && writes.totalBytes <= commitBytesMax);
  const place = mayBePaged ? await placeOfPlain(node, transaction) : undefined;
  // Every statement of the cluster waits for all of a plain commit that changes the catalog.
  if (place === "severalRanges" || writes.hasWithin(systemSpan)) {
    isFew &&= writes.count < streamedWritesMin;
  }
  // For another node they are copied in one go.
  const mayTravel = isFew && writes.totalBytes <= encodedWriteBytesMax * writes.count;
  const isPaged = place === "here" || (place === "otherNode" && mayTravel);
  const paged = isPaged ? await gatherPages(node, transaction) : undefined;
  if (paged !== undefined) {
    const samples = paged.samples();
    const plan = await transaction.plan(samples, firstWrite(samples).key);
    const result = await commitPaged(node, plan, paged);
    if (result !== undefined) return result;
    // That mostly fails for checks on another node, which need intents either way.
    isFew &&= writes.count < streamedWritesMin;
  }
  const last = await gather(node, transaction, isFew ? wholeSpan : systemSpan);
  const firstKey = isFew ? undefined : writes.walkToCommit(tablesSpan).next()?.key;
  if (firstKey === undefined) {
    return commitTransaction(node, await transaction.plan(last, last[0]?.key ?? keyMin));
  }
  for (let { id } = transaction; ; id = withNewAttempt(id)) {
    const ahead = new WriteAhead(node, { ...transaction, id });
    const laid = await layAll(node, transaction, ahead).catch((error: unknown) => {
      ahead.abandon();
      throw error;
    });
    if (laid.kind === "laid") {
      const plan = { ...(await transaction.plan(last, firstKey)), id };
      return commitLast(node, plan, ahead).finally(() => ahead.finish());
    }
    ahead.abandon();
    switch (laid.kind) {
      case "blocked":
        await transaction.lock(laid.keys, strengthFor(laid.keys, writes));
        break;
      case "keyExists": {
        // Report the existing key only if the snapshot is still valid.
        const basis = await transaction.plan(last, firstKey);
        const options = { to: node.hlc.now(), holds: undefined, own: id, label, signal };
        return (await refreshBasis(node, basis, options)) ?? laid;
      }
      case "stopped":
        return { kind: "expired" };
      default:
        return laid;
    }
  }
}

/** The plan's writes are those of the catalog, if there are any. */
async function commitLast(
  node: TransactionNode,
  plan: CommitPlan,
  ahead: WriteAhead,
): Promise<CommitResult> {
  if (plan.writes.length === 0) return commitWrittenAhead(node, plan, ahead);
  const checked = await checkAhead(node, plan, ahead.anchor).catch((error: unknown) => {
    ahead.abandon();
    throw error;
  });
  if (!("kind" in checked)) return commitWrittenAhead(node, checked, ahead);
  ahead.abandon();
  return checked;
}

/** Without an object for each, more writes fit into memory. Readers wait for all of a plain commit, so it is no more than twice as many. */
function pagedWritesMax({ keptCountMax }: StreamedTransaction): number {
  return 2 * keptCountMax;
}

function fitsOneRequest(node: TransactionNode, transaction: StreamedTransaction): boolean {
  const { writes, keptCountMax } = transaction;
  if (writes.count <= keptCountMax && writes.totalBytes <= commitBytesMax) return true;
  // Most of them may be left out.
  const walk = writes.walkToCommit(wholeSpan);
  const first = walk.some(Math.min(chunkWritesMax, keptCountMax), node.knobs.bulkBatchBytesMax);
  return walk.isDone && bytesOf(first) <= commitBytesMax;
}

/** Where the writes go. Undefined unless they are short ones to tables, with nothing special about them. */
async function placeOfPlain(
  { router }: TransactionNode,
  { writes, signal }: StreamedTransaction,
): Promise<"here" | "otherNode" | "severalRanges" | undefined> {
  const areShort = writes.totalBytes <= pagedWriteBytesMax * writes.count;
  if (!areShort || writes.overrules || writes.hasWithin(systemSpan)) return undefined;
  const [first, last] = [writes.walk(tablesSpan).next(), writes.walk(tablesSpan, true).next()];
  if (first === undefined || last === undefined) return undefined;
  const location = await router.locate(first.key, signal);
  if (!containsKey(location.descriptor.span, last.key)) return "severalRanges";
  return router.isHere(location) ? "here" : "otherNode";
}

/** Undefined if there are none, or if they have many times to check. */
async function gatherPages(
  { runtime, knobs }: TransactionNode,
  { writes, sent }: StreamedTransaction,
): Promise<PagedWrites | undefined> {
  const pages: WritesSince[] = [];
  for (const walk = writes.walkToCommit(tablesSpan); !walk.isDone; await runtime.clock.yield()) {
    const page = walk.page(chunkWritesMax, knobs.bulkBatchBytesMax);
    if (page.stretchCount > pagesPerChunkMax) return undefined;
    sent(page);
    pages.push(...page.stretches());
  }
  return pages.length === 0 ? undefined : new PagedWrites(pages);
}

function bytesOf(writes: readonly CommitWrite[]): number {
  return writes.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0);
}

/** The writes of the span, for one request. */
async function gather(
  node: TransactionNode,
  { writes: stack, sent }: StreamedTransaction,
  span: Span,
): Promise<readonly CommitWrite[]> {
  const writes: CommitWrite[] = [];
  let bytes = 0;
  for (const walk = stack.walkToCommit(span); !walk.isDone; await node.runtime.clock.yield()) {
    const chunk = stack.forCommit(walk.some(chunkWritesMax, node.knobs.bulkBatchBytesMax));
    sent(chunk);
    writes.push(...chunk);
    bytes += bytesOf(chunk);
    if (bytes <= commitBytesMax) continue;
    node.tooLarge();
    throw tooLarge(bytes);
  }
  return writes;
}

/** Resolves when nothing is under way any more. */
async function layAll(
  { runtime: { clock }, knobs }: TransactionNode,
  { writes, sent, readTimestamp, signal, giveWay }: StreamedTransaction,
  ahead: WriteAhead,
): Promise<Laid> {
  const underWay: Promise<Outcome>[] = [];
  const outcomes: Outcome[] = [];
  const countMax = Math.min(chunkWritesMax, knobs.bulkBatchEntriesMax);
  for (const walk = writes.walkToCommit(tablesSpan); !walk.isDone && outcomes.length === 0;) {
    signal?.throwIfAborted();
    const way = giveWay();
    const givesWay = way !== "no";
    const startMs = clock.monotonicMs();
    const count = givesWay ? Math.min(chunkLengthBesideOthers, countMax) : countMax;
    const chunk = walk.page(count, knobs.bulkBatchBytesMax);
    sent(chunk);
    for (const laying of layChunk(ahead, chunk, { writes, readTimestamp })) {
      underWay.push(laying.catch((error: unknown) => ({ error })));
    }
    const due = underWay.splice(0, underWay.length - (givesWay ? 0 : chunksUnderWayMax - 1));
    outcomes.push(...(await Promise.all(due)).filter((outcome) => !isLaid(outcome)));
    const restMs = way === "rests" ? restMsAfterChunk(clock.monotonicMs() - startMs) : 0;
    await (restMs > 0 ? clock.sleep(restMs) : clock.yield());
  }
  outcomes.push(...(await Promise.all(underWay)));
  // A chunk that is refused stops the others, and they may be quicker to say so.
  const refusals = outcomes.filter((outcome) => !isLaid(outcome));
  const outcome =
    refusals.find((each) => "error" in each || each.kind !== "stopped") ?? refusals[0];
  if (outcome !== undefined && "error" in outcome) throw outcome.error;
  return outcome ?? { kind: "laid", timestamp: ahead.latest };
}

type Outcome = Laid | { readonly error: unknown };

function isLaid(outcome: Outcome): boolean {
  return "kind" in outcome && outcome.kind === "laid";
}

/** Writes with one time to check go as bytes, which a range takes as they are where nothing has changed since. */
function layChunk(
  ahead: WriteAhead,
  chunk: EncodedPage,
  { writes: stack, readTimestamp }: Pick<StreamedTransaction, "writes" | "readTimestamp">,
): readonly Promise<Laid>[] {
  if (stack.overrules || chunk.stretchCount > stretchesMax) {
    return [ahead.lay([stack.forCommit(chunk.list())], readTimestamp)];
  }
  return [...chunk.stretches()].map(({ writes, since }) =>
    ahead.lay([writes], since ?? readTimestamp),
  );
}

/** As `lockBlocked` chooses it. */
function strengthFor(keys: readonly Uint8Array[], stack: WriteStack): LockStrength {
  const writes = keys.flatMap((key) => stack.find(key) ?? []);
  if (writes.length === 0) return "keyShare";
  return writes.some(({ value }) => value === undefined) ? "update" : "noKeyUpdate";
}
