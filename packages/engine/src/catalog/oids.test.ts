import { expect, test } from "vitest";
import { objectIdMax } from "#sql/types/user-type.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { firstUserOid } from "./builtin-objects.ts";
import { reserveOids } from "./oids.ts";

test("oids end before those of types would overlap", async () => {
  const kv = new MemoryKv();
  const options = { clusterVersion: 10, signal: new AbortController().signal };
  await reserveOids(kv, objectIdMax - firstUserOid, options);
  await expect(reserveOids(kv, 2, options)).rejects.toMatchObject({ code: "54000" });
  expect(await reserveOids(kv, 1, options)).toBe(objectIdMax);
});
