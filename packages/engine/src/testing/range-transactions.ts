import { addMs, type Timestamp } from "#base/hlc.ts";
import type {
  CommitRequest,
  CommitWrite,
  EndRequest,
  GetRequest,
  PrewriteRequest,
  RangeRequest,
  TransactionMeta,
} from "#range/range-requests.ts";
import type { RangeResponse } from "#range/range-responses.ts";
import { SimCluster, type SimClusterOptions, type SimNodeLife } from "./sim-cluster.ts";

/** Requests to range 1 of a simulated node, made short, for tests of what a range answers. */
export class RangeTransactions {
  readonly cluster: SimCluster;
  #lastId = 0;

  private constructor(cluster: SimCluster) {
    this.cluster = cluster;
  }

  static async start(
    seed: number,
    options: SimClusterOptions = {},
    nodeCount = 1,
  ): Promise<RangeTransactions> {
    const cluster = new SimCluster(seed, options);
    await cluster.bootstrap(nodeCount);
    // Whoever reads at a moment before the lease began would be told to wait for it.
    await cluster.time.runFor(1_000);
    return new RangeTransactions(cluster);
  }

  get node(): SimNodeLife {
    return this.cluster.node(1).running;
  }

  now(): Timestamp {
    return this.node.hlc.now();
  }

  send(request: RangeRequest): Promise<RangeResponse> {
    return this.cluster.time.run(Promise.resolve(this.node.stores.execute(1, request)));
  }

  /** As `send`, for an answer that is to come while other things happen. */
  begin(request: RangeRequest): { readonly answer: Promise<RangeResponse>; isDone: () => boolean } {
    let isDone = false;
    const answer = Promise.resolve(this.node.stores.execute(1, request)).finally(() => {
      isDone = true;
    });
    return { answer, isDone: () => isDone };
  }

  transaction(livesMs = 5_000, anchor = "a"): TransactionMeta {
    const start = this.now();
    const id = Buffer.alloc(16, ++this.#lastId);
    return {
      id,
      anchorKey: key(anchor),
      startTimestamp: start,
      expiration: addMs(start, livesMs),
      label: `transaction ${this.#lastId}`,
    };
  }

  prewrite(
    transaction: TransactionMeta,
    writes: Record<string, string | undefined>,
    more: Partial<PrewriteRequest> = {},
  ): PrewriteRequest {
    return {
      kind: "prewrite",
      transaction,
      readTimestamp: undefined,
      writes: writesOf(writes),
      deadline: addMs(this.now(), 4_000),
      isRepeated: false,
      ...more,
    };
  }

  end(transaction: TransactionMeta, commitTimestamp: Timestamp): EndRequest {
    return {
      kind: "end",
      transaction,
      commitTimestamp,
      writtenSpans: [{ start: key("a"), end: key("z") }],
      deadline: addMs(this.now(), 4_000),
    };
  }

  commit(
    writes: Record<string, string | undefined>,
    more: Partial<CommitRequest> = {},
  ): CommitRequest {
    return {
      kind: "commit",
      tag: Buffer.alloc(8, ++this.#lastId),
      startTimestamp: this.now(),
      readTimestamp: undefined,
      readSpans: [],
      expected: [],
      writes: writesOf(writes),
      deadline: addMs(this.now(), 4_000),
      isRepeated: false,
      label: `commit ${this.#lastId}`,
      notAfter: undefined,
      ...more,
    };
  }

  get(name: string, timestamp: Timestamp, more: Partial<GetRequest> = {}): GetRequest {
    const keys = [key(name)];
    return { kind: "get", keys, timestamp, uncertaintyLimit: timestamp, ...more };
  }
}

/** A row's key. Names of one letter are in the order of the letters. */
export function key(name: string): Uint8Array {
  return Buffer.concat([Uint8Array.of(2, 0x80), Buffer.from(name)]);
}

export function nameOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).subarray(2).toString();
}

function writesOf(writes: Record<string, string | undefined>): readonly CommitWrite[] {
  return Object.entries(writes)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, text]) => ({
      key: key(name),
      value: text === undefined ? undefined : Buffer.from(text),
      mustBeAbsent: false,
    }));
}
