import { assert } from "#base/assert.ts";
import { isSqlError } from "#base/errors.ts";
import type { Span } from "#base/ids.ts";
import { indexSpan, tablePrefix } from "#base/keys.ts";
import { firstUserOid } from "#catalog/builtin-objects.ts";
import { VirtualTables } from "#catalog/snapshot.ts";
import { CatalogStore } from "#catalog/store.ts";
import type { KeyValue, KvTransaction } from "#kv/api.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import type { Session } from "#sql/session/protocol.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import {
  runDescribedText,
  runText,
  showResult,
  SqlClient,
  type StatementResult,
} from "#testing/sql-client.ts";
import { entriesOf, showEntry } from "#testing/stored-entries.ts";
import {
  clientStatement,
  lastingCount,
  migratedSchema,
  migration,
  orphansOf,
  preparedStatement,
  type ClientStatement,
} from "./migration-statements.ts";

const durationMs = 15_000;
/** After this time more, whoever has not ended hangs. */
const endMsMax = 120_000;
const levels = ["read committed", "read committed", "repeatable read", "serializable"];
/** Conflicts, broken constraints, and a table that a job is changing. */
const expectedCodes = new Set(["40001", "40P01", "23503", "23505", "23514", "55006"]);
/** The 42704 of an index job whose column or table another session has dropped. */
const droppedMeanwhile = "the index was dropped while it was built";

export interface MigrationResult {
  /** The first thing that was wrong. */
  readonly problem: string | undefined;
  readonly history: readonly string[];
  /** How many transactions and migrations succeeded, and how many statements got each SQLSTATE. */
  readonly outcomes: ReadonlyMap<string, number>;
}

interface Client {
  readonly name: string;
  readonly session: Session;
}

/** Two clients migrate the tables that five others write to, on three simulated nodes whose clocks differ and whose leases move. */
export function runMigrations(seed: number): Promise<MigrationResult> {
  return new MigrationRun(seed).run();
}

class MigrationRun {
  readonly #cluster: SimCluster;
  readonly #random: SimRandom;
  /** Of node 1, which has no clients then. The locks of its ranges die with it. */
  readonly #hasCrashes: boolean;
  readonly #history: string[] = [];
  readonly #outcomes = new Map<string, number>();
  /** What clients were told. No id is used again, so the order of their answers does not matter. */
  readonly #raised = new Map<number, number>();
  readonly #deleted = new Set<number>();
  #problem: string | undefined;
  #nextId = 100;
  /** Of the migrations that drop a column or a table, how many have begun and ended. */
  readonly #drops = { begun: 0, ended: 0 };
  #isOver = false;

  constructor(seed: number) {
    this.#cluster = new SimCluster(seed);
    this.#random = new SimRandom(seed, "migrations");
    this.#hasCrashes = seed % 2 === 1;
    for (let id = 1; id <= lastingCount; id++) this.#raised.set(id, 0);
  }

