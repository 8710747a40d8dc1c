interface Uint8Array {
  /** @deprecated Most byte arrays here are Buffers, whose `slice` copies nothing. `Buffer.from` does. */
  slice(): Uint8Array<ArrayBuffer>;
}
