import type { NewWrite } from "#kv/api.ts";
import type { NamedKey } from "./statement-writes.ts";

export interface NamedWrite extends NamedKey, NewWrite {}

/** Brings the writes of a chunk into key order. Returns a key that two of them have. */
export function sortChunk(writes: NamedWrite[]): Uint8Array | undefined {
  if (writes.every(({ name }, at) => name > (writes[at - 1]?.name ?? ""))) return undefined;
  writes.sort((one, other) => (one.name < other.name ? -1 : one.name > other.name ? 1 : 0));
  return writes.find(({ name }, at) => name === writes[at - 1]?.name)?.key;
}
