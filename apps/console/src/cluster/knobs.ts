import type {
  KnobChange,
  KnobChangeView,
  KnobGuard,
  KnobHistory,
  KnobView,
} from "@holo-fusion/admin-api/knob";
import { formatAmount, formatBytes, formatCount, formatDuration } from "../format/format.ts";
import type { Heard } from "./source.ts";

export interface KnobList {
  readonly knobs: readonly KnobView[];
  /** Whose values they are; 0 when it does not say. */
  readonly fromNode: number;
  readonly receivedAtMs: number;
}

/** The latest first. */
export type KnobChanges = Heard<KnobHistory>;

/** Why a knob is worth a look, the most telling first; the last two are not. */
const knobStandings = ["turned", "differs", "started", "default", "ofNode"] as const;
export type KnobStanding = (typeof knobStandings)[number];

/** A knob with all that holds about it, on whichever node. */
export interface KnobRow {
  readonly knob: KnobView;
  readonly standing: KnobStanding;
  /** Changes in force; nodes that differ because somebody turned it there are no drift. */
  readonly changes: readonly KnobChange[];
}

export function rowsOf(knobs: readonly KnobView[], inForce: readonly KnobChange[]): KnobRow[] {
  return knobs.map((knob) => {
    const known = inForce.filter(({ name }) => name === knob.name);
    const changes = known.length === 0 && knob.change !== undefined ? [knob.change] : known;
    return { knob, changes, standing: standingOf(knob, changes) };
  });
}

function standingOf(knob: KnobView, changes: readonly KnobChange[]): KnobStanding {
  if (changes.length > 0) return "turned";
  if (knob.ofNode) return "ofNode";
  if (knob.differing.length > 0) return "differs";
  return knob.value === knob.defaultValue ? "default" : "started";
}

/**
 * The value that most nodes have, and the nodes that have others. Which node answers changes from one
 * question to the next; what is shown must not.
 */
export function spreadOf(
  knob: KnobView,
  fromNode: number,
  nodeIds: readonly number[],
): {
  readonly common: string;
  readonly others: readonly { readonly nodeId: number; readonly value: string }[];
} {
  if (knob.differing.length === 0) return { common: knob.value, others: [] };
  const differing = new Map(knob.differing.map(({ nodeId, value }) => [nodeId, value]));
  const all = [...new Set([fromNode, ...nodeIds, ...differing.keys()])]
    .toSorted((a, b) => a - b)
    .map((nodeId) => ({ nodeId, value: differing.get(nodeId) ?? knob.value }));
  const groups = [...Map.groupBy(all, ({ value }) => value)];
  const [common] = groups.toSorted(([, a], [, b]) => b.length - a.length)[0] ?? [knob.value];
  return { common, others: all.filter(({ value }) => value !== common) };
}

/** By standing, in the order of the registry; all words of the search must be met. */
export function selectKnobs(
  rows: readonly KnobRow[],
  { isAll, search }: { readonly isAll: boolean; readonly search: string },
): readonly { readonly standing: KnobStanding; readonly rows: readonly KnobRow[] }[] {
  const words = search.toLowerCase().split(/\s+/);
  const matching = rows.filter(({ knob }) => {
    const text = `${knob.name} ${knob.variable} ${knob.help}`.toLowerCase();
    return words.every((word) => text.includes(word));
  });
  return knobStandings
    .filter((standing) => isAll || (standing !== "default" && standing !== "ofNode"))
    .map((standing) => ({
      standing,
      rows: matching.filter((row) => row.standing === standing),
    }))
    .filter((group) => group.rows.length > 0);
}

/** `2 000 ms`, `true`, `not set`: the value itself, with its unit. */
export function valueWords(knob: Pick<KnobView, "type" | "unit">, value: string): string {
  if (value === "") return "not set";
  if (knob.type !== "integer" || !/^-?\d+$/.test(value)) return value;
  return knob.unit === ""
    ? formatCount(Number(value))
    : `${formatCount(Number(value))} ${knob.unit}`;
}

/** What a large number of bytes or milliseconds is to people: `64 MiB`, `3 min`; undefined for others. */
export function humanValue(knob: Pick<KnobView, "unit">, value: string): string | undefined {
  const number = Number(value);
  if (knob.unit === "ms" && number >= 10_000) return formatDuration(number);
  if (number < 1_024) return undefined;
  if (knob.unit === "bytes") return formatBytes(number);
  return knob.unit === "bytes/s" ? `${formatBytes(number)}/s` : undefined;
}

/** Why the node would refuse the text, in words; undefined when it would not, as far as can be told here. */
export function objectionToValue(knob: KnobView, text: string): string | undefined {
  if (text === "") return "Give a value.";
  if (knob.type === "boolean") {
    return text === "true" || text === "false" ? undefined : "Either true or false.";
  }
  if (knob.type !== "integer") return undefined;
  const bounds = `A whole number from ${formatCount(Number(knob.minimum))} to ${formatCount(Number(knob.maximum))}.`;
  if (!/^-?\d+$/.test(text)) return bounds;
  const value = Number(text);
  return value < Number(knob.minimum) || value > Number(knob.maximum) ? bounds : undefined;
}

/** `earlier if tx_conflict_count rises above 50 /s`. */
export function guardWords({ metric, isAbove, bound, isRate }: KnobGuard): string {
  return `earlier if ${metric} ${isAbove ? "rises above" : "falls below"} ${String(bound)}${isRate ? " /s" : ""}`;
}

export function placeWords(nodeId: number | undefined): string {
  return nodeId === undefined ? "all nodes" : `n${String(nodeId)}`;
}

/** Changes that hold now; what went back to the start's value, or only records an end, holds nothing. */
export function changesInForce(
  changes: readonly KnobChangeView[],
  nowMs: number,
): KnobChangeView[] {
  return changes.filter(
    (change) =>
      change.ended === undefined &&
      change.value !== "" &&
      change.ends === undefined &&
      (change.expiresAtMs === undefined || change.expiresAtMs > nowMs),
  );
}

/** `3 changes hold, the next ends in 12 min`. */
export function holdingWords(inForce: readonly KnobChange[], nowMs: number): string {
  const ends = inForce.flatMap(({ expiresAtMs }) => expiresAtMs ?? []);
  const next =
    ends.length === 0 ? "" : `, the next ends in ${formatDuration(Math.min(...ends) - nowMs)}`;
  return `${formatAmount(inForce.length, "change")} ${inForce.length === 1 ? "holds" : "hold"}${next}`;
}
