import { SqlError } from "#base/errors.ts";
import { frontend } from "./frontend-messages.ts";
import { MalformedMessage, type MessageReader } from "./message-reader.ts";

/** Many clients send a message for each row. To take each by itself would cost a third of a load's time. */
const pieceBytesMax = 32 * 1024;

/** What a client's message means in the middle of COPY FROM STDIN: a piece of the data, or what comes instead. */
export function readCopyMessage(
  reader: MessageReader,
): Uint8Array | "end" | "nothing" | "terminate" {
  const type = reader.messageType;
  switch (type) {
    case frontend.copyData:
      return reader.joinedBodies(pieceBytesMax);
    case frontend.copyDone:
      return "end";
    case frontend.copyFail:
      throw new SqlError("query_canceled", `COPY from stdin failed: ${reader.string()}`);
    case frontend.flush:
    case frontend.sync:
      return "nothing";
    case frontend.terminate:
      return "terminate";
    default:
      throw new MalformedMessage(`unexpected message type ${type} during COPY from stdin`);
  }
}
