import type pg from "pg";
import { afterAll, afterEach, beforeAll, beforeEach, expect, onTestFinished, test } from "vitest";
import { parsePrometheus } from "#testing/prometheus-text.ts";
import { RealCluster, sleep } from "./real-cluster.ts";

// Each kill switch, off and on again, while clients of two nodes work: what it switches stops and comes back, and
// nobody hears of the switching.

let cluster: RealCluster;
let leaseholder: number;
/** Serves clients and asks the leaseholder for what they want. */
let gateway: number;
let operator: pg.Client;
let load: Load;

beforeAll(async () => {
  cluster = await RealCluster.start(27_700);
  leaseholder = await cluster.leaseholder(1);
  gateway = 1 + (leaseholder % 3);
  operator = await cluster.connect(gateway);
  await operator.query("CREATE TABLE counters (id int PRIMARY KEY, n int NOT NULL)");
  await operator.query("INSERT INTO counters SELECT id, 0 FROM generate_series(0, 9) AS id");
  // Tables come and go below, and leases would be evened out after them.
  await operator.query("SET CLUSTER SETTING placement_frozen = on");
});

afterAll(async () => {
  await operator.end();
  await cluster.stop();
});

/** Clients that run one statement after the other, each its own. */
class Load {
  readonly errors: string[] = [];
  done = 0;
  #isOver = false;
  readonly #clients: Promise<void>[];
  readonly #underWay = new Set<Promise<unknown>>();

  constructor(nodes: readonly number[], text: (client: number) => string) {
    this.#clients = nodes.map((node, client) => this.#run(node, text(client)));
  }

  async #run(node: number, text: string): Promise<void> {
    const client = await cluster.connect(node);
    while (!this.#isOver) {
      const statement = client.query(text);
      this.#underWay.add(statement);
      try {
        await statement;
        this.done++;
      } catch (error) {
        const { code } = error as pg.DatabaseError;
        this.errors.push(code ?? String(error));
        // A broken connection refuses at once and for ever, so to go on would starve the event loop.
        if (code === undefined) break;
      } finally {
        this.#underWay.delete(statement);
      }
      await sleep(2);
    }
    await client.end();
  }

  /** Waits for the statements that are under way. Those may go on as they began, whatever has been switched since. */
  async outlast(): Promise<void> {
    await Promise.allSettled(this.#underWay);
  }

  async doneMore(count: number): Promise<void> {
    const wanted = this.done + count;
    await expect.poll(() => this.done, { timeout: 5_000 }).toBeGreaterThanOrEqual(wanted);
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#clients);
  }
}

const addTo = (id: number) => `UPDATE counters SET n = n + 1 WHERE id = ${id}`;

beforeEach(() => {
  load = new Load([gateway, gateway, leaseholder, leaseholder], (client) => addTo(client + 1));
});

afterEach(async () => {
  try {
    await load.doneMore(20);
  } finally {
    await load.stop();
  }
  expect(load.errors).toEqual([]);
});

/** Sets it for all nodes, and waits until both that the clients use say that it is so. */
async function turn(name: string, value: "on" | "off"): Promise<void> {
  await operator.query(`SET CLUSTER SETTING ${name} = ${value}`);
  for (const node of [gateway, leaseholder]) {
    const client = await cluster.connect(node);
    const shown = async () => {
      const { rows } = await client.query<{ name: string; value: string }>("SHOW CLUSTER SETTINGS");
      return rows.find((row) => row.name === name)?.value;
    };
    await expect.poll(shown, { timeout: 5_000 }).toBe(String(value === "on"));
    await client.end();
  }
}

/** The gateway's metric, over all of its labels that are like this. */
async function metric(name: string, label = ""): Promise<number> {
  const { samples } = parsePrometheus(
    await (await fetch(`${cluster.healthUrl(gateway)}/metrics`)).text(),
  );
  return samples
    .filter((each) => each.name === name && (label === "" || hasLabel(each.labels, label)))
    .reduce((sum, { value }) => sum + value, 0);
}

function hasLabel(labels: Readonly<Record<string, string>>, value: string): boolean {
  return Object.values(labels).includes(value);
}

