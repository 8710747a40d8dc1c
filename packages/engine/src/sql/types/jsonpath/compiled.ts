import { PatternMemo } from "#sql/types/pattern-memo.ts";
import { parsePath } from "./parser.ts";
import type { JsonPath } from "./tree.ts";

const compiled = new PatternMemo(parsePath);

/** The path that a datum stands for. */
export function compiledPath(datum: string): JsonPath {
  return compiled.get(datum);
}
