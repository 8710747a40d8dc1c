/**
 * The world as the engine sees it. Everything that is not a pure function of its arguments comes
 * in through one of these ports; `real/` holds them over Node, `sim/` over one seed. Nothing else
 * in the engine touches time, randomness, files or sockets, and lint keeps it so.
 */
import type { Pieces } from "#base/pieces.ts";
import type { ThreadJob } from "#base/thread-job.ts";

/** Ends a timer or a subscription. Calling it twice is harmless. */
export type Cancel = () => void;

export interface Clock {
  /** Wall clock, Unix milliseconds; may jump, and differs between nodes. */
  wallMs(): number;
  /** Never goes back; only differences mean anything. Milliseconds with a fraction. */
  monotonicMs(): number;
  /** Wall clock in microseconds since the Unix epoch, for SQL's clock_timestamp(). */
  wallMicros(): bigint;
  after(delayMs: number, run: () => void): Cancel;
  every(periodMs: number, run: () => void): Cancel;
  /** Runs at the end of this turn of the loop, after input that is already here. */
  soon(run: () => void): void;
  /** Resolves after the delay. Rejects with the signal's reason if that aborts first. */
  sleep(delayMs: number, signal?: AbortSignal): Promise<void>;
  /**
   * Lets other work run before continuing. Use it in long computations, so that they do not block the event
   * loop.
   */
  yield(): Promise<void>;
}

/** Divides the event loop between short requests and long work. */
export interface LoopShare {
  /** Of short requests, from clients and for the statements of peers. */
  readonly answerCount: number;
  countAnswer(): void;
  /** When a peer's reply was last read. Whatever runs now has not held the loop from before then. */
  readonly repliedAtMs: number;
  noteReply(): void;
  /** Work in slices has found that such answers were given beside it. For a while, the loop is shared then. `isLong`: it has taken many slices. */
  noteOverlap(isLong: boolean): void;
  isSharedAt(monotonicMs: number): boolean;
  /** For long work that has held the loop for so long. Resolves when it may go on, with the milliseconds that it then has. */
  nextSlice(heldMs: number): Promise<number>;
}

export interface Random {
  /** Uniform in [0, 1). */
  float(): number;
  /** Uniform in [0, bound). bound is an integer in [1, 2^53). */
  integer(bound: number): number;
  bytes(length: number): Uint8Array;
  /** A random version-4 UUID in its canonical lower-case form. */
  uuid(): string;
}

/** A file opened for positioned reads and writes. */
export interface DiskFile {
  read(offset: number, length: number): Promise<Uint8Array>;
  /** Holds the event loop until the bytes are there. For small reads of what the system has cached. */
  readNow(offset: number, length: number): Uint8Array;
  /** Gathers the parts into one write at offset. A crash may leave any prefix of it. */
  write(offset: number, parts: readonly Uint8Array[]): Promise<void>;
  /** Like `write`, and durable when resolved: one trip to the disk instead of two. Fails as `sync` does. */
  writeDurably(offset: number, parts: readonly Uint8Array[]): Promise<void>;
  /**
   * Makes all finished writes durable (fdatasync). If it fails, what is on disk is unknown and
   * the process must stop: retrying a failed sync can report success for data that was dropped.
   */
  sync(): Promise<void>;
  /** Reserves space up to there, all or nothing, so that later writes inside it change no metadata. `rest` is awaited between the steps of that. */
  allocate(bytes: number, rest?: () => Promise<void> | undefined): Promise<void>;
  truncate(bytes: number): Promise<void>;
  size(): Promise<number>;
  close(): Promise<void>;
}

export interface DiskSpace {
  readonly freeBytes: number;
  readonly totalBytes: number;
}

