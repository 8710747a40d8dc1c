import { assert } from "#base/assert.ts";
import { equalBytes, keyAfter } from "#base/bytes.ts";
import { compareTimestamps, isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import type { Clock } from "#runtime/ports.ts";
import type { Store } from "#storage/store.ts";
import type { Intent, TransactionId, TransactionMeta } from "#storage/intent.ts";
import type { WriteRun } from "#storage/write-run.ts";
import { NewestVersions } from "./newest-versions.ts";
import type {
  CommitRequest,
  CommitWrite,
  Expectation,
  GetRequest,
  ScanRequest,
} from "./range-requests.ts";
import type { IntentsResponse, RangeResponse } from "./range-responses.ts";
import {
  changeByIntents,
  intentsOnKeys,
  type KnownOutcomes,
  type Unchanged,
} from "./intent-checks.ts";
import { listWrites, type PagedWrites, type WritesSince } from "./paged-writes.ts";
import { suspectSpans } from "./suspect-spans.ts";

/** Keys that are read in one slice, which takes a few milliseconds at most. */
const keysPerSlice = 1_000;
/** A commit of more bytes is worked on in slices. */
const smallCommitBytesMax = 1024 * 1024;
/** Size limit of one answer to a read. The value that exceeds it is the last one. */
export const answerBytesMax = 1024 * 1024;

/**
 * `committed` has intents of committed transactions: the newest versions of their keys, by the keys'
 * positions.
 */
export function evaluateGet(
  store: Store,
  request: GetRequest,
  timestamp: Timestamp,
  committed?: ReadonlyMap<number, Intent>,
): RangeResponse {
  const values: (Uint8Array | undefined)[] = [];
  const seesAll = !isBefore(timestamp, request.uncertaintyLimit);
  const bytesMax = request.mayShorten === true ? answerBytesMax : Infinity;
  const reads = store.forKeys(request.keys);
  let bytes = 0;
  for (const key of request.keys) {
    if (bytes >= bytesMax) break;
    let value: Uint8Array | undefined;
    const intent = committed?.get(values.length);
    if (intent !== undefined) ({ value } = intent);
    else if (seesAll) value = reads.get(key, timestamp);
    else {
      const read = reads.read(key, timestamp, request.uncertaintyLimit);
      if (read.uncertain !== undefined) return { kind: "uncertain", timestamp: read.uncertain };
      ({ value } = read);
    }
    values.push(value);
    bytes += value?.length ?? 0;
  }
  return { kind: "values", values, timestamp, isCertain: request.timestamp === undefined };
}

/** `committed`: runs of intents that count as versions. */
export function evaluateScan(
  store: Store,
  request: ScanRequest,
  timestamp: Timestamp,
  committed?: readonly WriteRun[],
): RangeResponse {
  const wanted = {
    span: request.span,
    timestamp,
    uncertaintyLimit: isBefore(timestamp, request.uncertaintyLimit)
      ? request.uncertaintyLimit
      : undefined,
    rowsMax: request.rowsMax === 0 ? undefined : request.rowsMax,
    bytesMax: Math.min(request.bytesMax, answerBytesMax),
    reverse: request.reverse,
  };
  const { rows, rest, uncertain } = store.scan(wanted, committed);
  if (uncertain !== undefined) return { kind: "uncertain", timestamp: uncertain.timestamp };
  return { kind: "rows", rows, rest, timestamp, isCertain: request.timestamp === undefined };
}

/** Why a transaction may not write now. */
export type Verdict =
  | {
      readonly kind: "conflict";
      /** What the transaction did to the key that another one wrote. */
      readonly after: "read" | "write";
      readonly key: Uint8Array;
      readonly timestamp: Timestamp;
    }
  | { readonly kind: "keyExists"; readonly key: Uint8Array }
  | { readonly kind: "finished" }
  | IntentsResponse;

/** The first change in the spans after the timestamp, or undefined. */
function findChange(
  store: Store,
  spans: readonly Span[],
  after: Timestamp,
): { readonly key: Uint8Array; readonly timestamp: Timestamp } | undefined {
  for (const span of spans) {
    const change = store.changes.findNewer(span, after);
    if (change !== undefined) return change;
  }
  return undefined;
}

/**
 * Like findChange, for spans of one key each in which only a deletion counts as a change. With `upTo`, a key that has come back
 * only after that time does not count as there.
 */
export function findRemoval(
  store: Store,
  keys: readonly Span[],
  after: Timestamp,
  upTo?: Timestamp,
): { readonly key: Uint8Array; readonly timestamp: Timestamp } | undefined {
  for (const { start: key } of keys) {
    // Memory knows this for the last seconds, so the row is seldom read again.
    if (!store.changes.hasNewer(key, after)) continue;
    const newest = store.newest(key);
    if (newest === undefined) continue;
    const isLater = upTo !== undefined && isBefore(upTo, newest.timestamp);
    const isGone = newest.value === undefined || (isLater && store.get(key, upTo) === undefined);
    if (isGone) return { key, timestamp: newest.timestamp };
  }
  return undefined;
}

/**
 * Decides whether the commit may take place now; undefined means yes. Call it under the commit's latch. Reads
 * are checked before conditions, so "key exists" is reported only to transactions whose snapshot is still
 * valid. Final errors are checked before reasons to wait.
 */
export function checkCommit(
  store: Store,
  request: CommitRequest,
  outcomes: KnownOutcomes,
  makeWay?: MakeWay,
): Verdict | undefined {
  return (
    checkReads(store, request, request.readSpans, outcomes) ??
    checkExpected(store, request.expected, outcomes) ??
    checkWrites(store, request, request.writes, makeWay)
  );
}

/** Like checkCommit, but in slices that let other work run. The latch keeps the result valid meanwhile. */
export async function checkLargeCommit(
  store: Store,
  request: CommitRequest,
  outcomes: KnownOutcomes,
  clock: Clock,
): Promise<Verdict | undefined> {
  for (let at = 0; at < request.readSpans.length; at += keysPerSlice) {
    const spans = request.readSpans.slice(at, at + keysPerSlice);
    const verdict = checkReads(store, request, spans, outcomes);
    if (verdict !== undefined) return verdict;
    await clock.yield();
  }
  // Thousands of statements may have locked one key each, and a turn for each would outlast the request on a busy node.
  let keysInTurn = 0;
  for (const { spans, ...expected } of request.expected) {
    for (let at = 0; at < spans.length; at += keysPerSlice) {
      const slice = { ...expected, spans: spans.slice(at, at + keysPerSlice) };
      const verdict = checkExpected(store, [slice], outcomes);
      if (verdict !== undefined) return verdict;
      keysInTurn += slice.spans.length;
      if (keysInTurn < keysPerSlice) continue;
      keysInTurn = 0;
      await clock.yield();
    }
  }
  const { paged } = request;
  return paged === undefined
    ? checkManyWrites(store, request, clock)
    : checkPagedWrites(store, request, paged, clock);
}

/** Only writes that may meet something become objects, and only for their slice. */
async function checkPagedWrites(
  store: Store,
  writer: Writer,
  { pages }: PagedWrites,
  clock: Clock,
): Promise<Verdict | undefined> {
  let keysInTurn = 0;
  for (const { writes: all, since } of pages) {
    for (const writes of all.parts(keysPerSlice, Infinity)) {
      const isFree = meetNothing(store, { writes, since: since ?? writer.readTimestamp });
      const verdict = isFree
        ? undefined
        : checkWrites(store, writer, listWrites({ writes, since }));
      if (verdict !== undefined) return verdict;
      keysInTurn += writes.length;
      if (keysInTurn < keysPerSlice) continue;
      keysInTurn = 0;
      await clock.yield();
    }
  }
  return undefined;
}

/**
 * True only if nothing is in the way of these writes: between the first and the last there is no intent, and either no version, or none
 * after `since` and none of a key that must be absent. That is found out without a look at each key.
 */
export function meetNothing(store: Store, { writes, since }: WritesSince): boolean {
  const { run, absences } = writes;
  const { span } = run;
  if (store.intentCount > 0 && store.intentsIn(span, 1).length > 0) return false;
  if (!store.hasVersionsIn(span)) return true;
  if (since === undefined) return false;
  const newer = store.changes.findNewerLately(span, since);
  if (newer === undefined || newer.change !== undefined) return false;
  if (!absences.includes(1)) return true;
  return store.mayHaveVersions(run).every((mark, at) => mark === 0 || absences[at] === 0);
}

/** Like checkWrites, but in slices that let other work run. */
export async function checkManyWrites(
  store: Store,
  writer: Writer,
  clock: Clock,
): Promise<Verdict | undefined> {
  for (let at = 0; at < writer.writes.length; at += keysPerSlice) {
    const verdict = checkWrites(store, writer, writer.writes.slice(at, at + keysPerSlice));
    if (verdict !== undefined) return verdict;
    await clock.yield();
  }
  return undefined;
}

export function isLargeCommit(request: CommitRequest): boolean {
  if (request.paged !== undefined) return true;
  let count = request.writes.length + request.readSpans.length;
  for (const { spans } of request.expected) count += spans.length;
  if (count > keysPerSlice) return true;
  let bytes = 0;
  for (const { value } of request.writes) bytes += value?.length ?? 0;
  return bytes > smallCommitBytesMax;
}

/**
 * A commit gets the clock's `now` as its timestamp, above every intent. So there must be no intents left in
 * what it read.
 */
function checkReads(
  store: Store,
  { readTimestamp }: CommitRequest,
  read: readonly Span[],
  outcomes: KnownOutcomes,
): Verdict | undefined {
  if (readTimestamp === undefined) return undefined;
  const spans = suspectSpans(store, { spans: read }, readTimestamp);
  const change = findChange(store, spans, readTimestamp);
  if (change !== undefined) return { kind: "conflict", after: "read", ...change };
  return checkIntents(store, { spans, after: readTimestamp, onlyRemovals: false }, outcomes);
}

function checkIntents(
  store: Store,
  unchanged: Unchanged,
  outcomes: KnownOutcomes,
): Verdict | undefined {
  if (store.intentCount === 0) return undefined;
  const found = changeByIntents(store, unchanged, outcomes);
  if (found?.kind !== "change") return found;
  const { key, timestamp } = found;
  return { kind: "conflict", after: "read", key, timestamp };
}

function checkExpected(
  store: Store,
  expected: readonly Expectation[],
  outcomes: KnownOutcomes,
): Verdict | undefined {
  for (const expectation of expected) {
    const { since, onlyRemovals } = expectation;
    const spans = suspectSpans(store, expectation, since);
    const find = onlyRemovals ? findRemoval : findChange;
    const change = find(store, spans, since);
    if (change !== undefined) return { kind: "conflict", after: "read", ...change };
    const ahead = checkIntents(store, { spans, after: since, onlyRemovals }, outcomes);
    if (ahead !== undefined) return ahead;
  }
  return undefined;
}

/** A commit or a prewrite. A prewrite has an id, by which it recognises its own earlier work. */
export interface Writer {
  readonly readTimestamp: Timestamp | undefined;
  readonly writes: readonly CommitWrite[];
  readonly transaction?: Pick<TransactionMeta, "id" | "expiration">;
  readonly isRepeated: boolean;
}

/**
 * A transaction with a snapshot may not overwrite versions that it could not see. One without a snapshot
 * writes blindly, after whatever is there. Keys with the transaction's own intent were checked when that was
 * laid, and nobody has written them since; but the intent may come from an earlier request.
 */
export function checkWrites(
  store: Store,
  writer: Writer,
  writes: readonly CommitWrite[],
  makeWay?: MakeWay,
): Verdict | undefined {
  const { readTimestamp, transaction } = writer;
  const hasIntents = hasIntentsAmong(store, writes);
  // New rows mostly come where there were none.
  if (!hasIntents && writes.length >= manyWritesMin && !store.hasVersionsIn(spanOfWrites(writes))) {
    return undefined;
  }
  const versions = new NewestVersions(store, writes);
  for (const [at, { key, mustBeAbsent, since = readTimestamp }] of writes.entries()) {
    const own =
      hasIntents && transaction !== undefined ? ownIntent(store, key, transaction.id) : undefined;
    if (own !== undefined && transaction !== undefined) {
      const { expiration } = own.transaction;
      if (compareTimestamps(expiration, transaction.expiration) === 0) continue;
      return { kind: "keyExists", key };
    }
    const looksBack = transaction !== undefined && writer.isRepeated;
    if (!mustBeAbsent && since === undefined && !looksBack) continue;
    if (mustBeAbsent || looksBack) {
      const newest = versions.of(key, at);
      if (newest === undefined) continue;
      if (transaction !== undefined && isTagOf(newest.tag, transaction.id)) return finished;
      if (mustBeAbsent) {
        if (newest.value === undefined) continue;
        // A deletion that is still an intent may already be committed, and even acknowledged.
        const removal = hasIntents ? intentsOnKeys(store, [{ key }], transaction?.id) : undefined;
        return removal ?? { kind: "keyExists", key };
      }
    }
    if (since !== undefined && store.changes.hasNewer(key, since)) {
      const newest = store.newest(key);
      assert(newest !== undefined, "a newer version went away");
      if (transaction !== undefined && isTagOf(newest.tag, transaction.id)) return finished;
      return { kind: "conflict", after: "write", key, timestamp: newest.timestamp };
    }
  }
  const met = hasIntents ? intentsOnKeys(store, writes, transaction?.id) : undefined;
  return met === undefined || makeWay?.(met, writer) === true ? undefined : met;
}

/** Asked when nothing but these intents on its keys stops a writer. See GatheredCleanUp. */
type MakeWay = (met: IntentsResponse, writer: Writer) => boolean;

const finished: Verdict = { kind: "finished" };

/** To look at all that lies between fewer writes takes longer than to look for each. */
const manyWritesMin = 16;

/** False if none of the writes, which are in key order, meets an intent. */
export function hasIntentsAmong(store: Store, writes: readonly CommitWrite[]): boolean {
  if (store.intentCount === 0) return false;
  return writes.length < manyWritesMin || store.intentsIn(spanOfWrites(writes), 1).length > 0;
}

/** From the first write to the last. */
export function spanOfWrites(writes: readonly CommitWrite[]): Span {
  const first = writes[0];
  const last = writes.at(-1);
  assert(first !== undefined && last !== undefined, "no writes to look for");
  return { start: first.key, end: keyAfter(last.key) };
}

/** The transaction's own intent on the key, if it has one. */
export function ownIntent(store: Store, key: Uint8Array, id: TransactionId): Intent | undefined {
  const intent = store.intentAt(key);
  return intent !== undefined && equalBytes(intent.transaction.id, id) ? intent : undefined;
}

function isTagOf(tag: Uint8Array, id: TransactionId): boolean {
  return equalBytes(tag, id.subarray(0, tag.length));
}

/**
 * Finds out whether this commit has already taken place. All its writes have its tag, so checking one key is
 * enough, even if others have written it since. `unknown` if its version may have been removed by now.
 */
export function findEarlierCommit(
  store: Store,
  { tag, startTimestamp, writes: [first] }: CommitRequest,
  gcThreshold: Timestamp,
): RangeResponse | undefined {
  assert(first !== undefined, "a commit without writes");
  const timestamp = store.writtenBy(tag, first.key, startTimestamp);
  if (timestamp !== undefined) return { kind: "committed", timestamp };
  return isBefore(startTimestamp, gcThreshold) ? { kind: "unknown" } : undefined;
}
