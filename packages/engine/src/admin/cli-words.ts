import { unixEpochMicros } from "#sql/types/calendar.ts";
import { formatTimestamp } from "#sql/types/datetime-format.ts";
import { defaultFormatSettings } from "#sql/types/format-settings.ts";
import { nodeList } from "./actions/wording.ts";
import type { Provenance } from "@holo-fusion/admin-api/topology";

/** UTC, as SQL shows it. It does not go through the table of types, which would be most of what holoctl loads. */
export function timeWords(atMs: number): string {
  const micros = unixEpochMicros + BigInt(atMs) * 1_000n;
  return `${formatTimestamp(micros, defaultFormatSettings.dateStyle, undefined)}+00`;
}

export function missing({ missingNodes }: Pick<Provenance, "missingNodes">): string {
  return missingNodes.length === 0 ? "" : `did not answer: ${nodeList(missingNodes)}`;
}
