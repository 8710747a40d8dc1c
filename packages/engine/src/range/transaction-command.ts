import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { compareBytes, equalBytes, keyAfter } from "#base/bytes.ts";
import { isBefore, laterTimestamp, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import {
  readTransactionMeta,
  transactionIdBytes,
  writeTransactionMeta,
  type Intent,
  type TransactionId,
  type TransactionMeta,
  type IntentWrite,
} from "#storage/intent.ts";
import type { IntentRun } from "#storage/intent-runs.ts";
import type { Apply, Store } from "#storage/store.ts";
import {
  appendWrites,
  transactionTagBytes,
  type KeyWrite,
  type WriteBatch,
} from "#storage/write-batch.ts";
import { WriteRun } from "#storage/write-run.ts";
import type { TransactionOutcome } from "./range-requests.ts";
import type { CommandPlace } from "./command.ts";
import {
  decodeTransactionRecord,
  encodeTransactionRecord,
  recordRemoval,
  recordWrite,
  type TransactionRecord,
} from "./transaction-record.ts";

/**
 * Commands of transactions across ranges. Like a write, each takes effect at most once, and only under the
 * lease it was proposed under. Its effect depends only on the replicated state.
 */
export type TransactionCommand = CommandPlace &
  (
    | {
        /** `prewriteRun`, from cluster version 4 on: replicas may keep the intents together. */
        readonly kind: "prewrite" | "prewriteRun";
        readonly transaction: TransactionMeta;
        readonly timestamp: Timestamp;
        readonly writes: readonly KeyWrite[];
      }
    | { readonly kind: "end"; readonly record: TransactionRecord }
    | {
        readonly kind: "resolve";
        readonly transactionId: TransactionId;
        readonly outcome: TransactionOutcome;
        /** Keys without an intent of this transaction are left alone. */
        readonly keys: readonly Uint8Array[];
      }
    | {
        /** From cluster version 4 on. */
        readonly kind: "resolveSpan";
        readonly transactionId: TransactionId;
        readonly outcome: TransactionOutcome;
        /** It has no more intents than are applied in one go, whoever's they are. */
        readonly span: Span & { readonly end: Uint8Array };
      }
    | { readonly kind: "forget"; readonly transactionId: TransactionId }
    | {
        /** From cluster version 11 on: an `end`, and versions at its commit timestamp that never were intents. */
        readonly kind: "decide";
        readonly record: TransactionRecord;
        readonly writes: readonly KeyWrite[];
      }
    | {
        /** From cluster version 11 on: a `resolve` or a `forget` for each of many committed transactions. */
        readonly kind: "cleanUp";
        /** No key is there twice for one transaction. */
        readonly resolves: readonly CommittedKeys[];
        readonly forgets: readonly TransactionId[];
      }
  );

/** Keys on which a committed transaction has intents, or had. */
export interface CommittedKeys {
  readonly transactionId: TransactionId;
  readonly timestamp: Timestamp;
  readonly keys: readonly Uint8Array[];
}

/** A prewrite of many keys as it is read: its intents stay in the entry's bytes. */
export interface RunCommand extends CommandPlace {
  readonly kind: "run";
  readonly run: IntentRun;
}

/** Most intents that one entry lays or resolves, because it is applied in one go. */
export const intentsPerCommand = 1_000;

const kinds = {
  prewrite: 2,
  end: 3,
  resolve: 4,
  forget: 5,
  prewriteRun: 6,
  resolveSpan: 7,
  decide: 8,
  cleanUp: 9,
} as const;

/** Written after the command's format number. */
export function writeTransactionCommand(command: TransactionCommand): Uint8Array {
  const writer = new ByteWriter(bytesExpected(command)).u8(1).u8(kinds[command.kind]);
  writer.varint(command.leaseSequence).varint(command.leaseAppliedIndex);
  switch (command.kind) {
    case "prewrite":
    case "prewriteRun":
      writeTransactionMeta(writer, command.transaction);
      writer.timestamp(command.timestamp).varint(command.writes.length);
      appendWrites(writer, command.writes);
      break;
    case "end":
      writer.raw(encodeTransactionRecord(command.record));
      break;
    case "resolve":
      writeOutcome(writer, command).varint(command.keys.length);
      for (const key of command.keys) writer.bytes(key);
      break;
    case "resolveSpan":
      writeOutcome(writer, command).bytes(command.span.start).bytes(command.span.end);
      break;
    case "forget":
      writer.raw(command.transactionId);
      break;
    case "decide":
      writer.bytes(encodeTransactionRecord(command.record)).varint(command.writes.length);
      appendWrites(writer, command.writes);
      break;
    case "cleanUp":
      writer.varint(command.resolves.length);
      for (const { transactionId, timestamp, keys } of command.resolves) {
        writer.raw(transactionId).timestamp(timestamp).varint(keys.length);
        for (const key of keys) writer.bytes(key);
      }
      writer.varint(command.forgets.length);
      for (const transactionId of command.forgets) writer.raw(transactionId);
      break;
  }
  return writer.view();
}

/** The same bytes as a `prewriteRun`, from writes that have them already. */
export function writeRunCommand({ run, ...place }: Omit<RunCommand, "kind">): Uint8Array {
  const writer = new ByteWriter(512 + run.writes.encodedBytes).u8(1).u8(kinds.prewriteRun);
  writer.varint(place.leaseSequence).varint(place.leaseAppliedIndex);
  writeTransactionMeta(writer, run.transaction);
  return writer.timestamp(run.timestamp).varint(run.writes.count).raw(run.writes.encoded).view();
}

interface Decided {
  readonly transactionId: TransactionId;
  readonly outcome: TransactionOutcome;
}

function writeOutcome(writer: ByteWriter, { transactionId, outcome }: Decided): ByteWriter {
  writer.raw(transactionId).boolean(outcome.kind === "committed");
  return outcome.kind === "committed" ? writer.timestamp(outcome.timestamp) : writer;
}

function readOutcome(reader: ByteReader): Decided {
  const transactionId = reader.raw(transactionIdBytes);
  const outcome: TransactionOutcome = reader.boolean()
    ? { kind: "committed", timestamp: reader.timestamp() }
    : { kind: "aborted" };
  return { transactionId, outcome };
}

/** Returns undefined for commands of other kinds. Byte strings are views into the input. */
export function readTransactionCommand(
  kind: number,
  place: CommandPlace,
  reader: ByteReader,
): TransactionCommand | RunCommand | undefined {
  switch (kind) {
    case kinds.prewrite:
    case kinds.prewriteRun: {
      const transaction = readTransactionMeta(reader);
      const timestamp = reader.timestamp();
      const count = reader.varint();
      const rest = reader.raw(reader.remaining);
      const run = kind === kinds.prewriteRun ? WriteRun.read(rest, count) : undefined;
      if (run !== undefined) {
        return { kind: "run", ...place, run: { timestamp, transaction, writes: run } };
      }
      const writes = readWrites(new ByteReader(rest), count);
      return { kind: "prewrite", ...place, transaction, timestamp, writes };
    }
    case kinds.end:
      return {
        kind: "end",
        ...place,
        record: decodeTransactionRecord(reader.raw(reader.remaining)),
      };
    case kinds.resolve: {
      const decided = readOutcome(reader);
      return { kind: "resolve", ...place, ...decided, keys: readResolvedKeys(reader) };
    }
    case kinds.resolveSpan: {
      const decided = readOutcome(reader);
      const span = { start: reader.bytes(), end: reader.bytes() };
      return { kind: "resolveSpan", ...place, ...decided, span };
    }
    case kinds.forget:
      return { kind: "forget", ...place, transactionId: reader.raw(transactionIdBytes) };
    case kinds.decide: {
      const record = decodeTransactionRecord(reader.bytes());
      return { kind: "decide", ...place, record, writes: readWrites(reader, reader.varint()) };
    }
    case kinds.cleanUp:
      return readCleanUp(place, reader);
    default:
      return undefined;
  }
}

function readCleanUp(place: CommandPlace, reader: ByteReader): TransactionCommand {
  const resolves: CommittedKeys[] = [];
  for (let count = reader.varint(); count > 0; count--) {
    const transactionId = reader.raw(transactionIdBytes);
    resolves.push({ transactionId, timestamp: reader.timestamp(), keys: readResolvedKeys(reader) });
  }
  const forgets: TransactionId[] = [];
  for (let count = reader.varint(); count > 0; count--)
    forgets.push(reader.raw(transactionIdBytes));
  return { kind: "cleanUp", ...place, resolves, forgets };
}

function readResolvedKeys(reader: ByteReader): readonly Uint8Array[] {
  const keys: Uint8Array[] = [];
  for (let count = reader.varint(); count > 0; count--) keys.push(reader.bytes());
  if (keys.length > intentsPerCommand) throw new MalformedBytes("too many keys to resolve");
  return keys;
}

function readWrites(reader: ByteReader, count: number): readonly KeyWrite[] {
  const writes: KeyWrite[] = [];
  for (let left = count; left > 0; left--) {
    const key = reader.bytes();
    const length = reader.varint();
    writes.push({ key, value: length === 0 ? undefined : reader.raw(length - 1) });
  }
  return writes;
}

/** The changes that the command makes, and their latest timestamp. */
export interface TransactionEffect extends Pick<
  Apply,
  "batch" | "batches" | "runBatches" | "intents" | "run" | "removedRuns"
> {
  readonly records: NonNullable<Apply["state"]>;
  readonly timestamp: Timestamp | undefined;
}

/**
 * - An intent above its transaction's commit timestamp came from a prewrite that was delivered again after
 *   the transaction was over, because the coordinator commits at or above every timestamp that it was
 *   answered. It is dropped.
 * - A resolve never writes below an existing version of its key. The intent was laid above all of them, its
 *   transaction commits at or above it, and nobody else wrote the key in between.
 * - A reader sees either the intent or the version, because one step replaces one with the other.
 */
export function effectOf(
  command: TransactionCommand | RunCommand,
  store: Store,
): TransactionEffect {
  switch (command.kind) {
    case "run":
      return { run: command.run, records: [], timestamp: command.run.timestamp };
    case "prewrite":
    case "prewriteRun": {
      const { transaction, timestamp, writes } = command;
      const intents = writes.map(({ key, value }) => ({
        key,
        intent: { key, value, timestamp, transaction },
      }));
      return { intents, records: [], timestamp };
    }
    case "end": {
      const { record } = command;
      return { records: [recordWrite(record)], timestamp: record.commitTimestamp };
    }
    case "resolve":
      return resolved(command, intentsOn(store, command.keys), []);
    case "resolveSpan": {
      const { span } = command;
      const singles = store.singleIntentsIn(span, Infinity);
      return resolved(command, singles, [...store.intentRunsIn(span)]);
    }
    case "forget":
      return { records: [recordRemoval(command.transactionId)], timestamp: undefined };
    case "decide": {
      const { record, writes } = command;
      const timestamp = record.commitTimestamp;
      const tag = record.transactionId.subarray(0, transactionTagBytes);
      return { batch: { timestamp, tag, writes }, records: [recordWrite(record)], timestamp };
    }
    case "cleanUp":
      return cleanedUp(command.resolves, command.forgets, store);
  }
}

/** A key has one intent, so it is in one of the batches at most. */
function cleanedUp(
  resolves: readonly CommittedKeys[],
  forgets: readonly TransactionId[],
  store: Store,
): TransactionEffect {
  const intents: IntentWrite[] = [];
  const batches: WriteBatch[] = [];
  let latest: Timestamp | undefined;
  for (const { transactionId, timestamp, keys } of resolves) {
    const outcome = { kind: "committed", timestamp } as const;
    const effect = resolved({ transactionId, outcome }, intentsOn(store, keys), []);
    intents.push(...(effect.intents ?? []));
    if (effect.batch !== undefined) batches.push(effect.batch);
    latest = laterTimestamp(latest ?? timestamp, timestamp);
  }
  return { intents, batches, records: forgets.map(recordRemoval), timestamp: latest };
}

/** Of these intents, those of the transaction are resolved. */
function resolved(
  { transactionId, outcome }: Decided,
  singles: readonly Intent[],
  runs: readonly IntentRun[],
): TransactionEffect {
  const isOwn = ({ transaction }: Intent | IntentRun) => equalBytes(transaction.id, transactionId);
  const [own, ownRuns] = [singles.filter(isOwn), runs.filter(isOwn)];
  const intents = own.map(removalOf);
  const removedRuns = ownRuns.map(({ writes }) => writes);
  const removal = { intents, removedRuns, records: [], timestamp: undefined };
  if (outcome.kind === "aborted") return removal;
  const { timestamp } = outcome;
  const tag = transactionId.subarray(0, transactionTagBytes);
  const counts = (laid: Intent | IntentRun) => !isBefore(timestamp, laid.timestamp);
  const writes = own.filter(counts);
  const runBatches = ownRuns.filter(counts).map((run) => ({ timestamp, tag, writes: run.writes }));
  if (writes.length === 0 && runBatches.length === 0) return removal;
  const batch = { timestamp, tag, writes };
  return { intents, removedRuns, batch, runBatches, records: [], timestamp };
}

function removalOf(intent: Intent): IntentWrite {
  return { key: intent.key, intent: undefined, before: intent };
}

/** The intents that there are on the keys. Mostly one walk finds them, in half the time that it takes to look for each. */
function intentsOn(store: Store, keys: readonly Uint8Array[]): readonly Intent[] {
  const [start] = keys;
  const end = keys.at(-1);
  if (start === undefined || end === undefined) return [];
  const met =
    keys.length < walkedKeysMin
      ? []
      : store.intentsIn({ start, end: keyAfter(end) }, keys.length + 1);
  const found: Intent[] = [];
  let at = 0;
  for (const key of keys) {
    let next = met[at];
    while (next !== undefined && compareBytes(next.key, key) < 0) next = met[++at];
    // Where it comes to others, or to its end, the walk says nothing of the key.
    const intent = next !== undefined && equalBytes(next.key, key) ? next : store.intentAt(key);
    if (intent !== undefined) found.push(intent);
  }
  return found;
}

/** For fewer keys a walk is not worth its start. */
const walkedKeysMin = 8;

function bytesExpected(command: TransactionCommand): number {
  let bytes = 512;
  if ("writes" in command) {
    for (const { key, value } of command.writes) bytes += key.length + (value?.length ?? 0) + 10;
  } else if (command.kind === "resolve") {
    for (const key of command.keys) bytes += key.length + 3;
  }
  return bytes;
}
