import { allSteps } from "#base/steps.ts";
import type { CopyFormat } from "#sql/bind/copy-format.ts";
import { clientEncoding, utf8Pieces, type TextPieces } from "#sql/types/client-encoding.ts";
import { fieldsOf, type CopyFields } from "./copy-fields.ts";
import { CopyLines } from "./copy-lines.ts";
import type { PlainLines } from "./copy-plain-lines.ts";

/**
 * Turns the client's data into lines, and lines into fields. Pieces may end anywhere, even inside a
 * character. Lines before invalid bytes are returned first.
 */
export class CopyReader {
  readonly #format: CopyFormat;
  readonly #pieces: TextPieces;
  readonly #lines: CopyLines;

  /** `encoding`: of the bytes, by PostgreSQL's name. */
  constructor(format: CopyFormat, encoding = "UTF8") {
    this.#format = format;
    this.#pieces = clientEncoding(encoding)?.pieces() ?? utf8Pieces();
    this.#lines = new CopyLines(format);
  }

  /** The number of the present line in messages. */
  get lineNumber(): number {
    return this.#lines.lineNumber;
  }

  /** No line has come yet. */
  get isEmpty(): boolean {
    return this.#lines.count === 0;
  }

  /** The present line is the first. */
  get isAtStart(): boolean {
    return this.#lines.count === 1;
  }

  /** The lines that a piece completes; without a piece, at the end, what is left. */
  lines(piece: Uint8Array | undefined): Iterable<string> {
    const { text, error } = this.#pieces.decode(piece);
    const lines = this.#lines.cut(text, piece === undefined && error === undefined);
    return error === undefined ? lines : before(lines, error);
  }

  /** See CopyLines. */
  takePlain(plain: PlainLines): string | undefined {
    return this.#lines.takePlain(plain);
  }

  fields(line: string): CopyFields {
    return allSteps(fieldsOf(line, this.#format));
  }
}

function* before(lines: Iterable<string>, error: unknown): Generator<string> {
  yield* lines;
  throw error;
}
