/**
 * Rows of a scan are copied into such blocks, one after the other. Keeping one row keeps the whole block in
 * memory.
 */
export interface Block {
  readonly bytes: Buffer;
  readonly memory: ArrayBufferLike;
  readonly view: DataView<ArrayBufferLike>;
  start: number;
}

const blockBytes = 16 * 1024;
let block = newBlock(0);
let blockUsed = 0;

function newBlock(size: number): Block {
  const bytes = Buffer.allocUnsafeSlow(size);
  return { bytes, memory: bytes.buffer, view: new DataView(bytes.buffer), start: 0 };
}

/** Room for so many bytes from `start` on. The next call changes `start`. */
export function roomFor(size: number): Block {
  if (size > blockBytes / 4) return newBlock(size);
  if (blockUsed + size > block.bytes.length) {
    block = newBlock(blockBytes);
    blockUsed = 0;
  }
  block.start = blockUsed;
  blockUsed += size;
  return block;
}

/** In half the time of `subarray`, which has to ask for the memory. */
export function partOf({ memory }: Block, start: number, end: number): Buffer {
  return Buffer.from(memory, start, end - start);
}
