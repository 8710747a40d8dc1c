import { compareBytes, equalBytes } from "#base/bytes.ts";
import { catalogSpan } from "#base/keys.ts";
import { containsKey } from "#base/spans.ts";
import type { RangeRequest } from "./range-requests.ts";

/** One in so many requests is sampled. */
const sampledOneIn = 8;
const samplesMax = 128;
/** With fewer samples the load is not divided. */
const samplesMin = 20;
/** Each half of a split must get this share of the requests. */
const shareMin = 0.25;
/**
 * A split may cut through so many of the requests at most. A commit across ranges costs as much as ten further reads, and holds its
 * locks for two rounds of consensus.
 */
const cutShareMax = 0.03;
/** A key with at least this share of the requests is reported as hot. */
const hotShare = 0.5;
/** After this time, the rate counts half. */
const halfLifeMs = 4_000;

/** Where a range's load could be divided. */
export type LoadDivision =
  | { readonly kind: "key"; readonly key: Uint8Array; readonly leftFraction: number }
  | { readonly kind: "hotKey"; readonly key: Uint8Array; readonly fraction: number };

interface Sample {
  readonly key: Uint8Array;
  readonly isLaterRead: boolean;
  /** Of a commit or prewrite with several writes: the first and the last. */
  readonly written: { readonly first: Uint8Array; readonly last: Uint8Array } | undefined;
}

export const loadPeriodMs = 2_000;

/** The time of a node's samplers. They read it when they are used, so no timer has to visit thousands of them. */
export class LoadPeriods {
  readonly lengthMs: number;
  /** So many have ended. */
  count = 0;

  constructor(lengthMs: number) {
    this.lengthMs = lengthMs;
  }

  end(): void {
    this.count++;
  }
}

/**
 * Measures the load of one replica: how many requests, how many bytes, and on which keys. Counting takes a
 * few nanoseconds per request. One in eight requests has one key sampled, in a reservoir (Vitter, "Random
 * Sampling with a Reservoir", 1985). Each period takes weight from the old samples, so they describe
 * the last seconds.
 */
export class LoadSampler {
  readonly #periods: LoadPeriods;
  /** The period that the counts of requests and bytes belong to. */
  #period: number;
  readonly #samples: Sample[] = [];
  /** Requests sampled since the reservoir was first full. */
  #offered = 0;
  #random: number;
  #requests = 0;
  #sampledBytes = 0;
  #requestsPerSecond = 0;
  #bytesPerSecond = 0;

  /** The seed must not be zero. */
  constructor(seed: number, periods: LoadPeriods) {
    this.#periods = periods;
    this.#period = periods.count;
    this.#random = seed >>> 0 || 1;
  }

  note(request: RangeRequest): void {
    // A scan in columns comes in hundreds of requests that cost little, and a split would not make them fewer.
    if (request.kind === "scan" && request.extractor !== undefined) return;
    // These are the checks of foreign keys. A split between the rows and their parents would make each commit one across ranges.
    if (request.kind === "lock" && request.strength === "keyShare") return;
    if (request.kind === "get" && request.keys.length === 1 && isOfCatalog(request.keys[0])) return;
    this.#catchUp();
    if (++this.#requests % sampledOneIn === 0) this.#look(request);
  }

  /** A moving average over the last seconds, as of the last period. */
  get requestsPerSecond(): number {
    this.#catchUp();
    return this.#requestsPerSecond;
  }

  /** Size of the requests, not of the answers. Estimated from the samples. */
  get bytesPerSecond(): number {
    this.#catchUp();
    return this.#bytesPerSecond;
  }

  /** Of reads whose transaction has read something before, as those of a join or behind an index. */
  get laterReadShare(): number {
    this.#catchUp();
    const { length } = this.#samples.filter(({ isLaterRead }) => isLaterRead);
    return length === 0 ? 0 : length / this.#samples.length;
  }

  /** Call it after a split, because the samples cover both halves. */
  reset(): void {
    this.#samples.length = 0;
    this.#offered = 0;
    this.#requests = 0;
    this.#sampledBytes = 0;
    this.#requestsPerSecond = 0;
    this.#bytesPerSecond = 0;
  }

  /** Where to split so that both halves get their share of the load, and few commits lie in both; undefined if no key does that. */
  divide(): LoadDivision | undefined {
    this.#catchUp();
    const count = this.#samples.length;
    if (count < samplesMin) return undefined;
    const sorted = this.#samples.map(({ key }) => key).sort(compareBytes);
    let best: { readonly key: Uint8Array; readonly left: number } | undefined;
    let hot: { readonly key: Uint8Array; readonly run: number } | undefined;
    for (let at = 0; at < count;) {
      const key = sorted[at];
      if (key === undefined) break;
      let end = at + 1;
      while (end < count && equalBytes(sorted[end] ?? key, key)) end++;
      if (hot === undefined || end - at > hot.run) hot = { key, run: end - at };
      const isNearer =
        best === undefined || Math.abs(at * 2 - count) < Math.abs(best.left * 2 - count);
      if (isNearer && this.#countCut(key) <= count * cutShareMax) best = { key, left: at };
      at = end;
    }
    if (best !== undefined) {
      const leftFraction = best.left / count;
      if (leftFraction > shareMin && leftFraction < 1 - shareMin) {
        return { kind: "key", key: best.key, leftFraction };
      }
    }
    if (hot === undefined || hot.run / count < hotShare) return undefined;
    return { kind: "hotKey", key: hot.key, fraction: hot.run / count };
  }

  /** Takes in the periods that have ended since the last request or question. Only the first of them can have had requests. */
  #catchUp(): void {
    const { count, lengthMs } = this.#periods;
    const ended = count - this.#period;
    if (ended === 0) return;
    this.#period = count;
    this.#decay(lengthMs);
    if (ended > 1) this.#decay((ended - 1) * lengthMs);
  }

  #decay(elapsedMs: number): void {
    if (this.#requests === 0 && this.#requestsPerSecond === 0) return;
    const kept = 0.5 ** (elapsedMs / halfLifeMs);
    const perSecond = 1_000 / elapsedMs;
    const bytes = this.#sampledBytes * sampledOneIn;
    this.#requestsPerSecond = decayed(this.#requestsPerSecond, this.#requests * perSecond, kept);
    this.#bytesPerSecond = decayed(this.#bytesPerSecond, bytes * perSecond, kept);
    if (this.#requests === 0) {
      if (this.#samples.length > 0) this.#samples.length = Math.floor(this.#samples.length * kept);
    } else if (this.#samples.length === samplesMax) {
      // The samples weigh as much as the rate that they stand for: a few stray requests in a pause replace few of them.
      this.#offered = Math.max(samplesMax, Math.floor(this.#offered * kept));
    }
    this.#requests = 0;
    this.#sampledBytes = 0;
  }

  /** The commits that a split at this key would spread over one more range. */
  #countCut(key: Uint8Array): number {
    return this.#samples.filter(
      ({ written }) =>
        written !== undefined &&
        compareBytes(written.first, key) < 0 &&
        compareBytes(key, written.last) <= 0,
    ).length;
  }