test("phase10_hash_pk_ddl_enabled", async () => {
  const create = (name: string) =>
    operator.query(
      `CREATE TABLE ${name} (id int, PRIMARY KEY (id) USING HASH) WITH (hash_shards = 2)`,
    );
  await turn("phase10_hash_pk_ddl_enabled", "off");
  await expect(create("hashed")).rejects.toMatchObject({ code: "0A000" });
  await load.doneMore(20);
  await turn("phase10_hash_pk_ddl_enabled", "on");
  await create("hashed");
});

test("phase10_hash_pk_migration_enabled", async () => {
  await operator.query("CREATE TABLE spread (id int PRIMARY KEY)");
  const change = () =>
    operator.query(
      "ALTER TABLE spread ALTER PRIMARY KEY USING COLUMNS (id) USING HASH WITH (bucket_count = 2)",
    );
  await turn("phase10_hash_pk_migration_enabled", "off");
  await expect(change()).rejects.toMatchObject({ code: "0A000" });
  await load.doneMore(20);
  await turn("phase10_hash_pk_migration_enabled", "on");
  await change();
});

test("phase10_bulk_ingest_enabled", async () => {
  await operator.query("CREATE TABLE facts (id int PRIMARY KEY)");
  let rows = 0;
  /** How many bulk inserts began with a statement of many rows. */
  const begun = async (): Promise<number> => {
    const before = await metric("ingest_jobs_started");
    const from = rows + 1;
    rows += 2_000;
    await operator.query(`INSERT INTO facts SELECT generate_series(${from}, ${rows})`);
    return (await metric("ingest_jobs_started")) - before;
  };
  expect(await begun()).toBe(1);
  // One that is under way goes on as it began.
  const loader = await cluster.connect(gateway);
  const long = loader.query("INSERT INTO facts SELECT generate_series(100001, 106000)");
  await turn("phase10_bulk_ingest_enabled", "off");
  await long;
  await loader.end();
  expect(await begun()).toBe(0);
  await turn("phase10_bulk_ingest_enabled", "on");
  expect(await begun()).toBe(1);
  const { rows: counted } = await operator.query("SELECT count(*)::int AS n FROM facts");
  expect(counted).toEqual([{ n: rows + 6_000 }]);
});

test("phase10_retry_governance_enabled", async () => {
  await operator.query("SET CLUSTER SETTING dml_retry_max_attempts = 1000");
  const repeated = () => metric("retries", "serialization_failure");
  const contenders = new Load([gateway, gateway, gateway], () => addTo(0));
  onTestFinished(() => contenders.stop());
  const before = await repeated();
  await expect.poll(repeated, { timeout: 5_000 }).toBeGreaterThan(before + 5);
  expect(contenders.errors).toEqual([]);

  await turn("phase10_retry_governance_enabled", "off");
  await contenders.outlast();
  const atRest = await repeated();
  const told = contenders.errors.length;
  await expect.poll(() => contenders.errors.length, { timeout: 5_000 }).toBeGreaterThan(told + 5);
  expect(new Set(contenders.errors)).toEqual(new Set(["40001"]));
  expect(await repeated()).toBe(atRest);
  expect(await metric("retries_refused", "disabled")).toBeGreaterThan(5);

  await turn("phase10_retry_governance_enabled", "on");
  await contenders.outlast();
  const toldInAll = contenders.errors.length;
  await expect.poll(repeated, { timeout: 5_000 }).toBeGreaterThan(atRest + 5);
  await contenders.stop();
  expect(contenders.errors.length).toBe(toldInAll);
  const { rows } = await operator.query("SELECT n FROM counters WHERE id = 0");
  expect(rows).toEqual([{ n: contenders.done }]);
});

test("phase10_circuit_breaker_enabled", async () => {
  const rejects = () => metric("distributed_write_target_circuit_reject_count");
  const control = (flag: string) => {
    const nodes = ["--caller-node", String(gateway), "--target-node", String(leaseholder)];
    return cluster.holoctl(gateway, ["breaker", ...nodes, flag, "--yes"]);
  };
  await turn("phase10_circuit_breaker_enabled", "off");
  await control("--open");
  const before = await rejects();
  await load.doneMore(100);
  expect(await rejects()).toBe(before);

  // Statements wait now, within their retry budget.
  await operator.query("SET CLUSTER SETTING phase10_circuit_breaker_enabled = on");
  await expect.poll(rejects, { timeout: 5_000 }).toBeGreaterThan(before + 5);
  await control("--release");
  await sleep(100);
  const after = await rejects();
  await load.doneMore(100);
  expect(await rejects()).toBe(after);
});
