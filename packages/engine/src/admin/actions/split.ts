import { compareBytes, equalBytes } from "#base/bytes.ts";
import { firstSplitKey, isSystemKey, keyBytesMax } from "#base/keys.ts";
import type { ActionOf, Refusal } from "@holo-fusion/admin-api/action";
import {
  refusedDraft,
  type ActionHandler,
  type Draft,
  type Requirement,
} from "#admin/plan-draft.ts";
import type { NamedPlace } from "#admin/key-names.ts";
import type { Planning, ClusterSnapshot } from "#admin/cluster-snapshot.ts";
import { rangeSpan } from "#admin/range-span.ts";
import { quoteIdentifier } from "#sql/types/object-names.ts";
import type { RangeSummary } from "@holo-fusion/admin-api/topology";
import { allAnswered, isIdle, observedRange, servesWrites, unknownShard } from "./requirements.ts";
import { countWords, keyFlags, shardName, shardTarget, shardWords, spanWords } from "./wording.ts";

type Split = ActionOf<"split">;

/** Divides a range at a key, at a place in an index, or where its own statistics suggest. */
export const splitAction: ActionHandler<Split> = {
  async plan(action, planning) {
    const { snapshot } = planning;
    const key = await keyOf(action, planning);
    if ("reason" in key) return refusedDraft(action, "Split a shard", key);
    const holder = snapshot.rangeOfKey(key);
    if (key.length === 0 || holder === undefined) {
      return refusedDraft(action, "Split a shard", {
        reason: "The split key lies outside every shard that is known.",
        remedy: "Give a key that is not empty, while the nodes that hold its shard answer.",
      });
    }
    return draft(action, holder, key, planning);
  },

  async apply({ action }, { snapshot, operations }) {
    const { key } = action;
    const range = key === undefined ? undefined : snapshot.rangeOfKey(key);
    if (key === undefined || range === undefined) {
      return { kind: "failed", detail: "The plan names no key." };
    }
    const outcome = await operations.splits.splitAt(key, {
      expectedGeneration: range.generation,
      reason: "operator",
    });
    if (outcome.kind === "refused") return { kind: "refused", refusal: outcome };
    const { left, right } = outcome.value;
    return {
      kind: "done",
      detail: `Shard ${left.rangeId} ends at ${snapshot.names.label(key)} now; shard ${right.rangeId} begins there.`,
      rangeIds: [left.rangeId, right.rangeId],
      inverse: { kind: "merge", leftRangeId: left.rangeId, rightRangeId: right.rangeId },
    };
  },
};

async function keyOf(action: Split, planning: Planning): Promise<Uint8Array | Refusal> {
  const { snapshot, operations } = planning;
  if (action.key !== undefined) return action.key;
  if (action.indexKey !== undefined) return snapshot.names.keyOf(action.indexKey);
  if (action.rangeId === undefined) {
    return {
      reason: "Neither a key nor a shard was given.",
      remedy: "Give a key, a table with values, or the number of a shard.",
    };
  }
  if (snapshot.range(action.rangeId) === undefined) return unknownShard(snapshot, action.rangeId);
  const suggestion = await operations.splits.suggestSplitKey(action.rangeId);
  if (suggestion === undefined) {
    return {
      reason: `Nothing is known of shard ${action.rangeId} that speaks for any key: it holds too little and is asked too little.`,
      remedy: "Give the key yourself.",
    };
  }
  if (suggestion.kind === "hotKey") {
    return {
      reason: `Nearly all requests of shard ${action.rangeId} go to one key, ${snapshot.names.label(suggestion.key)}; no split would divide them.`,
      remedy:
        "Spread the writes of that row in the application, or give a key yourself to set it apart from its neighbours.",
    };
  }
  return suggestion.key;
}

function draft(
  action: Split,
  range: RangeSummary,
  key: Uint8Array,
  { snapshot, operations }: Planning,
): Draft<Split> {
  const place = snapshot.names.label(key);
  const { rangeId, leaseholder } = range;
  const merge = snapshot.mergeOf(rangeId);
  return {
    action: { kind: "split", rangeId: action.rangeId ?? rangeId, key, indexKey: undefined },
    title: `Split ${shardWords(range)} at ${place}`,
    targets: [
      shardTarget(range, {
        before: spanWords(range),
        after: spanWords({ ...range, endLabel: place }),
      }),
      {
        kind: "shard",
        id: 0,
        label: "a new shard",
        before: "",
        after: spanWords({ ...range, startLabel: place }),
      },
    ],
    effects: [
      `Shard ${rangeId} keeps its number and everything below ${place}.`,
      `A new shard takes everything from ${place} on, with the same replicas, led by node ${leaseholder} at first.`,
      "No key is moved and nothing is frozen: it is one entry in the shard's log.",
    ],
    blastRadius: {
      shardsAtRisk: 0,
      failuresLeftMin: range.failuresLeft,
      leasesMoved: 0,
      bytesMoved: 0,
      etaMs: 0,
      clientsSee:
        "No error. Statements that meet the split are sent to the right half by the node.",
    },
    requirements: [
      isInside(action, range, key, place),
      isNoBoundary(range, key, place),
      mayBeCut(key, place),
      hasTables(snapshot, range, key, place),
      fitsTheCap(snapshot, operations.knobs.values.rangesMax),
      servesWrites(snapshot, range),
      // A move goes on with the left half, and placement sees to the right one.
      // Nodes merge by themselves, as after DROP, so a script's split must not depend on the moment.
      {
        ...isIdle(snapshot, range),
        warning: merge === undefined,
        passing: merge?.isPaused === false,
      },
      allAnswered(snapshot),
    ],
    inverse: { kind: "merge", leftRangeId: rangeId, rightRangeId: undefined },
    inverseSentence: `Merging shard ${rangeId} with the new one puts it back as it was.`,
    command: `holoctl split ${commandFlags(key, snapshot.names.placeOf(key))}`,
    sql: splitSql(snapshot.names.placeOf(key)),
    tier: 3,
    confirmation: shardName(range),
    observed: [observedRange(range), merge !== undefined],
  };
}