  #look(request: RangeRequest): void {
    const key = this.#keyOf(request);
    if (key === undefined) return;
    this.#offered++;
    const at =
      this.#samples.length < samplesMax ? this.#samples.length : this.#below(this.#offered);
    if (at >= samplesMax) return;
    const isLaterRead =
      (request.kind === "get" || request.kind === "scan") && request.timestamp !== undefined;
    // Copies, since a key may be a view into megabytes of a load.
    this.#samples[at] = { key: Buffer.from(key), isLaterRead, written: writtenBy(request) };
  }

  /** One key of the request. Undefined for requests that are not load of their own, such as clean-up. */
  #keyOf(request: RangeRequest): Uint8Array | undefined {
    switch (request.kind) {
      case "get":
      case "lock": {
        const key = this.#oneOf(request.keys);
        this.#sampledBytes += request.keys.length * (key?.length ?? 0);
        return key;
      }
      case "scan":
        this.#sampledBytes += request.span.start.length;
        return request.span.start;
      case "commit":
      case "prewrite": {
        const write = request.writes.at(this.#below(request.writes.length));
        if (write === undefined) return undefined;
        this.#sampledBytes +=
          request.writes.length * (write.key.length + (write.value?.length ?? 0));
        return write.key;
      }
      default:
        return undefined;
    }
  }

  #oneOf(keys: readonly Uint8Array[]): Uint8Array | undefined {
    const from = keys.length > 1 && isOfCatalog(keys[0]) ? 1 : 0;
    return keys[from + this.#below(keys.length - from)];
  }

  /** Approximately uniform in [0, bound). Marsaglia, "Xorshift RNGs", 2003. */
  #below(bound: number): number {
    let x = this.#random;
    x ^= x << 13;
    x ^= x >>> 17;
    x ^= x << 5;
    this.#random = x >>> 0;
    return this.#random % bound;
  }
}

function writtenBy(request: RangeRequest): Sample["written"] {
  if (request.kind !== "commit" && request.kind !== "prewrite") return undefined;
  // The chunks of a load are large enough to be divided.
  if ("run" in request.writes) return undefined;
  const [first, last] = [request.writes[0], request.writes.at(-1)];
  if (first === undefined || last === undefined || first === last) return undefined;
  return { first: Buffer.from(first.key), last: Buffer.from(last.key) };
}

/**
 * Statements read the catalog's version before or along with their rows, as long as one range has both. Those reads end with
 * a split, so they must neither pull the division towards the catalog nor make its key look hot.
 */
function isOfCatalog(key: Uint8Array | undefined): boolean {
  return key !== undefined && containsKey(catalogSpan, key);
}

function decayed(before: number, now: number, kept: number): number {
  const value = before * kept + now * (1 - kept);
  return value < 0.01 ? 0 : value;
}
