import { expect, test } from "vitest";
import { nodeEnvironment } from "./process-settings.ts";

test("a node gets large pages and a cache of its code, unless its environment says otherwise", () => {
  expect(nodeEnvironment({ HOLO_FUSION_NODE_ID: "1" }, "/agent/code-cache")).toEqual({
    NODE_COMPILE_CACHE: "/agent/code-cache",
    GLIBC_TUNABLES: expect.stringContaining("glibc.malloc.hugetlb=1"),
    HOLO_FUSION_NODE_ID: "1",
  });
  const own = { GLIBC_TUNABLES: "", NODE_COMPILE_CACHE: "/elsewhere" };
  expect(nodeEnvironment(own, "/agent/code-cache")).toEqual(own);
});
