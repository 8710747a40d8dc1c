/**
 * An entry of a range's log in the shared log. It has the same shape as Raft's Entry, but this folder does
 * not import that: the log does not know what commands mean.
 */
export interface LogEntry {
  readonly index: number;
  readonly term: number;
  readonly kind: "command" | "configuration";
  readonly command: Uint8Array;
}

/** What a replica must remember about elections. It has the same shape as Raft's HardState. */
export interface LogHardState {
  readonly term: number;
  readonly vote: number;
  readonly commit: number;
}

/** Names the last entry that is gone from the front of a log. Both 0 for a log that lost nothing. */
export interface LogPosition {
  readonly index: number;
  readonly term: number;
}

export const logStart: LogPosition = { index: 0, term: 0 };
export const emptyHardState: LogHardState = { term: 0, vote: 0, commit: 0 };

/** Index, term, kind and length, roughly as they are encoded; also keeps empty entries from being free. */
export const entryOverheadBytes = 12;

export function logEntryBytes(entry: LogEntry): number {
  return entry.command.length + entryOverheadBytes;
}
