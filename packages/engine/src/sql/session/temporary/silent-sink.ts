import { notSupported } from "#base/errors.ts";
import type { CopyPieces, Notice, ResultSink } from "#sql/session/protocol.ts";
import type { Row } from "#sql/types/datum.ts";

/** For statements that a node runs for itself. */
export class SilentSink implements ResultSink {
  readonly hasFlushed = false;

  row(_row: Row): boolean {
    return true;
  }

  prepareRow(): undefined {
    return undefined;
  }

  drained(): Promise<void> {
    return Promise.resolve();
  }

  copyIn(): CopyPieces {
    throw notSupported("COPY without a client");
  }

  copyData(): boolean {
    return true;
  }

  columns(): void {}
  copyOut(): void {}

  copyRow(): boolean {
    return true;
  }
  copyDone(): void {}
  complete(): void {}
  empty(): void {}
  notice(_notice: Notice): void {}
  parameterStatus(): void {}
  restart(): void {}
  takeBackBind(): void {}
}
