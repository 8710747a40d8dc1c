import { expect, test } from "vitest";
import { LruCache } from "./lru-cache.ts";

test("the entries that were used longest ago go when the keys together are too long", () => {
  const cache = new LruCache<number>(10, 6);
  const kept = () => ["aa", "bb", "cc", "ddd", "too long"].filter((key) => cache.get(key) === 1);
  for (const key of ["aa", "bb", "bb", "cc", "too long"]) cache.set(key, 1);
  expect(kept()).toEqual(["aa", "bb", "cc"]);
  cache.get("aa");
  cache.set("ddd", 1);
  expect(kept()).toEqual(["aa", "ddd"]);
});

test("entries may count by their values, also when one is replaced", () => {
  const cache = new LruCache<number>(100, 10, (_key, length) => length);
  for (const key of "abc") cache.set(key, 3);
  cache.set("b", 4);
  expect(cache.size).toBe(3);
  cache.set("c", 6);
  expect([..."abc"].map((key) => cache.get(key))).toEqual([undefined, 4, 6]);
  cache.clear();
  cache.set("d", 10);
  expect([cache.size, cache.get("d")]).toEqual([1, 10]);
});