/** One directory tree that belongs to this node. Paths are relative to its root, with `/`. */
export interface Disk {
  /** The path of the tree, for engines that open files themselves (LMDB). */
  readonly root: string;
  open(path: string, mode: "create" | "existing"): Promise<DiskFile>;
  /** Names in a directory, sorted; empty when it does not exist. */
  list(directory: string): Promise<readonly string[]>;
  makeDirectory(path: string): Promise<void>;
  /** Whole content; undefined when there is no such file. */
  readFile(path: string): Promise<Uint8Array | undefined>;
  /** Replaces the file atomically and durably: new file `path.new`, sync, rename, sync of the directory. */
  replaceFile(path: string, content: Uint8Array): Promise<void>;
  remove(path: string): Promise<void>;
  /** Replaces a file that has the new name. Durable after `syncDirectory`. */
  rename(from: string, to: string): Promise<void>;
  /** Makes creations, renames and removals in the directory durable. */
  syncDirectory(path: string): Promise<void>;
  space(): Promise<DiskSpace>;
}

/**
 * Sends frames between nodes. A frame may be lost, delayed, duplicated or overtaken, but is never changed.
 * `send` does not block: frames to unreachable peers are lost. Frames above frameBytesMax are never sent.
 */
export interface Network {
  readonly self: number;
  send(to: number, channel: NetworkChannel, frame: Pieces): void;
  /** One receiver per channel; setting it again replaces it. */
  receive(channel: NetworkChannel, handler: (from: number, frame: Uint8Array) => void): void;
  /** Sets a node's address, and replaces the old one. */
  setAddress(node: number, address: string): void;
  /** If false, all frames to the node are lost. */
  hasAddress(node: number): boolean;
  /** How long ago the way to the node was last [congested](congestion.ts); Infinity if it never was. */
  sinceCongestionMs(node: number): number;
  /** Called when the way to a peer comes up or goes down, as far as this node can tell. */
  onPeerState(handler: (node: number, state: "connected" | "disconnected") => void): Cancel;
}

/**
 * `raft` carries consensus, `bulk` snapshots, `call` request and response, `liveness` heartbeats, `closed`
 * closed timestamps, `locks` row locks that go with a lease.
 */
export type NetworkChannel = "raft" | "bulk" | "call" | "liveness" | "closed" | "locks";

/** A stream of bytes with a client: what pgwire and the health server see of a socket. */
export interface Connection {
  readonly remoteAddress: string;
  readonly remotePort: number;
  /** This side of it. Absent: it is no socket. */
  readonly local?: { readonly address: string; readonly port: number };
  /** Returns false if the receiver is behind. Then wait for onDrain before you write more. */
  write(bytes: Uint8Array): boolean;
  /** Sends what was written, then closes. */
  end(): void;
  destroy(): void;
  /** Stops and resumes reading, for back-pressure on the sender. */
  pause(): void;
  resume(): void;
  /** After so much silence the peer is asked whether it is there; one that is not closes the connection. 0: the default. */
  setKeepAlive(idleMs: number): void;
  /** Holds small writes until uncork, so that one turn leaves in one packet. */
  cork(): void;
  uncork(): void;
  setHandler(handler: ConnectionHandler): void;
  /** Upgrades to TLS as the server; resolves to the encrypted connection. */
  startTls(options: TlsServerOptions, begun?: BegunTls): Promise<Connection>;
  readonly isEncrypted: boolean;
  /** The channel binding `tls-server-end-point` (RFC 5929). Absent without TLS, and for a certificate that has none. */
  readonly certificateHash?: Uint8Array | undefined;
}

/** A handshake that the client has begun without asking. */
export interface BegunTls {
  /** All that was read from the connection. */
  readonly bytes: Uint8Array;
  /** The client has to name it by ALPN, so that a connection that was meant for another service is not taken. */
  readonly protocol: string;
}

export interface ConnectionHandler {
  onData(bytes: Uint8Array): void;
  onDrain(): void;
  onClose(error: Error | undefined): void;
}

export interface TlsServerOptions {
  readonly certificatePem: string;
  readonly keyPem: string;
  readonly clientCaPem?: string | undefined;
}

export interface Listener {
  readonly host: string;
  readonly port: number;
  /** Accepts no more connections; existing ones continue. */
  stop(): void;
  /** Accepts no more and destroys the connections that are left. */
  close(): Promise<void>;
}

