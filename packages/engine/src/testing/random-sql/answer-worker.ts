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
  /** Whether constants are sent as parameters, where the statement allows it. */
  readonly hasParameters?: boolean;
}

/** Also keeps the messages of the rows, in both formats. The server makes those in another way than `CollectingSink` its texts. */
class WireSink extends CollectingSink {
  readonly messages: string[] = [];
  readonly remarks: string[] = [];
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

/** Strings and plain numbers, and what only looks as if it had some. */
const constants = /--.*|"[^"]*"|\w?'(?:[^']|'')*'|(?<![\w.$])\d+(?:\.\d+)?(?![\w.])/g;

/** Sends most of its constants as parameters without types. If it cannot be prepared so, it goes as it is. */
async function runWithParameters(session: Session, sql: string, sink: WireSink): Promise<void> {
  const parameters: Uint8Array[] = [];
  let count = 0;
  const text = sql.replaceAll(constants, (constant) => {
    if (!/^['\d]/.test(constant) || ++count % 5 === 0) return constant;
    const value = constant.replace(/^'(.*)'$/s, "$1").replaceAll("''", "'");
    return `$${parameters.push(Buffer.from(value))}`;
  });
  let isPrepared = false;
  try {
    await session.parse("", text, []);
    isPrepared = true;
    const { parameterTypeOids, columns } = session.describeStatement("");
    sink.remarks.push(`parameters ${parameterTypeOids.join()}`);
    if (columns !== undefined) sink.columns(columns);
    await session.bind({ portal: "", statement: "", parameterFormats: [], parameters });
    await session.execute("", 0, sink, true);
    await session.sync();
  } catch (error) {
    session.failed();
    await session.sync();
    if (isPrepared || !isSqlError(error)) throw error;
    sink.remarks.push(`not prepared: ${error.code}`);
    await session.simpleQuery(sql, sink);
  }
}

async function answerTo(session: Session, sql: string, hasParameters = false): Promise<string> {
  const sink = new WireSink(session);
  sink.copyInput = [...copied];
  const isQuery = /^\s*(select|insert|update|delete|with|values)\b/im.test(sql);
  try {
    // In a block, an attempt that fails would end it.
    if (hasParameters && isQuery && session.transactionStatus === "I")
      await runWithParameters(session, sql, sink);
    else await session.simpleQuery(sql, sink);
  } catch (error) {
    // The plan decides whether it is an equality or an order that a type lacks.
    if (isSqlError(error) && error.message.startsWith("could not identify an")) return error.code;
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
  const { remarks, notices } = sink;
  const sent = createHash("md5").update(sink.messages.toSorted().join("")).digest("hex");
  return JSON.stringify({ remarks, results, notices, copied: inOrder(sink.copied), sent });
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

async function runScript({ statements, clusterSeed, hasParameters }: Script): Promise<void> {
  const subject = await (clusterSeed === undefined ? singleNode() : clusterSubject(clusterSeed));
  const session = await subject.connect(2);
  await subject.run(answerTo(session, "SET statement_timeout = '1min'"));
  for (const sql of statements) {
    const answer = await subject.run(answerTo(session, sql, hasParameters));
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
