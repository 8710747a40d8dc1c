import { assert } from "#base/assert.ts";
import { copyStart } from "#base/bytes.ts";
import { entryOverheadBytes, type LogEntry } from "./log-entry.ts";

const blockBytesMin = 256;
const blockBytesMax = 64 * 1024;
/** A longer command is a block by itself. */
const sharingBytesMax = blockBytesMax / 8;
/** A longer command is never copied, since that would hold the event loop. */
const copiedBytesMax = 1024 * 1024;

/**
 * Neighbouring log entries of one term and kind, with their commands in one piece of memory.
 *
 * A command arrives as a view into Node's pool of buffers, or into what a socket has read, and keeps all of that alive: a hundred
 * times its own size where writes are rare among reads. Entries stay for minutes, so their commands are copied here.
 *
 * Invariant: bytes are written once, so a command that was handed out never changes.
 */
export class EntryBlock {
  readonly firstIndex: number;
  readonly term: number;
  readonly #kind: LogEntry["kind"];
  readonly #memory: ArrayBufferLike;
  /** Where each command begins in the memory, and where the last one ends. */
  readonly #bounds: number[];
  /** All of the memory, as long as the block takes more entries. */
  #room: Uint8Array | undefined;

  /** `logBytes`: the size of the log so far. Blocks grow with it, since most ranges have only a few entries. */
  constructor(first: LogEntry, logBytes: number) {
    this.firstIndex = first.index;
    this.term = first.term;
    this.#kind = first.kind;
    const { command } = first;
    const { length } = command;
    const isLong = length > sharingBytesMax;
    if (isLong && (length > copiedBytesMax || command.buffer.byteLength <= 2 * length)) {
      this.#memory = command.buffer;
      this.#bounds = [command.byteOffset, command.byteOffset + length];
      return;
    }
    const size = isLong
      ? length
      : Math.min(blockBytesMax, length + Math.max(blockBytesMin, logBytes));
    this.#room = Buffer.allocUnsafeSlow(size);
    this.#room.set(command);
    this.#memory = this.#room.buffer;
    this.#bounds = [0, length];
  }

  /** The index behind its last entry. */
  get endIndex(): number {
    return this.firstIndex + this.#bounds.length - 1;
  }

  /** False if the entry needs another block. */
  add({ index, term, kind, command }: LogEntry): boolean {
    const room = this.#room;
    if (room === undefined || term !== this.term || kind !== this.#kind) return false;
    const start = this.#startOf(index);
    if (start + command.length > room.length) return false;
    copyStart(command, command.length, room, start);
    this.#bounds.push(start + command.length);
    return true;
  }

  entry(index: number): LogEntry {
    const start = this.#startOf(index);
    const command = Buffer.from(this.#memory, start, this.#startOf(index + 1) - start);
    return { index, term: this.term, kind: this.#kind, command };
  }

  /** Of those entries of [low, high) that it has, by `logEntryBytes`. */
  bytesOf(low: number, high: number): number {
    const [from, to] = [Math.max(low, this.firstIndex), Math.min(high, this.endIndex)];
    if (from >= to) return 0;
    return this.#startOf(to) - this.#startOf(from) + (to - from) * entryOverheadBytes;
  }

  /** Their room is not used again. */
  dropFrom(index: number): void {
    this.#bounds.length = index - this.firstIndex + 1;
    this.#room = undefined;
  }

  #startOf(index: number): number {
    const start = this.#bounds[index - this.firstIndex];
    assert(start !== undefined, "entry % is not in its block", index);
    return start;
  }
}
