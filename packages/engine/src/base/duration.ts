/** Milliseconds of each unit, by all the ways in which it is written. */
const units: ReadonlyMap<string, number> = new Map(
  (
    [
      [1, ["ms"]],
      [1_000, ["s", "sec", "second", "seconds"]],
      [60_000, ["m", "min", "minute", "minutes"]],
      [3_600_000, ["h", "hour", "hours"]],
      [86_400_000, ["d", "day", "days"]],
    ] as const
  ).flatMap(([ms, words]) => words.map((word) => [word, ms] as const)),
);

export const durationForm = "a time such as 90s, 30min or 1h30m";

/** Milliseconds of `90s`, `30 min` or `1h30m`; undefined when the text is none of that form. */
export function parseDurationMs(text: string): number | undefined {
  const parts = [...text.matchAll(/\s*(\d{1,9}(?:\.\d+)?)\s*([a-z]+)\s*/giy)];
  if (parts.length === 0 || parts.map(([part]) => part).join("") !== text) return undefined;
  let totalMs = 0;
  for (const [, count = "", word = ""] of parts) {
    const unitMs = units.get(word.toLowerCase());
    if (unitMs === undefined) return undefined;
    totalMs += Number(count) * unitMs;
  }
  return Math.round(totalMs);
}

/** In the largest unit that leaves nothing over: `90s`, `30min`. */
export function showDuration(ms: number): string {
  for (const [word, unitMs] of [
    ["d", 86_400_000],
    ["h", 3_600_000],
    ["min", 60_000],
    ["s", 1_000],
  ] as const) {
    if (ms > 0 && ms % unitMs === 0) return `${ms / unitMs}${word}`;
  }
  return `${ms}ms`;
}
