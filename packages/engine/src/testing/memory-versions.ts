export interface Version {
  readonly sequence: number;
  readonly value: Uint8Array | undefined;
}

export function visible(
  versions: readonly Version[] | undefined,
  snapshot: number,
): Uint8Array | undefined {
  if (versions === undefined) return undefined;
  for (let at = versions.length - 1; at >= 0; at--) {
    const version = versions[at];
    if (version !== undefined && version.sequence <= snapshot) return version.value;
  }
  return undefined;
}

/** The rows at a snapshot under a transaction's own writes. Both sources come in the order of the scan. */
export function* visibleRows(
  stored: Iterator<readonly [string, readonly Version[]]>,
  own: Iterator<readonly [string, Pick<Version, "value">]>,
  { reverse, snapshot }: { readonly reverse: boolean; readonly snapshot: number },
): Generator<[string, Uint8Array]> {
  let left = stored.next();
  let right = own.next();
  while (left.done !== true || right.done !== true) {
    const order =
      left.done === true
        ? 1
        : right.done === true
          ? -1
          : left.value[0] === right.value[0]
            ? 0
            : left.value[0] < right.value[0] === !reverse
              ? -1
              : 1;
    if (order < 0 && left.done !== true) {
      const value = visible(left.value[1], snapshot);
      if (value !== undefined) yield [left.value[0], value];
    } else if (right.done !== true) {
      const { value } = right.value[1];
      if (value !== undefined) yield [right.value[0], value];
    }
    if (order <= 0) left = stored.next();
    if (order >= 0) right = own.next();
  }
}
