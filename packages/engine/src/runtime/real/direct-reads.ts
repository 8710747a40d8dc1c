import * as net from "node:net";

/** What Node.js has under a socket. It is in no documentation, so its absence is provided for. */
interface WithHandle {
  _handle?: net.SocketConstructorOpts["handle"] | null;
}

/** One is enough: what is read is copied before anything else is. */
const readBuffer = Buffer.allocUnsafeSlow(64 * 1024);

/**
 * A socket for the same connection whose bytes go to `receive`, and not through a stream. For each read, a stream allocates
 * 64 kB, shrinks them and queues a tick, which is a tenth of what a point select costs. Node.js has the option `onread` for
 * that, but a server does not pass it on, so the connection moves to a socket that has it.
 *
 * The accepted socket must not have begun to read, and the new one begins with `resume`. Where the connection cannot be moved,
 * the accepted socket comes back, and its bytes come as events.
 */
export function withDirectReads(
  accepted: net.Socket,
  receive: (bytes: Uint8Array) => void,
): net.Socket {
  const { _handle: handle } = accepted as WithHandle;
  if (handle === undefined || handle === null) return accepted;
  (accepted as WithHandle)._handle = null;
  const callback = (length: number): boolean => {
    const bytes = Buffer.allocUnsafe(length);
    readBuffer.copy(bytes, 0, 0, length);
    receive(bytes);
    return true;
  };
  const options = {
    handle,
    allowHalfOpen: accepted.allowHalfOpen,
    onread: { buffer: readBuffer, callback },
    pauseOnCreate: true,
    highWaterMark: accepted.writableHighWaterMark,
  };
  const socket = new net.Socket(options);
  // The server counts the accepted one among its connections.
  socket.once("close", () => accepted.destroy());
  return socket;
}
