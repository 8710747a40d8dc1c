/** Shorter messages add up to little. Few are longer than a part of a long frame with the frames that overtake it. */
const messageBytes = { min: 32 * 1024, max: 384 * 1024 } as const;
const spareMax = 3;

/**
 * Memory for the long messages of one stream. V8 makes a full collection for each 64 MB of new buffers, and a leader would otherwise take
 * new ones for all that it sends to each follower.
 */
export class MessageBuffers {
  readonly #spare: ArrayBufferLike[] = [];
  readonly #lent = new WeakSet<ArrayBufferLike>();

  /** Its bytes are not set. */
  readonly take = (bytes: number): Buffer => {
    if (bytes < messageBytes.min || bytes > messageBytes.max) return Buffer.allocUnsafe(bytes);
    const memory = this.#spare.pop() ?? Buffer.allocUnsafeSlow(messageBytes.max).buffer;
    this.#lent.add(memory);
    return Buffer.from(memory, 0, bytes);
  };

  /** Nobody reads the message any more. It need not have come from here. */
  giveBack(message: Buffer): void {
    if (message.length < messageBytes.min || !this.#lent.delete(message.buffer)) return;
    if (this.#spare.length < spareMax) this.#spare.push(message.buffer);
  }
}
