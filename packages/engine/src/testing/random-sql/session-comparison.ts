import { isSqlError } from "#base/errors.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import type { Session } from "#sql/session/protocol.ts";
import { CollectingSink, runText, type TextResult } from "#testing/sql-client.ts";
import { answerOf } from "#testing/statement-comparison.ts";
import { StatementOracle, type BoundValues, type OracleAnswer } from "#testing/statement-oracle.ts";
import { areEqual, show, type Difference, type ProgramResult } from "./random-comparison.ts";
import { SessionStatements, setup } from "./session-statements.ts";
import { memorySubject, type OpenSubject, type Subject } from "./subject.ts";

const begin = "BEGIN ISOLATION LEVEL {SERIALIZABLE|REPEATABLE READ|READ COMMITTED}";

/**
 * PostgreSQL refuses these, and HoloFusion need not: a change of a table under a cursor, and a label before its commit. In
 * seed 255 it has an internal error.
 */
const refusedThere: readonly (string | undefined)[] = ["55006", "55P04", "XX000"];

/** Of two faults of a statement, either may be named. A value that does not fit need not be noticed where no row gets it. */
function isEitherRight(expected: OracleAnswer, actual: OracleAnswer): boolean {
  if (expected.code === undefined) return false;
  if (actual.code === undefined) return actual.tag === "UPDATE 0" && /^2[23]/.test(expected.code);
  return [expected.code, actual.code].includes("25006") || expected.code === "0A000";
}

/** One client, in both systems. */
interface Pair {
  readonly nodeId: number;
  readonly session: Session;
  readonly oracle: StatementOracle;
  readonly prepared: Set<string>;
}

async function runBound(
  { session, prepared }: Pair,
  text: string,
  { name, values }: BoundValues,
): Promise<TextResult> {
  try {
    if (name === "" || !prepared.has(name)) await session.parse(name, text, []);
    prepared.add(name);
    const parameters = values.map((value) => Buffer.from(value));
    await session.bind({ portal: "", statement: name, parameterFormats: [], parameters });
    const sink = new CollectingSink(session, session.describePortal(""));
    await session.execute("", 0, sink, true);
    await session.sync();
    return { results: sink.results, notices: [], error: undefined };
  } catch (error) {
    if (!isSqlError(error)) throw error;
    session.failed();
    await session.sync();
    return { results: [], notices: [], error };
  }
}

class SessionComparison implements ProgramResult {
  statements = 0;
  readonly codes = new Map<string, number>();
  readonly differences: Difference[] = [];
  readonly #subject: Subject;
  readonly #random: SimRandom;
  readonly #texts: SessionStatements;
  readonly #schemaPrefix: string;
  readonly #history: string[] = [];
  readonly #names = new Map<string, string>();

  constructor(subject: Subject, seed: number, schemaPrefix: string) {
    this.#subject = subject;
    this.#random = new SimRandom(seed);
    this.#texts = new SessionStatements(this.#random);
    this.#schemaPrefix = schemaPrefix;
  }

  /** One statement, or one block. No two overlap, so there is one right answer. */
  async runTransaction(pairs: readonly Pair[]): Promise<void> {
    const [random, texts] = [this.#random, this.#texts];
    const pair = random.pick(pairs);
    if (random.chance(0.8)) {
      await this.run(pair, texts.next(false));
      return;
    }
    await this.run(pair, texts.choose(begin));
    if (random.chance(0.8)) await this.run(pair, "SAVEPOINT s");
    for (let left = random.between(1, 16); left > 0; left--) {
      if (await this.run(pair, texts.next(true))) continue;
      if (!(await this.run(pair, "ROLLBACK TO s"))) break;
    }
    await this.run(pair, texts.choose("{COMMIT|COMMIT|ROLLBACK}"));
  }

  /** Whether it has succeeded. After the first difference nothing is run: the states differ. */
  async run(pair: Pair, template: string): Promise<boolean> {
    if (this.differences.length > 0) return false;
    const subject = this.#subject;
    for (const event of await subject.disturb()) this.#history.push(`-- ${event}`);
    const { text, bound } = this.#send(template.replaceAll("@", this.#schemaPrefix));
    // PostgreSQL does not notice by itself that a new table hides the one that a plan has.
    if (bound !== undefined) await pair.oracle.run("DISCARD PLANS");
    const expected = await pair.oracle.run(text, bound);
    const code = expected.code ?? "00000";
    this.statements++;
    this.codes.set(code, (this.codes.get(code) ?? 0) + 1);
    const way = bound === undefined ? "text" : `prepared "${bound.name}"`;
    this.#history.push(`${template}; -- node ${pair.nodeId}, ${way}, ${code}`);
    if (refusedThere.includes(code)) {
      await subject.run(runText(pair.session, "SELECT 1 / 0"));
      return false;
    }
    const actual = await subject.run(
      answerOf(pair.session, text, bound && (() => runBound(pair, text, bound))),
    );
    if (isEitherRight(expected, actual)) {
      await subject.run(runText(pair.session, "SELECT 1 / 0"));
    } else if (!areEqual(text, true, expected, actual)) {
      const sql = this.#history.join("\n");
      this.differences.push({
        sql,
        expected: show(expected, actual),
        actual: show(actual, expected),
      });
    }
    return expected.code === undefined;
  }

  /** With constants, with parameters, or as a statement that stays prepared. */
  #send(marked: string): { readonly text: string; readonly bound?: BoundValues } {
    const isQuery = /^(SELECT|INSERT|UPDATE|DELETE)/.test(marked);
    if (!isQuery || this.#random.chance(0.35)) return { text: marked.replaceAll(/[«»]/g, "'") };
    const values: string[] = [];
    const text = marked.replaceAll(/«(.*?)»/g, (_all, value: string) => `$${values.push(value)}`);
    const name = this.#names.get(text) ?? `s${this.#names.size}`;
    this.#names.set(text, name);
    return { text, bound: { name: this.#random.chance(0.3) ? "" : name, values } };
  }
}

/** Two clients on two nodes take turns, here and on PostgreSQL. A difference comes with all statements before it. */
export async function compareSessions(
  url: string,
  seed: number,
  count: number,
  open: OpenSubject = memorySubject,
): Promise<ProgramResult> {
  const [subject, prefix] = [await open(seed), `holo_sessions_${seed}_`];
  const comparison = new SessionComparison(subject, seed, prefix);
  const pairs: Pair[] = [];
  try {
    for (const [at, tenant] of ["a", "b"].entries()) {
      const nodeId = at + 1;
      const session = await subject.connect(nodeId);
      const oracle = await StatementOracle.open(url, prefix + tenant);
      const pair = { nodeId, session, oracle, prepared: new Set<string>() };
      pairs.push(pair);
      await comparison.run(pair, setup(tenant));
      await comparison.run(pair, "SET search_path = @a");
    }
    while (comparison.statements < count && comparison.differences.length === 0) {
      await comparison.runTransaction(pairs);
    }
  } finally {
    for (const { oracle } of pairs) await oracle.run("ROLLBACK");
    for (const { oracle } of pairs) await oracle.close();
    await subject.close();
  }
  return comparison;
}
