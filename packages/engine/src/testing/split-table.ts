import { entriesOf, showEntry } from "./stored-entries.ts";
import { expect, vi } from "vitest";
import { assert } from "#base/assert.ts";
import type { KnobValues } from "#base/knobs.ts";
import { catalogSpan, indexSpan, tablePrefix } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import { VirtualTables } from "#catalog/snapshot.ts";
import { CatalogStore } from "#catalog/store.ts";
import { JobRunner } from "#jobs/job-runner.ts";
import type { KeyValue, ScanChunk } from "#kv/api.ts";
import { retryTransaction } from "#kv/retry-transaction.ts";
import { SimCluster } from "./sim-cluster.ts";
import { openSimSpill } from "./sim-spill.ts";
import { slowJobsDown } from "./slow-jobs.ts";
import { runText, showResult, SqlClient } from "./sql-client.ts";

/** Of the first table that `statements` make. */
export const splitTableId = 16384;

export interface SplitTableOptions {
  readonly seed: number;
  /** They make the table with its rows. */
  readonly statements: readonly string[];
  readonly knobs?: Partial<KnobValues>;
}

/** Three simulated nodes, and a table whose rows lie in two ranges, apart from the catalog. */
export async function openSplitTable({ seed, statements, knobs = {} }: SplitTableOptions) {
  slowJobsDown();
  const cluster = new SimCluster(seed);
  await cluster.bootstrap(3);
  const { time } = cluster;
  const { space } = await time.run(openSimSpill(time));
  const clients = await Promise.all(
    [1, 2, 3].map((id) => SqlClient.onNode(cluster, id, knobs, space)),
  );
  /** Runs texts in a session of its own on the node. */
  const connect = async (nodeId: number) => {
    const session = await clients[nodeId - 1]?.connect();
    assert(session !== undefined, "no such node");
    return async (text: string) => showResult(await runText(session, text));
  };
  const first = await connect(1);
  const run = (text: string) => time.run(first(text));
  for (const text of statements) expect(await run(text)).not.toContain("ERROR");

  // Dropped rows are removed meanwhile, which a scan of several chunks may meet.
  const read = async (span: Span) => {
    const { result } = await time.run(
      retryTransaction(cluster.node(1).running.runtime, cluster.kv(1), async (transaction) => {
        const rows: KeyValue[] = [];
        for (let left: Span | undefined = span; left !== undefined;) {
          const chunk: ScanChunk = await transaction.scan(left);
          rows.push(...chunk.rows);
          left = chunk.rest;
        }
        return rows;
      }),
    );
    return result;
  };
  const rows = await read(indexSpan(splitTableId, 1));
  const { splits } = cluster.node(1).running.cluster;
  for (const key of [tablePrefix(splitTableId), rows[rows.length >> 1]?.key]) {
    assert(key !== undefined, "the table has rows");
    expect((await time.run(splits.splitAt(key))).kind).toBe("done");
  }
  await time.runFor(1_000);

  /** Lets time pass until a statement has committed its job, which has not done anything yet. */
  const untilJobBegins = async (): Promise<void> => {
    const begin = vi.spyOn(JobRunner.prototype, "begin");
    const hasBegun = await time.runUntil(() => begin.mock.calls.length > 0, 10_000);
    begin.mockRestore();
    expect(hasBegun, "a job begins").toBe(true);
  };

  /** As the catalog has it now. */
  const readTable = async (): Promise<TableDescriptor> => {
    const transaction = cluster.kv(1).begin({ untracked: catalogSpan });
    const catalog = await time.run(new CatalogStore(new VirtualTables([])).at(transaction));
    const table = catalog.findTableById(splitTableId);
    assert(table !== undefined, "the table is gone");
    return table;
  };

  /** Each index has the entries of the rows, byte by byte, and no others. */
  const checkIndexes = async () => {
    const table = await readTable();
    const found = await read(indexSpan(table.id, table.primaryIndex.id));
    const entries = entriesOf(table, found);
    for (const { id, name } of table.secondaryIndexes) {
      const expected = entries.filter(({ codec }) => codec.index.id === id).map(showEntry);
      const stored = (await read(indexSpan(table.id, id))).map(showEntry);
      expect(stored, name).toEqual(expected.sort());
    }
    return { table, rowCount: found.length };
  };

  /**
   * Sessions on these nodes that run one text after the other: `textOf` has the text's number, from 1 on, and the
   * session's, from 0 on. `stop` returns the errors that they saw.
   */
  const keepWriting = (
    nodeIds: readonly number[],
    pauseMs: number,
    textOf: (number: number, session: number) => string,
  ) => {
    let isOver = false;
    let count = 0;
    const errors: string[] = [];
    /** By session, how many of its next pauses it leaves out. */
    const hurried = nodeIds.map(() => 0);
    const wakers = new Map<number, () => void>();
    const wakeAll = () => {
      for (const wake of wakers.values()) wake();
    };
    const work = async (nodeId: number, session: number) => {
      const runHere = await connect(nodeId);
      for (let number = 1; !isOver; number++) {
        const text = textOf(number, session);
        const answer = await runHere(text);
        if (answer.includes("ERROR")) {
          errors.push(`${text}: ${answer}`);
          if (text.startsWith("BEGIN")) await runHere("ROLLBACK");
        }
        count++;
        const left = hurried[session] ?? 0;
        hurried[session] = Math.max(0, left - 1);
        if (left > 0) continue;
        await new Promise<void>((resolve) => {
          wakers.set(session, resolve);
          time.schedule(pauseMs, resolve);
        });
      }
    };
    const working = nodeIds.map(work);
    return {
      /** Texts that were run so far. */
      count: () => count,
      /** Each session runs so many texts at once, without a pause between them. */
      hurry: (texts: number): void => {
        hurried.fill(texts - 1);
        wakeAll();
      },
      stop: async (): Promise<readonly string[]> => {
        // After a crash the writers may all be waiting for a new leaseholder.
        await time.runUntil(() => count > 20, 10_000);
        isOver = true;
        await time.run(Promise.all(working));
        expect(count).toBeGreaterThan(20);
        return errors;
      },
    };
  };
  return {
    cluster,
    clients,
    time,
    run,
    connect,
    read,
    readTable,
    checkIndexes,
    keepWriting,
    untilJobBegins,
  };
}
