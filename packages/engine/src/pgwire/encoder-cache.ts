import type { OutputColumn } from "#sql/bind/query-plan.ts";
import type { FormatSettings, InputContext } from "#sql/types/format-settings.ts";
import { writeRowDescription } from "./backend-messages.ts";
import { expandFormats } from "./frontend-messages.ts";
import type { MessageWriter } from "./message-writer.ts";
import { RowEncoder } from "./row-encoder.ts";

interface Entry {
  readonly sentFormats: readonly (0 | 1)[];
  readonly settings: FormatSettings;
  readonly encoder: RowEncoder | undefined;
}

interface Description {
  readonly sentFormats: readonly (0 | 1)[];
  readonly encoding: MessageWriter["encoding"];
  readonly message: Uint8Array;
}

const allText: readonly (0 | 1)[] = [];

/**
 * Keeps the last row encoder and RowDescription of each list of columns. A prepared statement describes its result
 * with the same list each time, so its executions share one encoder.
 */
export class EncoderCache {
  readonly #entries = new WeakMap<readonly OutputColumn[], Entry>();
  readonly #descriptions = new WeakMap<readonly OutputColumn[], Description>();

  /** libpq asks for it with every execution. */
  describe(
    writer: MessageWriter,
    columns: readonly OutputColumn[],
    sentFormats: readonly (0 | 1)[] = allText,
  ): void {
    const { encoding } = writer;
    const kept = this.#descriptions.get(columns);
    if (kept !== undefined && kept.encoding === encoding && isSame(kept.sentFormats, sentFormats)) {
      writer.bytes(kept.message);
      return;
    }
    const mark = writer.mark();
    writeRowDescription(writer, columns, this.#formats(columns, sentFormats));
    this.#descriptions.set(columns, { sentFormats, encoding, message: writer.copySince(mark) });
  }

  /** One format per column; 08P01 when Bind gave the wrong number. */
  #formats(columns: readonly OutputColumn[], sentFormats: readonly (0 | 1)[]): readonly (0 | 1)[] {
    return expandFormats(sentFormats, columns.length, (sent) => {
      return `bind message has ${sent} result formats but query has ${columns.length} columns`;
    });
  }

  get(
    columns: readonly OutputColumn[],
    sentFormats: readonly (0 | 1)[] = allText,
    context: InputContext,
  ): RowEncoder {
    const kept = this.#entries.get(columns);
    if (
      kept?.encoder !== undefined &&
      kept.settings === context.format &&
      isSame(kept.sentFormats, sentFormats)
    ) {
      return kept.encoder;
    }
    const formats = this.#formats(columns, sentFormats);
    const encoder = new RowEncoder(columns, formats, context);
    // Objects that a text names may be renamed between two statements.
    const mayKeep = columns.every(({ type: { text } }) =>
      ["nothing", "settings"].includes(text.dependsOn),
    );
    this.#entries.set(columns, {
      sentFormats,
      settings: context.format,
      encoder: mayKeep ? encoder : undefined,
    });
    return encoder;
  }
}

function isSame(a: readonly (0 | 1)[], b: readonly (0 | 1)[]): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}
