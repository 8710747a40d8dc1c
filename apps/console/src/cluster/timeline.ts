import type { KnobChangeView } from "@holo-fusion/admin-api/knob";
import type { Change } from "./changes.ts";
import { placeWords } from "./knobs.ts";
import { wordsOfChange } from "./words.ts";

/** Something that somebody did to the cluster, or that befell it. */
export interface TimelineEvent {
  readonly id: string;
  readonly atMs: number;
  /** `person`: somebody wanted it. */
  readonly by: "person" | "cluster";
  readonly title: string;
  readonly detail: string;
  /** Empty where nobody did it, or nobody said. */
  readonly actor: string;
  readonly reason: string;
  /** Clients felt it. */
  readonly isHarm: boolean;
}

export interface Timeline {
  /** The latest first. */
  readonly events: readonly TimelineEvent[];
  /** There are older ones that match. */
  readonly hasMore: boolean;
  /** Changes of knobs are kept by the nodes, and none of them answered. */
  readonly lacksKnobs: boolean;
}

export function eventOfChange(id: number, atMs: number, change: Change): TimelineEvent {
  const harmful = ["nodeDown", "contactLost"];
  return {
    id: `change-${String(id)}`,
    atMs,
    by: "cluster",
    ...wordsOfChange(change),
    actor: "",
    reason: "",
    isHarm: harmful.includes(change.kind),
  };
}

/**
 * Tells the lease moves, the splits and the merges between two other changes as one change each, in the place of the latest: balancing
 * goes on for a minute, and a row for each step would push its cause out of sight. The latest come first. Pure.
 */
export function withRoutineFolded<Recorded extends { readonly change: Change }>(
  changes: readonly Recorded[],
): Recorded[] {
  const folded: Recorded[] = [];
  const places = new Map<Routine, number>();
  for (const recorded of changes) {
    const routine = routineOf(recorded.change);
    const place = routine && places.get(routine);
    const later = place === undefined ? undefined : folded[place];
    if (place !== undefined && later !== undefined) {
      folded[place] = { ...later, change: joined(later.change, recorded.change) };
      continue;
    }
    if (routine === undefined) places.clear();
    else places.set(routine, folded.length);
    // The count has turned.
    if (routine === "splits") places.delete("merges");
    if (routine === "merges") places.delete("splits");
    folded.push(recorded);
  }
  return folded;
}

type Routine = "moves" | "splits" | "merges";

function routineOf(change: Change): Routine | undefined {
  if (change.kind === "rangeCountChanged") return change.to > change.from ? "splits" : "merges";
  return leaseMovesIn(change) && "moves";
}

/** Of two changes of one routine. */
function joined(later: Change, earlier: Change): Change {
  if (later.kind === "rangeCountChanged" && earlier.kind === "rangeCountChanged")
    return { ...later, from: earlier.from };
  const moves = [later, earlier].flatMap((change) => leaseMovesIn(change) ?? []);
  const count = moves.reduce((sum, each) => sum + each.count, 0);
  const to = [...new Set(moves.flatMap((each) => each.to))].sort((a, b) => a - b);
  return { kind: "leasesMoved", count, to };
}

function leaseMovesIn(change: Change): { count: number; to: readonly number[] } | undefined {
  if (change.kind === "leasesMoved") return change;
  if (change.kind === "leaseholderMoved" && change.to !== 0) return { count: 1, to: [change.to] };
  return undefined;
}

/** A plan that somebody had applied in this console. */
export function eventOfPlan(plan: {
  readonly id: number;
  readonly atMs: number;
  readonly actor: string;
  readonly outcome: string;
  readonly title: string;
  readonly reason: string;
  readonly result: string;
}): TimelineEvent {
  const { id, atMs, actor, outcome, title, reason, result } = plan;
  return {
    id: `plan-${String(id)}`,
    atMs,
    by: "person",
    title: outcome === "done" ? title : `${title} (${outcome})`,
    detail: result,
    actor,
    reason,
    isHarm: false,
  };
}

/** A change of a knob, from wherever it was made. */
export function eventOfKnob(change: KnobChangeView): TimelineEvent {
  const { name, value, previousValue, version, changedAtMs, actor, reason, nodeId } = change;
  const words = (text: string) => (text === "" ? "the start’s value" : text);
  return {
    id: `knob-${String(version)}`,
    atMs: changedAtMs,
    by: "person",
    title: `${name}: ${words(previousValue)} → ${words(value)}`,
    detail: placeWords(nodeId),
    actor,
    reason,
    isHarm: false,
  };
}

/** A plan is written down by the console, and the knob that it turned by the nodes, within this. */
const sameActMs = 5_000;

/** What a plan did to a knob is told once: by the nodes, who know the values. Pure. */
export function withoutRepeats(
  plans: readonly TimelineEvent[],
  knobs: readonly TimelineEvent[],
): readonly TimelineEvent[] {
  return plans.filter(
    (plan) =>
      !knobs.some(
        (knob) =>
          knob.actor === plan.actor &&
          knob.reason === plan.reason &&
          Math.abs(knob.atMs - plan.atMs) < sameActMs,
      ),
  );
}

/** Every word of the search is somewhere in what is shown. Pure. */
export function matchesSearch(event: TimelineEvent, search: string): boolean {
  const text = `${event.title} ${event.detail} ${event.actor} ${event.reason}`
    .replaceAll(/\s/g, " ")
    .toLowerCase();
  return search
    .toLowerCase()
    .split(/\s+/)
    .every((word) => text.includes(word));
}
