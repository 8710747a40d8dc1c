/** For a key that somebody has typed: `table[key]` would also find `constructor`, `__proto__` and all else that objects inherit. */
export function ownEntry<Value>(
  table: Readonly<Record<string, Value>>,
  key: string,
): Value | undefined {
  return Object.hasOwn(table, key) ? table[key] : undefined;
}