  async run(): Promise<MigrationResult> {
    const { time } = this.#cluster;
    const [checker, ...clients] = await this.#open();
    assert(checker !== undefined, "there are clients");
    let hasEnded = false;
    const loops = clients.map((client, at) =>
      this.#repeat(() => (at < 2 ? this.#migrate(client) : this.#write(client))),
    );
    loops.push(this.#repeat(() => this.#watch(checker)));
    loops.push(this.#repeat(() => this.#disturb()));
    time.schedule(durationMs, () => (this.#isOver = true));
    Promise.all(loops)
      .then(() => this.#checkCounters(checker))
      .catch((error: unknown) => this.#report(error instanceof Error ? `${error.stack}` : "?"))
      .finally(() => (hasEnded = true));
    const isDone = () => hasEnded || this.#problem !== undefined;
    if (!(await time.runUntil(isDone, durationMs + endMsMax))) this.#report("a client hangs");
    return { problem: this.#problem, history: this.#history, outcomes: this.#outcomes };
  }

  async #open(): Promise<readonly Client[]> {
    const [cluster, random] = [this.#cluster, this.#random];
    for (const id of [1, 2, 3]) cluster.node(id).clockOffsetMs = random.between(-100, 100);
    await cluster.bootstrap(3);
    const knobs = { schemaChangeJobRows: random.pick([3, 3, 10_000]) };
    const ids = this.#hasCrashes ? [2, 3] : [1, 2, 3];
    const nodes = await Promise.all(ids.map((id) => SqlClient.onNode(cluster, id, knobs)));
    const clients: Client[] = [];
    for (const name of "abcdefgh") {
      const [node, level] = [random.pick(nodes), random.pick(levels)];
      const session = await node.connect(new Map([["default_transaction_isolation", level]]));
      const client = { name: `${name} on ${ids[nodes.indexOf(node)]}, ${level}`, session };
      for (const text of [...(name === "a" ? migratedSchema : []), preparedStatement]) {
        await cluster.time.run(this.#send(client, text));
      }
      clients.push(client);
    }
    // Between the catalog and the tables, and between those.
    const { splits } = cluster.node(1).running.cluster;
    for (const id of [firstUserOid, firstUserOid + 2]) {
      if (random.chance(0.5)) await cluster.time.run(splits.splitAt(tablePrefix(id)));
    }
    return clients;
  }

  async #repeat(work: () => Promise<void>): Promise<void> {
    while (!this.#isOver) await work();
  }

  #pause(msMax: number): Promise<void> {
    return new Promise((resolve) =>
      this.#cluster.time.schedule(this.#random.integer(msMax), resolve),
    );
  }

  /** Undefined: it has failed. */
  async #send(
    { name, session }: Client,
    text: string,
  ): Promise<StatementResult["rows"] | undefined> {
    const note = (what: string) =>
      this.#history.push(`${Math.round(this.#cluster.time.nowMs)} ${name} ${what}`);
    note(`> ${text}`);
    const dropsBefore = this.#drops.ended;
    const result = await this.#random.pick([runText, runDescribedText])(session, text);
    note(`< ${showResult(result).replaceAll("\n", " ")}`);
    const { error, results } = result;
    if (error === undefined) return results.at(-1)?.rows ?? [];
    this.#count(error.code);
    const isExpected =
      expectedCodes.has(error.code) ||
      (error.message === droppedMeanwhile && this.#drops.begun > dropsBefore);
    if (!isExpected) this.#report(`${text}: ${error.code} ${error.message}`);
    return undefined;
  }

  async #write(client: Client): Promise<void> {
    const random = this.#random;
    await this.#pause(400);
    const isBlock = random.chance(0.6);
    const effects: (readonly [ClientStatement["effect"], number])[] = [];
    if (isBlock) await this.#send(client, "BEGIN");
    for (let left = isBlock ? 1 + random.integer(4) : 1; left > 0; left--) {
      const { text, effect } = clientStatement(random, this.#nextId++);
      const hasSavepoint = isBlock && random.chance(0.3);
      if (hasSavepoint) await this.#send(client, "SAVEPOINT s");
      const rows = await this.#send(client, text);
      if (effect === "counts" && rows !== undefined && rows.length !== lastingCount) {
        this.#report(`${text}: ${rows.length} rows`);
      }
      if (hasSavepoint && (rows === undefined || random.chance(0.3))) {
        await this.#send(client, "ROLLBACK TO s");
      } else if (rows === undefined) {
        if (isBlock) await this.#send(client, "ROLLBACK");
        return;
      } else for (const [id] of rows) effects.push([effect, Number(id)]);
      if (isBlock) await this.#pause(random.pick([5, 50, 400]));
    }
    if (isBlock && (await this.#send(client, "COMMIT")) === undefined) return;
    this.#count("transactions");
    for (const [effect, id] of effects) {
      if (effect === "raises") this.#raised.set(id, (this.#raised.get(id) ?? 0) + 1);
      if (effect === "deletes") this.#deleted.add(id);
    }
  }

  async #migrate(client: Client): Promise<void> {
    await this.#pause(600);
    const chosen = migration(this.#random, `m${this.#nextId++}`);
    const { steps, repair, needsBlock, violations, undo } = chosen;
    if (repair !== undefined) await this.#send(client, repair);
    const isBlock = needsBlock ?? this.#random.chance(0.4);
    const dropCount = Number(steps.some((text) => /\bDROP\b/.test(text)));
    this.#drops.begun += dropCount;
    const isDone = await this.#sendAll(client, isBlock ? ["BEGIN", ...steps, "COMMIT"] : steps);
    this.#drops.ended += dropCount;
    if (!isDone) return;
    this.#count("migrations");
    // Writers from before it end in this time, and a later migration might hide what they have done.
    for (let round = 0; round < 3; round++) {
      await this.#pause(400);
      if (violations !== undefined) await this.#expectNone(client, violations);
    }
    if (undo !== undefined) await this.#send(client, undo);
  }

  /** False: one has failed, and its block is rolled back. */
  async #sendAll(client: Client, texts: readonly string[]): Promise<boolean> {
    for (const text of texts) {
      if ((await this.#send(client, text)) === undefined) {
        await this.#send(client, "ROLLBACK");
        return false;
      }
      await this.#pause(50);
    }
    return true;
  }

  async #watch(client: Client): Promise<void> {
    await this.#pause(600);
    await this.#expectNone(client, orphansOf("notes"));
    const reader = this.#cluster.kv(2).begin({ readOnly: true });
    await this.#checkIndexes(reader).catch((error: unknown) => {
      if (!isSqlError(error) || error.condition !== "serialization_failure") throw error;
    });
  }

  async #disturb(): Promise<void> {
    await this.#pause(8_000);
    if (this.#hasCrashes && this.#random.chance(0.5)) {
      this.#cluster.crash(1);
      await this.#cluster.startUp(1);
    } else await this.#random.pick(this.#cluster.upNodes).running.stores.transferLeases(2_000);
  }

  async #expectNone(client: Client, text: string): Promise<void> {
    const rows = (await this.#send(client, text)) ?? [];
    if (rows.length > 0) this.#report(`${text}: ${rows.join("; ")}`);
  }

  async #checkIndexes(reader: KvTransaction): Promise<void> {
    const { tables } = await new CatalogStore(new VirtualTables([])).at(reader);
    for (const table of tables.filter(({ secondaryIndexes }) => secondaryIndexes.length > 0)) {
      const rows = await readAll(reader, indexSpan(table.id, table.primaryIndex.id));
      const entries = entriesOf(table, rows);
      for (const { id, name, isBuilding } of table.secondaryIndexes) {
        if (isBuilding === true) continue;
        const expected = entries.filter(({ codec }) => codec.index.id === id).map(showEntry);
        const stored = (await readAll(reader, indexSpan(table.id, id))).map(showEntry);
        this.#expectSame(`index ${name}`, stored, expected);
      }
    }
  }

  async #checkCounters(client: Client): Promise<void> {
    const rows = (await this.#send(client, "SELECT id, n FROM counters")) ?? [];
    const told = [...this.#raised].filter(([id]) => !this.#deleted.has(id));
    this.#expectSame("the table of counters", rows.map(String), told.map(String));
  }

  #expectSame(what: string, found: readonly string[], expected: readonly string[]): void {
    const missing = expected.filter((one) => !found.includes(one));
    const extra = found.filter((one) => !expected.includes(one));
    if (missing.length + extra.length === 0) return;
    this.#report(`${what} lacks [${missing.join("; ")}] and has [${extra.join("; ")}] besides`);
  }

  #count(outcome: string): void {
    this.#outcomes.set(outcome, (this.#outcomes.get(outcome) ?? 0) + 1);
  }

  #report(problem: string): void {
    this.#problem ??= problem;
  }
}

async function readAll(reader: KvTransaction, span: Span): Promise<readonly KeyValue[]> {
  const { rows, rest } = await reader.scan(span);
  return rest === undefined ? rows : [...rows, ...(await readAll(reader, rest))];
}
