import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { readRangeDescriptor, writeRangeDescriptor } from "#range/range-descriptor.ts";
import type { ReplicaReport } from "./cluster-view.ts";

/** Releases that know only the first send an empty question, and read none. So an answer has the format that its question shows. */
const formats = { all: 1, changes: 2 } as const;
const raftStates = ["leader", "candidate", "follower", "learner"] as const;

/** A state of a node's reports. */
export interface ReportsMark {
  /** Tells one run of the node from all others. Never 0. */
  readonly run: number;
  /** Grows with every change of the reports. */
  readonly revision: number;
}

export const noMark: ReportsMark = { run: 0, revision: 0 };

export interface ReportsAnswer {
  readonly mark: ReportsMark;
  /** Otherwise it has those that changed since the mark of the question, and the others still hold. */
  readonly isWhole: boolean;
  /** By the reporting node's wall clock. */
  readonly atMs: number;
  readonly reports: readonly ReplicaReport[];
}

export function encodeQuestion({ run, revision }: ReportsMark): Uint8Array {
  return new ByteWriter().varint(run).varint(revision).finish();
}

/** Undefined if the asker takes all reports only. */
export function decodeQuestion(bytes: Uint8Array): ReportsMark | undefined {
  if (bytes.length === 0) return undefined;
  const reader = new ByteReader(bytes);
  return { run: reader.varint(), revision: reader.varint() };
}

export function encodeAnswer(answer: ReportsAnswer, question: ReportsMark | undefined): Uint8Array {
  const { mark, isWhole, atMs, reports } = answer;
  const writer = new ByteWriter();
  if (question === undefined) writer.u8(formats.all);
  else
    writer.u8(formats.changes).varint(mark.run).varint(mark.revision).boolean(isWhole).varint(atMs);
  writer.varint(reports.length);
  for (const report of reports) {
    writer
      .varint(report.rangeId)
      .varint(report.nodeId)
      .varint(report.replicaId)
      .u8(raftStates.indexOf(report.raftState))
      .boolean(report.isLeaseholder)
      .varint(report.term)
      .varint(report.appliedIndex)
      .varint(report.commitIndex)
      .varint(report.lastIndex)
      .varint(report.recordCount)
      .varint(report.sizeBytes)
      .f64(report.readsPerSecond)
      .f64(report.writesPerSecond);
    if (question === undefined) writer.varint(atMs);
    writeRangeDescriptor(writer, report.descriptor);
  }
  return writer.finish();
}

export function decodeAnswer(bytes: Uint8Array): ReportsAnswer {
  const reader = new ByteReader(bytes);
  const format = reader.u8();
  if (format !== formats.all && format !== formats.changes) {
    throw new MalformedBytes(`replica report format ${format}`);
  }
  const hasMark = format === formats.changes;
  const mark = hasMark ? { run: reader.varint(), revision: reader.varint() } : noMark;
  const isWhole = !hasMark || reader.boolean();
  let atMs = hasMark ? reader.varint() : 0;
  const reports: ReplicaReport[] = [];
  for (let count = reader.varint(); count > 0; count--) {
    const figures = readFigures(reader);
    if (!hasMark) atMs = reader.varint();
    reports.push({ ...figures, descriptor: readRangeDescriptor(reader) });
  }
  reader.expectEnd();
  return { mark, isWhole, atMs, reports };
}

function readFigures(reader: ByteReader): Omit<ReplicaReport, "descriptor"> {
  const rangeId = reader.varint();
  const nodeId = reader.varint();
  const replicaId = reader.varint();
  const raftState = raftStates[reader.u8()];
  if (raftState === undefined) throw new MalformedBytes("raft state");
  return {
    rangeId,
    nodeId,
    replicaId,
    raftState,
    isLeaseholder: reader.boolean(),
    term: reader.varint(),
    appliedIndex: reader.varint(),
    commitIndex: reader.varint(),
    lastIndex: reader.varint(),
    recordCount: reader.varint(),
    sizeBytes: reader.varint(),
    readsPerSecond: reader.f64(),
    writesPerSecond: reader.f64(),
  };
}
