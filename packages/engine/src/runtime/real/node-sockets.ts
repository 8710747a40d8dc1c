import * as net from "node:net";
import * as tls from "node:tls";
import { AddressInUse } from "#runtime/address-in-use.ts";
import { serverContextOf } from "./certificates.ts";
import type {
  BegunTls,
  Connection,
  ConnectionHandler,
  Listener,
  Sockets,
  TlsServerOptions,
} from "#runtime/ports.ts";
import { withDirectReads } from "./direct-reads.ts";
import { admitSocket } from "./open-files.ts";

/** With more unsent bytes than this, `write` reports that the receiver is behind. */
const unsentBytesMax = 256 * 1024;

/** After this the system asks every second, ten times, and then gives the connection up. */
const keepAliveIdleMs = 60_000;

export class NodeSockets implements Sockets {
  listen(
    address: { readonly host: string; readonly port: number },
    accept: (connection: Connection) => void,
  ): Promise<Listener> {
    const connections = new Set<net.Socket>();
    const server = net.createServer(
      {
        noDelay: true,
        pauseOnConnect: true,
        highWaterMark: unsentBytesMax,
        keepAlive: true,
        keepAliveInitialDelay: keepAliveIdleMs,
      },
      (accepted) => {
        if (!admitSocket(accepted)) return;
        const socket = withDirectReads(accepted, (bytes) => {
          connection.receive(bytes);
        });
        const connection = new SocketConnection(socket);
        connections.add(socket);
        socket.once("close", () => connections.delete(socket));
        accept(connection);
      },
    );
    return new Promise((resolve, reject) => {
      server.once("error", (error: NodeJS.ErrnoException) => {
        reject(error.code === "EADDRINUSE" ? new AddressInUse(address, error) : error);
      });
      server.listen({ host: address.host, port: address.port }, () => {
        const bound = server.address();
        resolve({
          host: address.host,
          port: bound !== null && typeof bound === "object" ? bound.port : address.port,
          stop: () => {
            server.close();
          },
          close: () =>
            new Promise((done) => {
              // Calls back when the last connection is gone, also when it was stopped before.
              server.close(() => {
                done();
              });
              for (const socket of connections) socket.destroy();
            }),
        });
      });
    });
  }

  connect(address: { readonly host: string; readonly port: number }): Promise<Connection> {
    return new Promise((resolve, reject) => {
      const socket = net.connect({ ...address, noDelay: true });
      socket.once("error", reject);
      socket.once("connect", () => {
        socket.off("error", reject);
        resolve(new SocketConnection(socket));
      });
    });
  }
}

/** Reading starts when a handler is set. */
class SocketConnection implements Connection {
  readonly isEncrypted: boolean;
  readonly certificateHash: Uint8Array | undefined;
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly local: { readonly address: string; readonly port: number };
  readonly #socket: net.Socket;
  #handler: ConnectionHandler | undefined;
  #error: Error | undefined;
  #isClosed = false;

  constructor(socket: net.Socket, certificateHash?: Uint8Array) {
    this.#socket = socket;
    this.isEncrypted = socket instanceof tls.TLSSocket;
    this.certificateHash = certificateHash;
    this.remoteAddress = socket.remoteAddress ?? "";
    this.remotePort = socket.remotePort ?? 0;
    this.local = { address: socket.localAddress ?? "", port: socket.localPort ?? 0 };
    socket.on("error", this.#onError);
    socket.on("close", this.#onClose);
  }

  setHandler(handler: ConnectionHandler): void {
    const isFirst = this.#handler === undefined;
    this.#handler = handler;
    if (this.#isClosed) {
      handler.onClose(this.#error);
    } else if (isFirst) {
      this.#socket.on("data", this.receive);
      this.#socket.on("drain", this.#onDrain);
      this.#socket.resume();
    }
  }

  write(bytes: Uint8Array): boolean {
    return this.#socket.writable ? this.#socket.write(bytes) : true;
  }

  end(): void {
    this.#socket.end();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  setKeepAlive(idleMs: number): void {
    this.#socket.setKeepAlive(true, idleMs === 0 ? keepAliveIdleMs : idleMs);
  }

  cork(): void {
    this.#socket.cork();
  }

  uncork(): void {
    this.#socket.uncork();
  }

  startTls(options: TlsServerOptions, begun?: BegunTls): Promise<Connection> {
    const plain = this.#socket;
    plain.off("data", this.receive);
    plain.off("drain", this.#onDrain);
    plain.off("close", this.#onClose);
    plain.off("error", this.#onError);
    this.#handler = undefined;
    // A TLS socket begins with what is unread in the plain one.
    if (begun !== undefined) plain.pause().unshift(begun.bytes);
    return new Promise((resolve, reject) => {
      const { secureContext, certificateHash } = serverContextOf(options);
      const encrypted = new tls.TLSSocket(plain, {
        isServer: true,
        secureContext,
        ...(begun === undefined ? {} : { ALPNProtocols: [begun.protocol] }),
        ...(options.clientCaPem === undefined
          ? {}
          : { requestCert: true, rejectUnauthorized: true }),
      });
      const fail = (error?: Error) => {
        plain.destroy();
        reject(error ?? new Error("the client closed the connection during the TLS handshake"));
      };
      const onEarlyClose = () => {
        fail();
      };
      encrypted.once("error", fail);
      encrypted.once("close", onEarlyClose);
      encrypted.once("secure", () => {
        if (begun !== undefined && encrypted.alpnProtocol !== begun.protocol) {
          return fail(new Error(`the client has not named the protocol ${begun.protocol} by ALPN`));
        }
        encrypted.off("error", fail);
        encrypted.off("close", onEarlyClose);
        encrypted.pause();
        resolve(new SocketConnection(encrypted, certificateHash));
      });
    });
  }

  readonly receive = (bytes: Uint8Array): void => {
    this.#handler?.onData(bytes);
  };

  readonly #onDrain = (): void => {
    this.#handler?.onDrain();
  };

  readonly #onError = (error: Error): void => {
    this.#error = error;
  };

  readonly #onClose = (): void => {
    this.#isClosed = true;
    this.#handler?.onClose(this.#error);
  };
}
