import { expect, test } from "vitest";
import { SimCluster } from "#testing/sim-cluster.ts";
import { slowJobsDown } from "#testing/slow-jobs.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

/** Two nodes whose tables of more than ten rows are large, and one with some orders. */
async function open(seed: number) {
  const cluster = new SimCluster(seed);
  await cluster.bootstrap(3);
  const { time } = cluster;
  const connect = async (nodeId: number) => {
    const client = await SqlClient.onNode(cluster, nodeId, { schemaChangeJobRows: 10 });
    const session = await client.connect();
    return async (text: string) => showResult(await runText(session, text));
  };
  const first = await connect(1);
  const run = (text: string) => time.run(first(text));
  await run("CREATE TABLE customers (id int PRIMARY KEY)");
  await run("INSERT INTO customers SELECT g FROM generate_series(1, 20) g");
  await run("CREATE TABLE orders (id int PRIMARY KEY, customer int, n int)");
  await run("INSERT INTO orders SELECT g, 1 + g % 20, g FROM generate_series(1, 100) g");
  return { cluster, time, run, connect };
}

const constraints = `SELECT conname, convalidated FROM pg_constraint
  WHERE conrelid = 'orders'::regclass AND contype <> 'p'`;

test.each([
  {
    add: "ALTER TABLE orders ADD CONSTRAINT few CHECK (n < 1000)",
    bad: "INSERT INTO orders VALUES (0, 1, 1000)",
    during: "ERROR: 23514",
    error: '23514 check constraint "few" of relation "orders" is violated by some row',
  },
  {
    add: "ALTER TABLE orders ADD CONSTRAINT few FOREIGN KEY (customer) REFERENCES customers",
    bad: "INSERT INTO orders VALUES (0, 1000, 1)",
    during: "ERROR: 23503",
    error:
      '23503 insert or update on table "orders" violates foreign key constraint "few"\ndetail: Key (customer)=(1000) is not present in table "customers".',
  },
  {
    add: "ALTER TABLE orders ALTER n SET NOT NULL",
    bad: "INSERT INTO orders VALUES (0, 1, NULL)",
    during: "ERROR: 23502",
    error: '23502 column "n" of relation "orders" contains null values',
  },
])("$add: rows from before it are checked by a job", async ({ add, bad, during, error }) => {
  const { time, run, connect } = await open(21);
  const writer = await connect(2);
  // Heeded from the beginning, by rows that are new.
  const adding = run(add);
  expect(await adding).toBe("ALTER TABLE");
  expect(await run("SHOW JOBS")).toMatch(/constraint \| .* orders \| succeeded \| 100 \| 100/);
  expect(await time.run(writer(bad))).toContain(during);
  expect(await run(constraints)).not.toContain("few | f");

  await run("DROP TABLE orders");
  await run("CREATE TABLE orders (id int PRIMARY KEY, customer int, n int)");
  await run("INSERT INTO orders SELECT g, 1 + g % 20, g FROM generate_series(1, 100) g");
  expect(await run(bad)).toBe("INSERT 0 1");
  expect(await run(add)).toContain(`ERROR: ${error}`);
  expect(await run(constraints)).toContain("SELECT 0");
  // Nothing of it is left.
  expect(await run(bad.replace("(0", "(-1"))).toBe("INSERT 0 1");
});

test("a constraint that is not valid stays so when a row does not satisfy it", async () => {
  const { run } = await open(22);
  await run("INSERT INTO orders VALUES (0, 1000, 1)");
  const key = "CONSTRAINT known FOREIGN KEY (customer) REFERENCES customers NOT VALID";
  expect(await run(`ALTER TABLE orders ADD ${key}`)).toBe("ALTER TABLE");
  expect(await run("ALTER TABLE orders VALIDATE CONSTRAINT known")).toContain("ERROR: 23503");
  expect(await run(constraints)).toContain("known | f");
  await run("DELETE FROM orders WHERE id = 0");
  expect(await run("ALTER TABLE orders VALIDATE CONSTRAINT known")).toBe("ALTER TABLE");
  expect(await run(constraints)).toContain("known | t");
});

test("a check that is NOT VALID is validated by a job, and stays if that fails", async () => {
  const { run } = await open(24);
  const validate = "ALTER TABLE notes VALIDATE CONSTRAINT positive";
  const state = "SELECT conname, convalidated FROM pg_constraint WHERE conname = 'positive'";
  await run("CREATE TABLE notes AS SELECT g AS n FROM generate_series(0, 200) g");
  await run("ALTER TABLE notes ADD CONSTRAINT positive CHECK (n > 0) NOT VALID");
  expect(await run(validate)).toContain("ERROR: 23514");
  expect(await run(state)).toContain("positive | f");
  await run("DELETE FROM notes WHERE n = 0");
  expect(await run(validate)).toBe("ALTER TABLE");
  expect(await run(state)).toContain("positive | t");
  expect(await run("SHOW JOBS")).toContain("VALIDATE CONSTRAINT positive OF notes | succeeded");
});

