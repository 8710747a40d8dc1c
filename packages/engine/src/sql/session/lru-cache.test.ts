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
