/**
 * A pure function that another thread can run. Its request and its answer are copied between the threads, so they are plain
 * data: what `structuredClone` gives back unchanged. It says what has failed in its answer, and does not throw.
 */
export interface ThreadJob<Request, Answer> {
  /** The thread's program knows it by this. */
  readonly name: string;
  run(request: Request): Answer;
  /** Buffers that are handed over instead of copied. They are empty afterwards, also where no thread could do the job. */
  buffersOfRequest?(request: Request): readonly ArrayBuffer[];
  buffersOfAnswer?(answer: Answer): readonly ArrayBuffer[];
}
