import type { Eventual } from "#base/and-then.ts";
import type { ReadOptions } from "#kv/api.ts";

interface KeyReader {
  getMany(
    keys: readonly Uint8Array[],
    options: ReadOptions,
  ): Eventual<readonly (Uint8Array | undefined)[]>;
}

interface KeyAndValue {
  readonly key: Uint8Array;
  /** Undefined: there is no such row. */
  readonly value: Uint8Array | undefined;
}

/** The values of the keys, in their order and a few megabytes at a time. */
export async function* rowsByKey(
  reader: KeyReader,
  keys: readonly Uint8Array[],
  options?: ReadOptions,
): AsyncGenerator<readonly KeyAndValue[]> {
  for (let left = keys; left.length > 0;) {
    const values = await reader.getMany(left, { mayShorten: true, ...options });
    yield left.slice(0, values.length).map((key, at) => ({ key, value: values[at] }));
    left = left.slice(values.length);
  }
}
