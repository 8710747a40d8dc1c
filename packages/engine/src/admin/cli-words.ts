import { nodeList } from "./actions/wording.ts";
import type { Provenance } from "@holo-fusion/admin-api/topology";

/** UTC, as SQL shows it. The SQL types are not asked: they would be most of what holoctl loads. */
export function timeWords(atMs: number): string {
  return new Date(atMs)
    .toISOString()
    .replace("T", " ")
    .replace(/\.?0*Z$/, "+00");
}

export function missing({ missingNodes }: Pick<Provenance, "missingNodes">): string {
  return missingNodes.length === 0 ? "" : `did not answer: ${nodeList(missingNodes)}`;
}