export interface Sockets {
  /** Rejects with AddressInUse when the port is taken. Port 0 picks a free one. */
  listen(
    address: { readonly host: string; readonly port: number },
    accept: (connection: Connection) => void,
  ): Promise<Listener>;
  connect(address: { readonly host: string; readonly port: number }): Promise<Connection>;
}

export type LogFields = Readonly<Record<string, unknown>>;

/** Structured log. Messages are constant text; what varies goes into fields. No secrets, no SQL literals. */
export interface Log {
  trace(message: string, fields?: LogFields): void;
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
  /** Returns a log whose lines all have these fields. */
  child(fields: LogFields): Log;
}

export type Labels = Readonly<Record<string, string>>;

export interface Counter {
  add(amount?: number, labels?: Labels): void;
}

export interface Gauge {
  set(value: number, labels?: Labels): void;
}

export interface Histogram {
  observe(value: number, labels?: Labels): void;
}

export type MetricType = "counter" | "gauge" | "histogram";

/** A value for each member of a set that changes: of each shard, target or class. */
export interface MetricFamily {
  /** Of the metric that has the member as its label. */
  readonly name: string;
  readonly help: string;
  readonly type: "counter" | "gauge";
  readonly label: string;
  /** The same without labels, as the runbook writes it: `distributed_write_shard_<n>_conflicts`. */
  readonly flatName: string;
  /** Does in steps what the next `read` would do in one go. A scrape may pause between them. */
  readonly gather?: () => Iterable<void>;
  /** The members of the moment. */
  read(): Iterable<readonly [member: string, value: number]>;
}

/** One value as it is on /metrics. A histogram has samples named `_bucket`, `_sum` and `_count`. */
export interface MetricSample {
  readonly name: string;
  readonly type: MetricType;
  readonly labels: Labels;
  readonly value: number;
}

/** Names are Prometheus names; asking twice for one name gives the same metric. */
export interface Metrics {
  counter(name: string, help: string, labelNames?: readonly string[]): Counter;
  gauge(name: string, help: string, labelNames?: readonly string[]): Gauge;
  /** A gauge that is computed when it is read. */
  observeGauge(name: string, help: string, read: () => number): void;
  /** A counter kept elsewhere as a plain number, for paths where even `add` would be felt. */
  observeCounter(name: string, help: string, read: () => number): void;
  observeFamily(family: MetricFamily): void;
  /** Without buckets: for seconds, from half a millisecond to a minute. */
  histogram(
    name: string,
    help: string,
    options?: { readonly labelNames?: readonly string[]; readonly buckets?: readonly number[] },
  ): Histogram;
  /** Samples of metrics whose names begin with one of the prefixes; without prefixes, of all metrics. */
  samples(prefixes?: readonly string[]): Iterable<MetricSample>;
  /** The sum of a counter or gauge over all its labels; undefined if there is no such metric. */
  read(name: string): number | undefined;
  /**
   * Prometheus text format, in pieces between which others have the event loop. `write` may answer with
   * what to wait for before the next piece.
   */
  render(write: (piece: string) => Promise<void> | undefined): Promise<void>;
}

/** What nearly every component needs. Only those that use Disk, Network or Sockets get them. */
export interface Runtime {
  readonly clock: Clock;
  readonly loop: LoopShare;
  readonly random: Random;
  readonly log: Log;
  readonly metrics: Metrics;
  /** The hash of a password. It is slow on purpose, so it is made outside the event loop. */
  readonly bcrypt: (password: string, salt: string, signal: AbortSignal) => Promise<string>;
  /** Runs a job outside the event loop. Undefined: no thread could, so the caller has to do the work itself. */
  readonly onThread: <Request, Answer>(
    job: ThreadJob<Request, Answer>,
    request: Request,
    signal: AbortSignal,
  ) => Promise<Answer | undefined>;
  /**
   * Stops the process because going on could lose or corrupt data (failed sync, broken
   * invariant). In simulation it crashes the simulated node. Does not return.
   */
  fatal(reason: string, cause?: unknown): never;
}