test("a primary key has no nulls, though a job that looked for them was cancelled", async () => {
  const { time, run, connect } = await open(23);
  const client = await connect(2);
  await run("CREATE TABLE notes (n int)");
  await run("INSERT INTO notes SELECT g FROM generate_series(1, 100) g");
  const answered = client("ALTER TABLE notes ALTER n SET NOT NULL");
  while (!(await run("SHOW JOBS")).includes("running")) await time.runFor(1);
  expect(await run("ALTER TABLE notes ADD PRIMARY KEY (n)")).toBe("ALTER TABLE");
  expect(await run("CANCEL JOB 1")).toBe("CANCEL JOB");
  expect(await time.run(answered)).toContain("ERROR: 57014");
  expect(await run("INSERT INTO notes VALUES (NULL)")).toContain("ERROR: 23502");
});

test("a foreign key changes no rows until its job has found it valid", async () => {
  slowJobsDown();
  const { time, run, connect } = await open(25);
  const client = await connect(2);
  const add =
    "ALTER TABLE orders ADD FOREIGN KEY (customer) REFERENCES customers ON DELETE CASCADE";
  await run("INSERT INTO orders VALUES (0, 1000, 1)");
  const answered = client(add);
  while (!(await run("PAUSE JOB 1")).includes("PAUSE")) {
    expect(await run("SHOW JOBS")).not.toContain("failed");
    await time.runFor(20);
  }
  expect(await run("DELETE FROM customers WHERE id = 7")).toMatch(
    /ERROR: 23503 .*hint: A job is adding/s,
  );
  await run("RESUME JOB 1");
  expect(await time.run(answered)).toContain("ERROR: 23503");
  expect(await run("DELETE FROM orders WHERE id = 0")).toBe("DELETE 1");
  expect(await run("SELECT id FROM orders")).toMatch(/\nSELECT 100$/);
  expect(await run(add)).toBe("ALTER TABLE");
  expect(await run("DELETE FROM customers WHERE id = 7")).toBe("DELETE 1");
  expect(await run("SELECT id FROM orders")).toMatch(/\nSELECT 95$/);
});

test("queries reckon with nulls for as long as a job looks for them", async () => {
  slowJobsDown();
  const { time, run, connect } = await open(29);
  await run("INSERT INTO orders VALUES (0, 1, NULL); CREATE INDEX ON orders (n)");
  const queries = `SELECT count(*) FROM orders WHERE n IS NOT NULL; SELECT max(n) FROM orders;
    SELECT id FROM orders ORDER BY n NULLS FIRST LIMIT 1;
    SELECT count(*) FROM orders WHERE id NOT IN (SELECT n FROM orders)`;
  const before = await run(queries);
  const altering = (await connect(2))("ALTER TABLE orders ALTER n SET NOT NULL");
  await time.runFor(600);
  expect(await run("INSERT INTO orders VALUES (-1, 1, NULL)")).toContain("23502");
  expect(await run(queries)).toBe(before);
  expect(await time.run(altering)).toContain("23502");
});

test("a job reads the columns that a constraint needs, wherever they stand", async () => {
  const { run } = await open(25);
  await run("CREATE TABLE wide (gone int, a int, skipped text, b int)");
  await run("INSERT INTO wide SELECT g, g, 'x', g + 1 FROM generate_series(1, 30) g");
  await run("ALTER TABLE wide DROP gone, ADD later int DEFAULT 5");
  const add = (condition: string) => run(`ALTER TABLE wide ADD CHECK (${condition})`);
  expect(await add("b > a AND later = 5")).toBe("ALTER TABLE");
  expect(await add("wide IS NOT NULL")).toBe("ALTER TABLE");
  for (const broken of ["b < 31", "later > 5", "false"]) {
    expect(await add(broken)).toContain("ERROR: 23514");
  }
});

test("parents that a job has found say nothing of others", async () => {
  const { run } = await open(26);
  await run("INSERT INTO orders SELECT g, 1 + g % 20, g FROM generate_series(101, 2500) g");
  await run("INSERT INTO orders VALUES (2501, 21, 0)");
  const add = "ALTER TABLE orders ADD FOREIGN KEY (customer) REFERENCES customers";
  expect(await run(add)).toContain("Key (customer)=(21) is not present");
  await run("INSERT INTO customers VALUES (21)");
  expect(await run(add)).toBe("ALTER TABLE");
});

test.each(["ALTER TABLE orders ADD CHECK (n > 0)", "CREATE UNIQUE INDEX ON orders (n)"])(
  "%s waits for nothing but its commits",
  async (text) => {
    const { time, run } = await open(27);
    const startMs = time.nowMs;
    expect(await run(text)).not.toContain("ERROR");
    expect(await run("SHOW JOBS")).toContain("succeeded");
    expect(time.nowMs - startMs).toBeLessThan(1_000);
  },
);
