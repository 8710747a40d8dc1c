import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import type { StorageFormat } from "#base/storage-format.ts";
import type { ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import { decodeSchema, decodeTable, encodeRecord } from "#catalog/record.ts";
import { decodeKnobChange, encodeKnobChange } from "#cluster/knob-log.ts";
import { decodeLivenessFrame, encodeLivenessFrame } from "#cluster/liveness-frames.ts";
import { decodeNodeRecord, encodeNodeRecord } from "#cluster/node-record.ts";
import { decodeRequest, encodeRequest } from "#kv/request-codec.ts";
import { decodeResponse, encodeResponse } from "#kv/response-codec.ts";
import {
  decodeConfigurationChange,
  encodeConfigurationChange,
  readMessage,
  writeMessage,
} from "#raft/message-codec.ts";
import type { Message } from "#raft/message.ts";
import { decodeClosedFrame, encodeClosedFrame } from "#range/closed-timestamp-frames.ts";
import {
  decodeCommand,
  encodeLeaseCommand,
  encodeSplitCommand,
  encodeThresholdCommand,
  encodeWriteCommand,
} from "#range/command.ts";
import { encodeMergingCommand } from "#range/merge.ts";
import {
  decodeRangeDescriptor,
  encodeRangeDescriptor,
  type RangeDescriptor,
} from "#range/range-descriptor.ts";
import { encodeSnapshotHeader, decodeSnapshotHeader } from "#range/snapshot-frames.ts";
import { writeTransactionCommand } from "#range/transaction-command.ts";
import { decodeCallFrame, encodeCallFrame } from "#runtime/call-frames.ts";
import { TableCodec } from "#sql/execute/row-codec.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { readLogRecord, writeLogRecord } from "#storage/log-record.ts";
import { readChunk, startChunk } from "#storage/snapshot-chunk.ts";
import {
  decodeHistory,
  decodeNewest,
  encodeHistory,
  encodeNewest,
} from "#storage/version-codec.ts";
import { encodeWriteBatch } from "#storage/write-batch.ts";

/** One thing that nodes store or send, small, with every kind of field. */
export interface Sample {
  readonly name: string;
  /** What was written. */
  readonly value: unknown;
  readonly encode: (format: StorageFormat) => Uint8Array | readonly Uint8Array[];
  readonly decode: (bytes: Buffer) => unknown;
}

function sample<Value>(
  name: string,
  value: Value,
  encode: (value: Value, format: StorageFormat) => Uint8Array | readonly Uint8Array[],
  decode: (bytes: Buffer) => unknown,
): Sample {
  return { name, value, encode: (format) => encode(value, format), decode };
}

const key = Buffer.from("0201a1", "hex");
const nextKey = Buffer.from("0201a2", "hex");
const value = Buffer.from("a row");
const span = { start: key, end: nextKey };
const timestamp = { wallMs: 1_750_000_000_123, logical: 5 };
const later = { wallMs: 1_750_000_005_000, logical: 0 };
const place = { leaseSequence: 7, leaseAppliedIndex: 300 };
const tag = Buffer.from("0102030405060708", "hex");
const transaction = {
  id: Buffer.from("0102030405060708090a0b0c0d0e0f10", "hex"),
  anchorKey: key,
  startTimestamp: timestamp,
  expiration: later,
  label: "psql: UPDATE t",
};
const writes = [
  { key, value },
  { key: nextKey, value: undefined },
];
const descriptor: RangeDescriptor = {
  rangeId: 12,
  span,
  generation: 4,
  replicas: [
    { nodeId: 1, replicaId: 1, role: "voter" },
    { nodeId: 3, replicaId: 5, role: "learner" },
  ],
  nextReplicaId: 6,
};
const right = { ...descriptor, rangeId: 13, span: { start: nextKey, end: undefined } };

function column(id: number, name: string, oid: number, more: Partial<ColumnDescriptor> = {}) {
  return {
    id,
    name,
    type: { oid, typmod: -1 },
    notNull: id === 1,
    defaultSql: undefined,
    missingValue: undefined,
    hidden: false,
    comment: undefined,
    ...more,
  };
}

const table: TableDescriptor = {
  id: 16_384,
  schemaId: 2_200,
  schemaName: "public",
  name: "orders",
  version: 3,
  owner: "datafusion",
  columns: [
    column(1, "id", oids.int8),
    column(2, "note", oids.text, { defaultSql: "'new'::text", comment: "for people" }),
    column(3, "paid", oids.bool, { missingValue: "AA==" }),
  ],
  nextColumnId: 5,
  primaryIndex: {
    id: 1,
    oid: 16_385,
    constraintOid: 16_386,
    name: "orders_pkey",
    unique: true,
    columnIds: [1],
    hashBuckets: 16,
    isConstraint: true,
    isPrimary: true,
  },
  secondaryIndexes: [
    {
      id: 2,
      oid: 16_387,
      constraintOid: 0,
      name: "orders_note",
      unique: false,
      columnIds: [2],
      columnOrders: [{ descending: true, nullsFirst: true }],
      isConstraint: false,
      isPrimary: false,
    },
  ],
  nextIndexId: 3,
  checks: [{ oid: 16_388, name: "orders_id_check", conditionSql: "(id > 0)", columnIds: [1] }],
  comment: undefined,
};
const rows = new TableCodec(table);

const message = (of: Message): Sample =>
  sample(
    `raft ${of.kind}`,
    of,
    (one) => {
      const writer = new ByteWriter();
      writeMessage(writer, one);
      return writer.finish();
    },
    (bytes) => readMessage(new ByteReader(bytes)),
  );

const command = (name: string, bytes: Uint8Array, decoded: object): Sample =>
  sample(
    `command ${name}`,
    decoded,
    () => bytes,
    (read) => decodeCommand(read),
  );

const peers = { from: 1, to: 3, term: 7 };
const batch = { timestamp, tag, writes };
const record = {
  transactionId: transaction.id,
  anchorKey: key,
  commitTimestamp: later,
  expiration: later,
  writtenSpans: [span],
};
const lease = { sequence: 7, replicaId: 1, nodeId: 1, start: timestamp };
const configuration = {
  voters: [1, 2],
  votersOutgoing: [],
  learners: [5],
  learnersNext: [],
  autoLeave: false,
};

const stored: readonly Sample[] = [
  sample(
    "log record",
    {
      place: { sequence: 900, durableSequence: 890 },
      record: {
        kind: "append" as const,
        rangeId: 12,
        truncated: { index: 40, term: 6 },
        hardState: { term: 7, vote: 1, commit: 41 },
        entries: [
          { index: 42, term: 7, kind: "command" as const, command: value },
          { index: 43, term: 7, kind: "configuration" as const, command: tag },
        ],
      },
    },
    (one) => {
      const writer = new ByteWriter();
      Array.from(writeLogRecord(writer, one.place, one.record));
      return writer.finish();
    },
    (bytes) => {
      const found = readLogRecord(bytes, 0, () => true);
      return found === undefined ? undefined : { place: found.place, record: found.record };
    },
  ),
  sample(
    "newest version",
    { timestamp, tag, value },
    (version, format) => encodeNewest(key, version, format),
    decodeNewest,
  ),
  sample(
    "newest tombstone",
    { timestamp, tag, value: undefined },
    (version, format) => encodeNewest(key, version, format),
    decodeNewest,
  ),
  sample(
    "older version",
    { timestamp, tag, value },
    (version, format) => encodeHistory(key, version, format),
    (bytes) => decodeHistory(bytes, timestamp),
  ),
  sample(
    "snapshot chunk",
    [["newest", key, value]] as const,
    ([[table, rowKey, row]], format) =>
      startChunk(table, 64, format).bytes(rowKey).bytes(row).finish(),
    (bytes) => {
      const found: unknown[] = [];
      readChunk(bytes, (...row) => found.push(row));
      return found;
    },
  ),
  sample("table", table, encodeRecord, decodeTable),
  sample(
    "schema",
    { id: 16_400, name: "sales", owner: "datafusion", comment: undefined },
    encodeRecord,
    decodeSchema,
  ),
  sample(
    "row",
    [5n, "a note", null],
    (row) => rows.value(row),
    (bytes) => rows.decoder([1, 2, 3]).decode(rows.primaryKey([5n, "a note", null]), bytes),
  ),
  sample("range descriptor", descriptor, encodeRangeDescriptor, decodeRangeDescriptor),
  sample(
    "node record",
    {
      nodeId: 3,
      addresses: { grpc: "a:15051", sql: "a:55432", health: "a:18081" },
      locality: new Map([["zone", "z1"]]),
      version: "0.1.0",
      membership: "active" as const,
      isDraining: true,
    },
    encodeNodeRecord,
    decodeNodeRecord,
  ),
  sample(
    "knob change",
    {
      version: 9,
      name: "dml_max_inflight_reads",
      nodeId: undefined,
      value: "64",
      previousValue: "256",
      changedAtMs: timestamp.wallMs,
      actor: "ada",
      reason: "slow",
      expiresAtMs: later.wallMs,
      guard: { metric: "tx_conflict_count", isAbove: true, bound: 1.5, isRate: true },
      ends: undefined,
    },
    encodeKnobChange,
    decodeKnobChange,
  ),
];

const commands: readonly Sample[] = [
  command("lease", encodeLeaseCommand(lease), { kind: "lease", lease }),
  command("write", encodeWriteCommand(place, encodeWriteBatch(batch)), {
    kind: "write",
    ...place,
    batch,
  }),
  command("split", encodeSplitCommand(place, { left: descriptor, right, timestamp }), {
    kind: "split",
    ...place,
    split: { left: descriptor, right, timestamp },
  }),
  command("threshold", encodeThresholdCommand(place, timestamp), {
    kind: "threshold",
    ...place,
    threshold: timestamp,
  }),
  command("bump", encodeMergingCommand(place, { kind: "bump", generation: 5 }), {
    kind: "bump",
    ...place,
    generation: 5,
  }),
  ...[
    { kind: "prewrite" as const, ...place, transaction, timestamp, writes },
    { kind: "end" as const, ...place, record },
    {
      kind: "resolve" as const,
      ...place,
      transactionId: transaction.id,
      outcome: { kind: "committed" as const, timestamp: later },
      keys: [key],
    },
    { kind: "forget" as const, ...place, transactionId: transaction.id },
  ].map((one) => command(one.kind, writeTransactionCommand(one), one)),
];

const messages: readonly Sample[] = [
  message({
    kind: "append",
    ...peers,
    previousIndex: 41,
    previousTerm: 6,
    commit: 41,
    entries: [{ index: 42, term: 7, kind: "command", command: value }],
  }),
  message({
    kind: "appendResponse",
    ...peers,
    index: 42,
    rejected: true,
    hintIndex: 40,
    hintTerm: 6,
    supportEpoch: 2,
  }),
  message({ kind: "heartbeat", ...peers, commit: 42, quiesce: true }),
  message({ kind: "heartbeatResponse", ...peers, supportEpoch: 2 }),
  message({ kind: "preVote", ...peers, lastIndex: 42, lastTerm: 7 }),
  message({ kind: "preVoteResponse", ...peers, granted: true, commit: 42, commitTerm: 7 }),
  message({ kind: "vote", ...peers, lastIndex: 42, lastTerm: 7, isTransfer: true }),
  message({ kind: "voteResponse", ...peers, granted: true }),
  message({ kind: "snapshot", ...peers, snapshot: { index: 42, term: 7, configuration } }),
  message({ kind: "timeoutNow", ...peers }),
  message({ kind: "relinquish", ...peers }),
  sample(
    "configuration change",
    {
      transition: "joint" as const,
      steps: [{ kind: "addVoter" as const, peer: 5 }],
      context: value,
    },
    encodeConfigurationChange,
    decodeConfigurationChange,
  ),
  sample(
    "snapshot header",
    {
      rangeId: 12,
      span,
      message: {
        kind: "snapshot" as const,
        ...peers,
        snapshot: { index: 42, term: 7, configuration },
      },
      bytesExpected: 1_000,
      state: [{ name: "lease", value }],
    },
    (header) => encodeSnapshotHeader(77, header),
    (bytes) => decodeSnapshotHeader(bytes).header,
  ),
  sample(
    "closed timestamps",
    {
      kind: "closed" as const,
      incarnation: 2,
      sequence: 9,
      isWhole: false,
      closed: timestamp,
      changed: [{ rangeId: 12, ...place }],
      gone: [13],
    },
    encodeClosedFrame,
    decodeClosedFrame,
  ),
  sample(
    "heartbeat",
    {
      kind: "heartbeat" as const,
      incarnation: 2,
      clock: timestamp,
      until: later,
      sentAtMs: 12.5,
      report: {
        health: "degraded" as const,
        healthDetail: "disk space: full",
        startedAtMs: 1_000,
        residentBytes: 2_000,
        cpuFraction: 0.5,
        sqlConnections: 3,
        statementsPerSecond: 4.5,
        diskUsedFraction: 1,
        leaseCount: 5,
        replicaCount: 6,
        requestsPerSecond: 7.5,
      },
    },
    encodeLivenessFrame,
    decodeLivenessFrame,
  ),
  sample(
    "support",
    {
      kind: "support" as const,
      incarnation: 2,
      clock: timestamp,
      epoch: 3,
      until: later,
      echoedSentAtMs: 12.5,
      wallMs: 13.5,
      mayVote: true,
    },
    encodeLivenessFrame,
    decodeLivenessFrame,
  ),
  sample(
    "call",
    {
      kind: "request" as const,
      session: 5,
      number: 300,
      method: "kv.execute",
      execution: "1-t8k2d1-4f",
      payload: value,
    },
    encodeCallFrame,
    decodeCallFrame,
  ),
  ...[
    { kind: "get" as const, timestamp, uncertaintyLimit: later, keys: [key] },
    {
      kind: "scan" as const,
      timestamp: undefined,
      uncertaintyLimit: later,
      span,
      rowsMax: 10,
      bytesMax: 1_000,
      reverse: true,
      ignoring: [transaction.id],
    },
    {
      kind: "commit" as const,
      tag,
      startTimestamp: timestamp,
      readTimestamp: timestamp,
      readSpans: [span],
      expected: [{ since: timestamp, spans: [span], onlyRemovals: true, areApart: true }],
      writes: [{ key, value, mustBeAbsent: true, since: timestamp }],
      deadline: later,
      isRepeated: false,
      label: "psql",
      notAfter: later,
    },
    {
      kind: "prewrite" as const,
      transaction,
      readTimestamp: timestamp,
      writes: [{ key, value: undefined, mustBeAbsent: false, since: undefined }],
      deadline: later,
      isRepeated: true,
    },
    { kind: "push" as const, transaction, waitMs: 500, above: later },
    {
      kind: "lock" as const,
      owner: { transactionId: transaction.id, nodeId: 1, processId: 44, label: "psql" },
      keys: [key],
      strength: "update" as const,
      savepoints: 1,
      conflict: "skip" as const,
      waitMs: 100,
      ended: [transaction.id],
    },
  ].map((request) =>
    sample(
      `request ${request.kind}`,
      { clock: timestamp, rangeId: 12, request },
      encodeRequest,
      decodeRequest,
    ),
  ),
  ...[
    { kind: "values" as const, values: [value, undefined], timestamp, isCertain: true },
    { kind: "rows" as const, rows: [{ key, value }], rest: span, timestamp, isCertain: false },
    { kind: "committed" as const, timestamp },
    { kind: "conflict" as const, key, timestamp, other: "psql" },
    { kind: "notLeaseholder" as const, leaseholder: 3, descriptor },
  ].map((response) =>
    sample(
      `response ${response.kind}`,
      { clock: timestamp, response },
      encodeResponse,
      decodeResponse,
    ),
  ),
];

export const samples: readonly Sample[] = [...stored, ...commands, ...messages];
