import { rmSync } from "node:fs";
import type { Client, CustomTypesConfig } from "pg";
import { expect, test } from "vitest";
import { RealClock } from "#runtime/real/real-clock.ts";
import { FileDisk } from "#runtime/real/file-disk.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { addChecksums } from "#storage/checksum-pass.ts";
import { LmdbStore } from "#storage/lmdb-store.ts";
import { damagedKey, withChecksum } from "#storage/snapshot-chunk.ts";
import { Store } from "#storage/store.ts";
import { decodeHistory, decodeNewest, historyTimestamp } from "#storage/version-codec.ts";
import { RealNode } from "#testing/real-node.ts";
import { goldenAnswers, unpackGoldenFolder } from "./golden-folder.ts";

const asText: CustomTypesConfig = { getTypeParser: () => (text: unknown) => text };

async function expectGoldenAnswers(client: Client): Promise<void> {
  for (const { sql, rows } of goldenAnswers()) {
    const answer = await client.query({ text: sql, rowMode: "array" });
    expect(answer.rows, sql).toEqual(rows);
  }
}

test("a node opens what 9a5605c stored, before, while and after it is raised to checksums", async () => {
  let node = await RealNode.start([], unpackGoldenFolder());
  let client = await node.connect({ types: asText, options: "-c timezone=UTC" });
  await expectGoldenAnswers(client);
  const format = async () =>
    (await client.query<{ value: string }>("SHOW CLUSTER SETTING storage_format")).rows;
  expect(await format()).toMatchObject([{ storage_format: "1" }]);

  const versions = async () => (await node.holoctl(["metadata", "--json"])).out;
  await expect.poll(versions).toContain('"version": 2');
  expect(JSON.parse(await versions())).toEqual({
    version: 2,
    wantedVersion: 2,
    checkpoint: "",
    pendingSteps: [],
    clusterVersion: 1,
  });

  // The cluster's first gate is this setting too.
  await client.query("SET CLUSTER SETTING storage_format = 2");
  await expect.poll(versions).toContain('"clusterVersion": 2');
  await expectGoldenAnswers(client);
  await expectGoldenAnswers(client);
  await expect(client.query("SET CLUSTER SETTING storage_format = 1")).rejects.toMatchObject({
    code: "55000",
    message: 'cluster setting "storage_format" is 2 and cannot be lowered',
  });
  await expect(client.query("RESET CLUSTER SETTING storage_format")).rejects.toMatchObject({
    code: "55000",
  });
  await client.query("UPDATE lines SET note = 'changed again' WHERE line = 1");
  await client.query("UPDATE lines SET note = 'changed' WHERE line = 1");
  await client.end();

  await node.shutDown();
  node = await RealNode.start([], node.folder);
  client = await node.connect({ types: asText, options: "-c timezone=UTC" });
  expect(await format()).toMatchObject([{ storage_format: "2" }]);
  await expectGoldenAnswers(client);
  await client.end();
  await node.stop();
});

test("it has the same answers when its records are sealed, and after that", async () => {
  const folder = unpackGoldenFolder();
  for (const life of [1, 2, 3]) {
    const node = await RealNode.start([], folder);
    const client = await node.connect({ types: asText, options: "-c timezone=UTC" });
    if (life === 1) await client.query("SET CLUSTER SETTING cluster_version = 15");
    const versions = async () => (await node.holoctl(["metadata", "--json"])).out;
    await expect.poll(versions).toContain('"clusterVersion": 15');
    await expectGoldenAnswers(client);
    await client.end();
    await (life === 3 ? node.stop() : node.shutDown());
  }
});

test("the pass gives every version of it a checksum, and changes nothing else", async () => {
  const folder = unpackGoldenFolder();
  const clock = new RealClock();
  const disk = new FileDisk(folder);
  const runtime = { ...simRuntime(1), clock };
  const backend = await LmdbStore.open(disk, runtime);
  const knobs = { diskReserveBytes: 0 };
  const store = await Store.open(runtime, disk, backend, { knobs, format: 2 });
  const versions = () => {
    const found: unknown[] = [];
    let without = 0;
    for (const table of ["newest", "history"] as const) {
      backend.scan(table, { start: new Uint8Array(0), end: undefined }, (key, row) => {
        expect(damagedKey(table, key, row)).toBeUndefined();
        if (withChecksum(table, key, row) !== row) without++;
        const version =
          table === "newest" ? decodeNewest(row) : decodeHistory(row, historyTimestamp(key));
        found.push([table, key.toString("hex"), version]);
        return true;
      });
    }
    return { found, without };
  };
  const before = versions();
  expect(before.found).toHaveLength(1_318);
  expect(before.without).toBe(1_318);
  const { signal } = new AbortController();
  expect(await addChecksums(store, clock, signal)).toEqual({ versions: 1_318 });
  expect(versions()).toEqual({ found: before.found, without: 0 });
  expect(await addChecksums(store, clock, signal)).toEqual({ versions: 0 });
  await store.close();
  rmSync(folder, { recursive: true });
});
