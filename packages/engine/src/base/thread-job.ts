/**
 * A pure function that another thread can run. Its request and its answer are copied between the threads, so they are plain
 * data: what `structuredClone` gives back unchanged. It says what has failed in its answer, and does not throw.
 */
export interface ThreadJob<Request, Answer> {
  /** The thread's program knows it by this. */
  readonly name: string;
  run(request: Request): Answer;
  /**
   * Lists in a request whose items are copied a few at a time. They are emptied for that. To hand a buffer over instead would make V8
   * check each later use of any typed array on the event loop.
   */
  longListsOf?(request: Request): readonly unknown[][];
  /** Buffers of an answer that are handed over instead of copied. */
  buffersOf?(answer: Answer): readonly ArrayBuffer[];
}