function isInside(action: Split, range: RangeSummary, key: Uint8Array, place: string): Requirement {
  const { rangeId } = action;
  const passed = rangeId === undefined || rangeId === range.rangeId;
  return {
    name: "the key is in the shard",
    passed,
    detail: passed
      ? `${place} lies in shard ${range.rangeId}.`
      : `${place} lies in shard ${range.rangeId}, not in shard ${rangeId}.`,
    remedy: `Give a key of shard ${rangeId ?? range.rangeId}, or split shard ${range.rangeId}.`,
  };
}

function isNoBoundary(range: RangeSummary, key: Uint8Array, place: string): Requirement {
  const passed = compareBytes(range.startKey, key) < 0 && !equalBytes(key, range.endKey);
  return {
    name: "the key is no boundary already",
    passed,
    detail: passed
      ? `Both halves get keys of ${spanWords(range)}.`
      : `Shard ${range.rangeId} begins at ${place} already.`,
    remedy: `Give a key between ${spanWords(range).replace(" to ", " and ")} that is neither of them.`,
  };
}

/** The part of the system keyspace that says where ranges are stays in one range. */
function mayBeCut(key: Uint8Array, place: string): Requirement {
  const isTooLong = key.length > keyBytesMax;
  const passed = !isTooLong && compareBytes(key, firstSplitKey) >= 0;
  return {
    name: "a shard may begin at the key",
    passed,
    detail: passed
      ? `Rows on both sides of ${place} stay whole.`
      : isTooLong
        ? `The key is ${key.length} bytes long, and keys have at most ${keyBytesMax}.`
        : `${place} lies in the part of the system keyspace that says where shards are, which stays in one.`,
    remedy: isTooLong ? "Give a shorter key." : "Give a key of a table.",
  };
}

/** Whoever gives a row's text for its key is far behind all rows. */
function hasTables(
  { names }: ClusterSnapshot,
  range: RangeSummary,
  key: Uint8Array,
  place: string,
): Requirement {
  const right = rangeSpan({ ...range, startKey: key });
  const passed = isSystemKey(key) || names.tablesIn(right, 1).length > 0;
  return {
    name: "something can be in the new shard",
    passed,
    detail: passed
      ? `There are keys to come from ${place} on.`
      : `No table has keys from ${place} to ${range.endLabel || "the end"}: the new shard would stay empty.`,
    remedy: "Name a row: --table and --values.",
    warning: true,
  };
}

function fitsTheCap(snapshot: ClusterSnapshot, rangesMax: number): Requirement {
  const count = snapshot.topology.totals.rangeCount;
  return {
    name: "the cluster may have one more shard",
    passed: rangesMax === 0 || count < rangesMax,
    detail:
      rangesMax === 0
        ? `The cluster has ${countWords(count, "shard")}, and there is no cap.`
        : `The cluster has ${countWords(count, "shard")}, and at most ${rangesMax} are allowed.`,
    remedy: "Merge shards, or allow more: holoctl set holostore_max_shards.",
  };
}

/** As one would type it: by row where the key is one, else by its bytes. */
function commandFlags(key: Uint8Array, place: NamedPlace | undefined): string {
  const isPlain = place?.values.every((value) => /^[\w.:-]+$/.test(value)) === true;
  if (place === undefined || !isPlain || !/^[\w.]+$/.test(place.table)) return keyFlags(key);
  const index = place.index === undefined ? "" : ` --index ${place.index}`;
  return `--table ${place.table}${index} --values ${place.values.join(",")}`;
}

function splitSql(place: NamedPlace | undefined): string {
  if (place === undefined || place.isHashed) return "";
  const schema = place.table.slice(0, place.table.indexOf(".") + 1);
  const values = place.values.map((value) =>
    /^-?\d+(\.\d+)?$/.test(value) ? value : `'${value.replaceAll("'", "''")}'`,
  );
  const target =
    place.index === undefined
      ? `TABLE ${quoted(place.table)}`
      : `INDEX ${quoted(schema + place.index)}`;
  return `ALTER ${target} SPLIT AT VALUES (${values.join(", ")})`;
}

/** Each part of a name, in quotes where SQL would fold it or take it for a keyword. */
function quoted(name: string): string {
  return name.split(".").map(quoteIdentifier).join(".");
}
