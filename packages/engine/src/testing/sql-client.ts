import { isUtf8 } from "node:buffer";
import type { SqlError } from "#base/errors.ts";
import { isSqlError } from "#base/errors.ts";
import { processIdsPerNode } from "#base/ids.ts";
import { defaultKnobValues, type KnobValues } from "#base/knobs.ts";
import type { Steps } from "#base/steps.ts";
import { hasLeft } from "#cluster/cluster-view.ts";
import type { Runtime } from "#runtime/ports.ts";
import type { SpillSpace } from "#runtime/spill-space.ts";
import type { OutputColumn } from "#sql/bind/query-plan.ts";
import { noLockView } from "#sql/execute/lock-view.ts";
import type { LockView } from "#sql/execute/lock-view.ts";
import type { SessionPeers } from "#sql/session/cluster-sessions.ts";
import { createSessionFactory } from "#sql/session/session-factory.ts";
import type { SqlSessionFactory } from "#sql/session/session-factory.ts";
import type { CopyPieces, Notice, ResultSink, Session } from "#sql/session/protocol.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { isPlace, storedRowOf } from "#sql/types/stored-text.ts";
import { formatText } from "#sql/types/text-format.ts";
import { datumAtPlace } from "#sql/types/value-codec.ts";
import type { KvClient } from "#kv/api.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import type { SimTime } from "#runtime/sim/sim-time.ts";
import { MemoryKv } from "./memory-kv.ts";
import type { SimCluster } from "./sim-cluster.ts";
import { MessageWriter } from "#pgwire/message-writer.ts";
import { RowEncoder } from "#pgwire/row-encoder.ts";

/** What one statement gave: text values as psql would show them. */
export interface StatementResult {
  readonly columns: readonly string[] | undefined;
  readonly typeOids: readonly number[] | undefined;
  readonly rows: readonly (readonly (string | null)[])[];
  readonly tag: string;
}

export interface TextResult {
  readonly results: readonly StatementResult[];
  readonly notices: readonly Notice[];
  readonly error: SqlError | undefined;
}

/** Gathers results as text; may be told to be slow or to have flushed. */
export class CollectingSink implements ResultSink {
  readonly results: StatementResult[] = [];
  readonly notices: Notice[] = [];
  readonly parameters: (readonly [string, string])[] = [];
  readonly takesPlaces = true;
  hasFlushed = false;
  /** What a COPY … FROM STDIN reads. */
  copyInput: Uint8Array[] = [];
  /** Lines of COPY … TO STDOUT. */
  readonly copied: string[] = [];
  #columns: readonly OutputColumn[] | undefined;
  #copiedColumns: readonly OutputColumn[] = [];
  #isCopyBinary = false;
  #rows: Row[] = [];
  readonly #session: Session;

  constructor(session: Session, columns?: readonly OutputColumn[]) {
    this.#session = session;
    this.#columns = columns;
  }

  columns(columns: readonly OutputColumn[]): void {
    this.#columns = columns;
  }

  row(row: Row): boolean {
    const columns = this.#columns ?? [];
    const stored = storedRowOf(row, columns.length);
    const valueOf = ({ type }: OutputColumn, at: number): Datum => {
      const datum = row[at] ?? null;
      return isPlace(datum, type) && stored ? datumAtPlace(type, stored, datum) : datum;
    };
    this.#rows.push(
      this.#columns && row.length === columns.length + 1 ? columns.map(valueOf) : row,
    );
    return true;
  }

  prepareRow(_row: Row): Steps<void> | undefined {
    return undefined;
  }

  drained(): Promise<void> {
    return Promise.resolve();
  }

  complete(tag: string): void {
    const columns = this.#columns;
    const context = this.#session.inputContext;
    this.results.push({
      columns: columns?.map((column) => column.name),
      typeOids: columns?.map((column) => column.type.oid),
      rows: this.#rows.map((row) =>
        row.map((datum, at) =>
          datum === null ? null : formatText(columns?.[at]?.type.oid ?? 25, datum, context),
        ),
      ),
      tag,
    });
    this.#columns = undefined;
    this.#rows = [];
  }

  copyIn(): CopyPieces {
    return { next: () => Promise.resolve(this.copyInput.shift()) };
  }

  copyOut(columns: readonly OutputColumn[], isBinary: boolean): void {
    this.#isCopyBinary = isBinary;
    this.copied.length = 0;
    this.#copiedColumns = columns;
  }

  copyRow(row: Row, before: Uint8Array | undefined): boolean {
    const columns = this.#copiedColumns;
    const writer = new MessageWriter();
    const formats = columns.map(() => 1 as const);
    new RowEncoder(columns, formats, this.#session.inputContext).write(writer, row, 0, before);
    // Without the message's type and length.
    return this.copyData(writer.take().subarray(5));
  }

  copyData(line: string | Uint8Array): boolean {
    const form =
      !this.#isCopyBinary && typeof line !== "string" && isUtf8(line) ? "utf8" : "latin1";
    this.copied.push(typeof line === "string" ? line : Buffer.from(line).toString(form));
    return true;
  }

  copyDone(): void {
    // The lines stay.
  }

  empty(): void {
    this.complete("");
  }

  notice(notice: Notice): void {
    this.notices.push(notice);
  }

  parameterStatus(name: string, value: string): void {
    this.parameters.push([name, value]);
  }

  takeBackBind(): void {
    // Nobody is told of a Bind here.
  }

  restart(): void {
    this.results.length = 0;
    this.#rows = [];
  }
}

