import { createHash } from "node:crypto";
import { isSqlError, plainError } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import { MessageWriter } from "#pgwire/message-writer.ts";
import { RowEncoder } from "#pgwire/row-encoder.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import type { OutputColumn } from "#sql/bind/query-plan.ts";
import type { Session } from "#sql/session/protocol.ts";
import type { Row } from "#sql/types/datum.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { openSimSpill } from "#testing/sim-spill.ts";
import { CollectingSink, SqlClient } from "#testing/sql-client.ts";
import { clusterSubject } from "./cluster-subject.ts";
import type { Subject } from "./subject.ts";

/* The process of threshold-comparison.ts. It gets scripts, runs each on an empty database, and sends the answer to each statement. */

export interface Script {
  readonly statements: readonly string[];
  /** Of a simulated cluster to run it on. */
  readonly clusterSeed?: number | undefined;
}

/** Also keeps the messages of the rows, in both formats. The server makes those in another way than `CollectingSink` its texts. */
class WireSink extends CollectingSink {
  readonly messages: string[] = [];
  readonly #session: Session;
  #encoders: readonly RowEncoder[] = [];

  constructor(session: Session) {
    super(session);
    this.#session = session;
  }

  override columns(columns: readonly OutputColumn[]): void {
    super.columns(columns);
    this.#encoders = ([0, 1] as const).map((format) => {
      const formats = columns.map(() => format);
      return new RowEncoder(columns, formats, this.#session.inputContext);
    });
  }

  override *prepareRow(row: Row): Steps<void> {
    try {
      for (const encoder of this.#encoders) yield* encoder.prepare(row) ?? [];
    } catch (error) {
      // To write the row fails in the same way.
      if (!isSqlError(error)) throw error;
    }
  }

  override row(row: Row): boolean {
    for (const encoder of this.#encoders) this.messages.push(messageOf(encoder, row));
    return super.row(row);
  }
}

function messageOf(encoder: RowEncoder, row: Row): string {
  const writer = new MessageWriter();
  try {
    encoder.write(writer, row);
    return Buffer.from(writer.take()).toString("latin1");
  } catch (error) {
    // Some types have no binary format.
    if (isSqlError(error)) return error.code;
    throw error;
  }
}

/** What the last COPY TO has written. A COPY FROM reads it. */
let copied: readonly Uint8Array[] = [];

async function answerTo(session: Session, sql: string): Promise<string> {
  const sink = new WireSink(session);
  sink.copyInput = [...copied];
  try {
    await session.simpleQuery(sql, sink);
  } catch (error) {
    // The plan decides whether it is an equality or an order that a type lacks.
    if (isSqlError(error) && error.condition === "undefined_function") return error.code;
    // The grammar quotes what it has seen in the place of a long string or list.
    if (isSqlError(error)) return JSON.stringify(plainError(error)).replace(/near .*?",/, "");
    return `internal error: ${error instanceof Error ? error.stack : String(error)}`;
  }
  copied = sink.copied.map((line) => Buffer.from(line, /binary/i.test(sql) ? "latin1" : "utf8"));
  const inOrder = (lines: readonly string[]) => (/order by/i.test(sql) ? lines : lines.toSorted());
  const results = sink.results.map(({ rows, ...rest }) => ({
    rows: inOrder(rows.map((row) => row.map((text) => text ?? "∅").join(" | "))),
    ...rest,
  }));
  const sent = createHash("md5").update(sink.messages.toSorted().join("")).digest("hex");
  return JSON.stringify({ results, notices: sink.notices, copied: inOrder(sink.copied), sent });
}

/** Simulated time begins on this day, and passes at another speed with other thresholds. */
function withoutPresent(answer: string): string {
  const timeless = answer.replaceAll(/2024-11-23[ T][\d:.]+/g, "now");
  return timeless === answer ? answer : timeless.replace(/"sent":"\w+"/, "");
}

/** A node over a store in memory, with temporary files. */
async function singleNode(): Promise<Subject> {
  const runtime = simRuntime(1);
  const { time } = runtime.clock;
  const { space: spill } = await time.run(openSimSpill(time));
  const kv = new MemoryKv(runtime.clock);
  const client = await SqlClient.open(kv, runtime, 1, {}, kv.locks.view, { spill });
  return {
    connect: () => client.connect(),
    run: (work) => time.run(work),
    disturb: () => Promise.resolve([]),
    close: () => time.run(client.close()),
  };
}

async function runScript({ statements, clusterSeed }: Script): Promise<void> {
  const subject = await (clusterSeed === undefined ? singleNode() : clusterSubject(clusterSeed));
  const session = await subject.connect(2);
  await subject.run(answerTo(session, "SET statement_timeout = '1min'"));
  for (const sql of statements) {
    const answer = await subject.run(answerTo(session, sql));
    // It has to be on its way before a statement that never ends.
    await new Promise((sent) => process.send?.(withoutPresent(answer), sent));
    if (session.transactionStatus === "I") await subject.disturb();
  }
  await subject.close();
}

let running = Promise.resolve();
process.on("message", (script: Script) => {
  running = running.then(() => runScript(script));
});
process.on("disconnect", () => process.exit());
