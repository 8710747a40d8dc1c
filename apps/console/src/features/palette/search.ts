import type { IconName } from "@holo-fusion/ui/icon";
import type { ShapeKind } from "@holo-fusion/ui/shape";
import type { ClusterAction } from "../../cluster/actions.ts";

/** Something that the palette can find. */
export interface PaletteEntry {
  /** Typing the whole id selects exactly this entry. */
  readonly id: string;
  readonly kind: "object" | "page" | "action";
  readonly icon: IconName;
  readonly title: string;
  /** One line that tells it from others; may be empty. */
  readonly detail: string;
  /** What else people type for it. */
  readonly aliases: string;
  /** What is wrong with it, or why it is not as usual. */
  readonly status: { readonly shape: ShapeKind; readonly word: string } | undefined;
  /** Listed before anything is typed. */
  readonly isSuggested: boolean;
  readonly target:
    | { readonly path: string }
    /** Opens its plan. */
    | { readonly action: ClusterAction };
}

export interface FoundGroup {
  readonly kind: PaletteEntry["kind"];
  /** The best first, as many as can be read at a glance. */
  readonly entries: readonly PaletteEntry[];
  readonly isCut: boolean;
}

const shownMax: Readonly<Record<PaletteEntry["kind"], number>> = { object: 8, page: 16, action: 8 };

/**
 * Finds the entries for a text and groups them, with the best entry's group first. An entry must match every
 * word. Equally good matches are ordered by severity, then as given. Without a text, returns present
 * problems, the pages, and actions for the whole cluster. Pure.
 */
export function findEntries(entries: readonly PaletteEntry[], text: string): FoundGroup[] {
  const words = wordsOf(text);
  const typed = text.trim().toLowerCase();
  const found = entries
    .map((entry) => ({
      entry,
      fit:
        words.length === 0
          ? Number(entry.isSuggested)
          : entry.id === typed
            ? Number.POSITIVE_INFINITY
            : fitOf(entry, words),
    }))
    .filter(({ fit }) => fit > 0)
    .toSorted((a, b) => b.fit - a.fit || harmOf(b.entry) - harmOf(a.entry));
  return [...Map.groupBy(found, ({ entry }) => entry.kind)].map(([kind, all]) => ({
    kind,
    entries: all.slice(0, shownMax[kind]).map(({ entry }) => entry),
    isCut: all.length > shownMax[kind],
  }));
}

/** 0 when a word is not met. Names count more than aliases, whole words more than beginnings. */
function fitOf({ title, aliases }: PaletteEntry, words: readonly string[]): number {
  const names = wordsOf(title);
  const others = wordsOf(aliases);
  let sum = 0;
  for (const word of words) {
    const fit = names.includes(word)
      ? 4
      : names.some((name) => name.startsWith(word))
        ? 3
        : others.includes(word)
          ? 2
          : others.some((other) => other.startsWith(word))
            ? 1
            : 0;
    if (fit === 0) return 0;
    sum += fit;
  }
  return sum;
}

/** `Orders_2 (8812)` is `order`, `2` and `8812`: case, signs and plurals are not what people remember. */
function wordsOf(text: string): string[] {
  return text
    .toLowerCase()
    .split(/[^\p{L}\p{N}.]+/u)
    .filter((word) => word !== "")
    .map((word) => (word.length > 3 ? word.replace(/s$/, "") : word));
}

const harms: Readonly<Partial<Record<ShapeKind, number>>> = {
  crit: 3,
  warn: 2,
  stuck: 2,
  clock: 1,
  unknown: 1,
};

function harmOf({ status }: PaletteEntry): number {
  return status === undefined ? 0 : (harms[status.shape] ?? 0);
}