/** A node's SQL engine over any kv, for tests: sessions without a wire. */
export class SqlClient {
  readonly #factory: SqlSessionFactory;
  #processId: number;
  /** A session reads its database's settings as it starts, which in a simulated cluster needs time to pass. */
  #time: SimTime | undefined;

  /** Process numbers are above the given one: no two nodes of a test have the same. */
  constructor(factory: SqlSessionFactory, processId = 0) {
    this.#factory = factory;
    this.#processId = processId;
  }

  static async open(
    kv: KvClient,
    runtime: Runtime,
    nodeId = 1,
    knobs: Partial<KnobValues> = {},
    locks: LockView = kv instanceof MemoryKv ? kv.locks.view : noLockView,
    parts: { readonly peers?: SessionPeers; readonly spill?: SpillSpace } = {},
  ): Promise<SqlClient> {
    const options = {
      kv,
      runtime,
      nodeId,
      version: "0.1.0",
      knobs: { ...defaultKnobValues(), ...knobs },
      locks,
      ...parts,
    };
    return new SqlClient(await createSessionFactory(options), nodeId * processIdsPerNode);
  }

  /** On a node of a simulated cluster. */
  static async onNode(
    cluster: SimCluster,
    nodeId: number,
    knobs: Partial<KnobValues> = {},
    spill?: SpillSpace,
  ): Promise<SqlClient> {
    const { kv, runtime, locks, calls } = cluster.node(nodeId).running;
    const peers: SessionPeers = {
      calls,
      nodes: () => cluster.nodes.keys(),
      hasLeft: (node) => hasLeft(cluster.node(nodeId).running.cluster.view, node),
    };
    const parts = spill === undefined ? { peers } : { peers, spill };
    const client = await SqlClient.open(kv, runtime, nodeId, knobs, locks, parts);
    client.#time = cluster.time;
    return client;
  }

  /** Over a store in memory, under simulated time. */
  static inMemory(): Promise<SqlClient> {
    return SqlClient.open(new MemoryKv(), simRuntime(1));
  }

  /** As a node that stops does it. */
  close(): Promise<void> {
    return this.#factory.close();
  }

  connect(
    parameters: ReadonlyMap<string, string> = new Map(),
    terminate: (reason: SqlError) => void = () => undefined,
    who: { readonly user?: string; readonly database?: string } = {},
  ): Promise<Session> {
    const opening = this.#factory.open({
      user: who.user ?? "datafusion",
      database: who.database ?? "datafusion",
      terminate,
      terminateWhenIdle: terminate,
      parameters,
      remoteAddress: "127.0.0.1",
      remotePort: 50_000,
      processId: ++this.#processId,
    });
    return this.#time?.run(opening) ?? opening;
  }
}

/** Runs a text by the simple protocol. Errors are part of the result. */
export async function runText(session: Session, text: string): Promise<TextResult> {
  const sink = new CollectingSink(session);
  try {
    await session.simpleQuery(text, sink);
    return { results: sink.results, notices: sink.notices, error: undefined };
  } catch (error) {
    if (!isSqlError(error)) throw error;
    return { results: sink.results, notices: sink.notices, error };
  }
}

/**
 * The same by the extended protocol, as drivers do it that ask for a description first. A text that it cannot carry without
 * values, or that has several statements, goes by the simple one.
 */
export async function runDescribedText(session: Session, text: string): Promise<TextResult> {
  if (/;\s*\S/.test(text)) return runText(session, text);
  let sink = new CollectingSink(session);
  try {
    await session.parse("", text, []);
    const { parameterTypeOids, columns } = session.describeStatement("");
    await session.sync();
    if (parameterTypeOids.length > 0) return await runText(session, text);
    sink = new CollectingSink(session, columns);
    await session.bind({ portal: "", statement: "", parameterFormats: [], parameters: [] });
    await session.execute("", 0, sink, true);
    await session.sync();
    return { results: sink.results, notices: sink.notices, error: undefined };
  } catch (error) {
    if (!isSqlError(error)) throw error;
    session.failed();
    await session.sync();
    return { results: sink.results, notices: sink.notices, error };
  }
}

/** Results, notices and the error of a text, one thing a line. */
export function showResult(result: TextResult): string {
  const lines: string[] = [];
  for (const { severity, error } of result.notices) {
    lines.push(`${severity}: ${error.code} ${error.message}`);
  }
  for (const { columns, rows, tag } of result.results) {
    if (columns !== undefined) lines.push(columns.join(" | "));
    for (const row of rows) lines.push(row.map((value) => value ?? "∅").join(" | "));
    lines.push(tag);
  }
  const { error } = result;
  if (error !== undefined) {
    lines.push(`ERROR: ${error.code} ${error.message}`);
    for (const name of ["detail", "hint", "schema", "table", "column", "constraint"] as const) {
      const value = error.fields[name];
      if (value !== undefined) lines.push(`${name}: ${value}`);
    }
  }
  return lines.join("\n");
}
