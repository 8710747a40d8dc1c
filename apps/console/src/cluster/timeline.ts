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
 * Tells each run of lease moves as one change, in the place of its first: balancing moves leases for a minute, and a row
 * for each would push its cause out of sight. Pure.
 */
export function withLeaseMovesFolded<Recorded extends { readonly change: Change }>(
  changes: readonly Recorded[],
): Recorded[] {
  const folded: Recorded[] = [];
  for (const recorded of changes) {
    const last = folded.at(-1);
    const [run, moves] = [last && leaseMovesIn(last.change), leaseMovesIn(recorded.change)];
    if (last === undefined || run === undefined || moves === undefined) {
      folded.push(recorded);
      continue;
    }
    const to = [...new Set([...run.to, ...moves.to])].sort((a, b) => a - b);
    const change: Change = { kind: "leasesMoved", count: run.count + moves.count, to };
    folded[folded.length - 1] = { ...last, change };
  }
  return folded;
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
