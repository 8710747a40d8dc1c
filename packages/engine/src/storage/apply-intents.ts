import { assert } from "#base/assert.ts";
import { equalBytes, keyString } from "#base/bytes.ts";
import type { IntentWrite } from "./intent.ts";
import { intentWritesOf, type IntentRun } from "./intent-runs.ts";
import type { Intents } from "./intents.ts";
import type { OverlayLayer } from "./overlay.ts";

/** Lays the intents: as runs where no others lie among them, and else one by one. The layer keeps the changes until its flush. */
export function applyRun(
  intents: Intents,
  layer: OverlayLayer,
  whole: IntentRun,
  runWritesMin: number,
): void {
  for (const { run, isFree } of intents.stretchesOf(whole, runWritesMin)) {
    if (isFree) intents.runs.add(run, layer);
    else applyIntents(intents, layer, intentWritesOf(run));
  }
}

/** Lays or removes single intents, and cuts them out of their runs. */
export function applyIntents(
  intents: Intents,
  layer: OverlayLayer,
  writes: readonly IntentWrite[],
): void {
  const { runs } = intents;
  const free = intents.freeNames(writes);
  for (const write of writes) {
    const name = keyString(write.key);
    const isFree = free !== undefined && name >= free.first && name <= free.last;
    const before = write.before ?? (isFree ? undefined : intents.at(write.key));
    assert(
      write.intent === undefined ||
        before === undefined ||
        equalBytes(before.transaction.id, write.intent.transaction.id),
      "a key has an intent of another transaction",
    );
    const isInRun = before !== undefined && runs.at(name) !== undefined;
    if (isInRun) runs.remove({ first: name, last: name }, layer);
    if (isInRun && write.intent === undefined) continue;
    const single = isInRun ? undefined : before;
    const change = layer.setIntent(name, write, single);
    intents.set(name, write.intent, { before: single, change });
  }
}
