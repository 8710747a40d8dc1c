import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import { decodeRecord, decodeTable, encodeRecord } from "#catalog/record.ts";
import type { Row } from "#sql/types/datum.ts";
import type { FormatSettings } from "#sql/types/format-settings.ts";
import { readSpilledRow, writeSpilledRow } from "#sql/types/spilled-datum.ts";
import type { SentAggregate, SentExpression } from "./sent-expression.ts";

/** What is done with each row of a table. Slots are places in `columnIds`. */
export interface TaskPlan {
  readonly columnIds: readonly number[];
  readonly filter?: SentExpression | undefined;
  /** Absent: the outcome has the rows that pass. */
  readonly grouping?: TaskGrouping | undefined;
}

/** The outcome has a row for each group: its values in these slots, then the partial state of each aggregate. */
export interface TaskGrouping {
  readonly slots: readonly number[];
  readonly aggregates: readonly SentAggregate[];
}

/** All that a node needs for it, so that it asks neither its catalog nor a session. */
export interface Task {
  readonly table: TableDescriptor;
  readonly plan: TaskPlan;
  readonly format: FormatSettings;
  readonly constants: Row;
}

export interface Outcome {
  /** Of the rows that the filter has left. */
  readonly passedCount: number;
  readonly rows: readonly Row[];
}

/** A few long values may make a larger one. It is better to send their rows as they are stored. */
const outcomeBytesMax = 4 * 1024 * 1024;

export function encodeTask({ table, plan, format, constants }: Task): Uint8Array {
  const writer = new ByteWriter(1_024);
  writer.bytes(encodeRecord(table)).bytes(encodeRecord(plan)).bytes(encodeRecord(format));
  writeSpilledRow(writer, constants);
  return writer.finish();
}

export function decodeTask(bytes: Uint8Array): Task {
  const reader = new ByteReader(bytes);
  const table = decodeTable(reader.bytes());
  const plan = decodeRecord(reader.bytes()) as TaskPlan;
  const format = decodeRecord(reader.bytes()) as FormatSettings;
  const constants = readSpilledRow(reader);
  reader.expectEnd();
  return { table, plan, format, constants };
}

/** Undefined: it is too large. */
export function encodeOutcome({ passedCount, rows }: Outcome): Uint8Array | undefined {
  const writer = new ByteWriter(1_024).varint(passedCount);
  for (const row of rows) {
    writeSpilledRow(writer, row);
    if (writer.length > outcomeBytesMax) return undefined;
  }
  return writer.finish();
}

export function decodeOutcome(bytes: Uint8Array): Outcome {
  const reader = new ByteReader(bytes);
  const passedCount = reader.varint();
  const rows: Row[] = [];
  while (reader.remaining > 0) rows.push(readSpilledRow(reader));
  return { passedCount, rows };
}
