import { expect, test } from "vitest";
import { LruCache, SegmentedCache } from "./lru-cache.ts";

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

test("keys that come once do not push out those that have come again", () => {
  const cache = new SegmentedCache<number>(100, 4);
  cache.set("aa", 1);
  expect(cache.get("aa")).toBe(1);
  for (const key of ["bb", "cc", "dd"]) cache.set(key, 2);
  expect(["aa", "bb", "cc", "dd"].map((key) => cache.get(key))).toEqual([1, undefined, 2, 2]);
});

test("keys that take turns stay as long as both segments hold them", () => {
  const cache = new SegmentedCache<string>(100, 4);
  const misses = (keys: readonly string[]) =>
    keys.filter((key) => {
      const isMissing = cache.get(key) === undefined;
      if (isMissing) cache.set(key, key);
      expect(cache.get(key)).toBe(key);
      return isMissing;
    });
  const keys = ["aa", "bb", "cc", "dd"];
  expect([misses(keys), misses(keys), misses(keys)]).toEqual([keys, [], []]);
  expect(misses(["ee", "aa"])).toEqual(["ee", "aa"]);
});

test("a key that is set anew has its new value, whichever segment had it", () => {
  const cache = new SegmentedCache<number>(100, 4);
  cache.set("aa", 1);
  cache.get("aa");
  cache.set("aa", 2);
  expect(cache.get("aa")).toBe(2);
  cache.clear();
  expect(cache.get("aa")).toBeUndefined();
});
