import { assert } from "#base/assert.ts";
import type { Steps } from "#base/steps.ts";
import type { OutputColumn } from "#sql/bind/query-plan.ts";
import type { CopyPieces, Notice, ResultSink } from "#sql/session/protocol.ts";
import type { Row } from "#sql/types/datum.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import {
  copyDataType,
  dataRowType,
  writeCommandComplete,
  writeCopyData,
  writeCopyDone,
  writeCopyResponse,
  writeEmptyQueryResponse,
  writeNotice,
  writeParameterStatus,
} from "./backend-messages.ts";
import { EncoderCache } from "./encoder-cache.ts";
import type { Output } from "./output.ts";
import type { RowEncoder } from "./row-encoder.ts";

const allBinary = [1] as const;

/** Turns what a session reports into messages. One per connection; `begin` starts each call. */
export class ResultWriter implements ResultSink {
  readonly takesPlaces = true;
  readonly #output: Output;
  readonly #context: () => InputContext;
  readonly #nextCopyPiece: (signal: AbortSignal) => Promise<Uint8Array | undefined>;
  readonly #adoptEncoding: () => void;
  /** Texts that share a plan describe their results with the same list of columns. */
  readonly #encoders = new EncoderCache();
  #encoder: RowEncoder | undefined;

  /** `context`: the session's present output context. `adoptEncoding` is called when the client's may have changed. */
  constructor(
    output: Output,
    from: {
      readonly context: () => InputContext;
      readonly adoptEncoding: () => void;
      readonly nextCopyPiece: (signal: AbortSignal) => Promise<Uint8Array | undefined>;
    },
  ) {
    this.#output = output;
    this.#context = from.context;
    this.#adoptEncoding = from.adoptEncoding;
    this.#nextCopyPiece = from.nextCopyPiece;
  }

  /** `encoder` is given in the extended protocol; in the simple one `columns` makes it. */
  begin(encoder: RowEncoder | undefined): void {
    this.#encoder = encoder;
    this.#output.beginCall();
  }

  finish(): void {
    this.#adoptEncoding();
    this.#encoder = undefined;
    this.#output.endCall();
  }

  get hasFlushed(): boolean {
    return this.#output.hasCallFlushed;
  }

  holdBack(extent?: "all"): void {
    this.#output.holdBack(extent);
  }

  restart(): void {
    assert(!this.hasFlushed, "rows that have left cannot be taken back");
    this.#output.restartCall();
  }

  takeBackBind(): void {
    this.#output.takeBackBind();
  }

  columns(columns: readonly OutputColumn[], isBinary = false): void {
    const formats = isBinary ? allBinary : undefined;
    this.#adoptEncoding();
    this.#encoders.describe(this.#output.writer, columns, formats);
    this.#encoder = this.#encoders.get(columns, formats, this.#context());
  }

  row(row: Row): boolean {
    return this.#writeRow(dataRowType, row, undefined);
  }

  #writeRow(type: number, row: Row, before: Uint8Array | undefined): boolean {
    assert(this.#encoder !== undefined, "columns are known before the first row");
    this.#encoder.write(this.#output.writer, row, type, before);
    return this.#output.flushWhenFull();
  }

  prepareRow(row: Row): Steps<void> | undefined {
    return this.#encoder?.prepare(row);
  }

  drained(): Promise<void> {
    return this.#output.drained();
  }

  copyIn(columnCount: number, isBinary: boolean, signal: AbortSignal): CopyPieces {
    writeCopyResponse(this.#output.writer, "in", columnCount, isBinary);
    // The client sends nothing before it has this.
    this.#output.flush();
    return { next: () => this.#nextCopyPiece(signal) };
  }

  copyOut(columns: readonly OutputColumn[], isBinary: boolean): void {
    this.#adoptEncoding();
    writeCopyResponse(this.#output.writer, "out", columns.length, isBinary);
    if (isBinary) this.#encoder = this.#encoders.get(columns, allBinary, this.#context());
  }

  copyData(line: string | Uint8Array): boolean {
    writeCopyData(this.#output.writer, line);
    return this.#output.flushWhenFull();
  }

  copyRow(row: Row, before: Uint8Array | undefined): boolean {
    return this.#writeRow(copyDataType, row, before);
  }

  copyDone(): void {
    writeCopyDone(this.#output.writer);
  }

  complete(commandTag: string): void {
    writeCommandComplete(this.#output.writer, commandTag);
  }

  empty(): void {
    writeEmptyQueryResponse(this.#output.writer);
  }

  notice(notice: Notice): void {
    writeNotice(this.#output.writer, notice);
  }

  parameterStatus(name: string, value: string): void {
    writeParameterStatus(this.#output.writer, name, value);
  }
}
