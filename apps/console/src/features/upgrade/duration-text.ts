/** Lengths of time as people write them: `90 s`, `5 min`, `1 h 30 min`, `2 d`. */
const unitsMs: ReadonlyMap<string, number> = new Map([
  ["s", 1_000],
  ["min", 60_000],
  ["m", 60_000],
  ["h", 3_600_000],
  ["d", 86_400_000],
]);

/** In milliseconds; undefined when it is none. A bare number has no unit and could be anything. */
export function durationIn(text: string): number | undefined {
  const parts = [...text.trim().matchAll(/(\d+(?:\.\d+)?)\s*([a-z]+)\s*/gi)];
  if (parts.length === 0 || parts.map(([whole]) => whole).join("") !== text.trim())
    return undefined;
  let sumMs = 0;
  for (const [, amount, unit = ""] of parts) {
    const unitMs = unitsMs.get(unit.toLowerCase());
    if (unitMs === undefined) return undefined;
    sumMs += Number(amount) * unitMs;
  }
  return sumMs;
}
