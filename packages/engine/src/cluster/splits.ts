import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { compareBytes } from "#base/bytes.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { NodeId, RangeId } from "#base/ids.ts";
import { keyBytesMax, rangeDescriptorSpan } from "#base/keys.ts";
import {
  readRangeDescriptor,
  writeRangeDescriptor,
  type RangeDescriptor,
} from "#range/range-descriptor.ts";
import type { Replica } from "#range/replica.ts";
import type { SplitOutcome } from "#range/split-and-merge.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { Calls } from "#runtime/calls.ts";
import type { Runtime } from "#runtime/ports.ts";
import type { LeaseholderCalls } from "./leaseholder-calls.ts";
import { RangeIds } from "./range-ids.ts";
import type { OperationOutcome } from "./range-operations.ts";
import {
  readSplitHealth,
  readSplitReason,
  SplitHistory,
  splitReasons,
  writeSplitHealth,
} from "./split-history.ts";
import type {
  SplitHealth,
  SplitOptions,
  SplitReason,
  SplitResult,
  SplitSuggestion,
} from "./split-operations.ts";
import type { SplitQueue } from "./split-queue.ts";
import type { SystemRecords } from "./system-records.ts";

export interface SplitsOptions {
  readonly runtime: Runtime;
  readonly nodeId: NodeId;
  readonly stores: NodeReplicas;
  readonly calls: Calls;
  readonly leaseholders: LeaseholderCalls;
  readonly peers: () => readonly NodeId[];
  readonly knobs: Pick<KnobValues, "rangesMax" | "placementFrozen">;
  /** This node has split a range whose lease it holds. */
  readonly onSplit: (rangeId: RangeId, rightRangeId: RangeId) => void;
}

type Refusal = OperationOutcome<never>;

const splitMethod = "range.split";
const suggestMethod = "range.suggestSplitKey";
const healthMethod = "split.health";
const healthTimeoutMs = 1_000;
/** The change under way may soon be over. */
const busyPauseMs = 50;
const busyAttemptsMax = 20;

/**
 * Splits ranges, for operators and for this node's own reasons. The leaseholder carries a split out, in
 * one command of the range's log (docs/decisions/0003); this finds it and says in words what it answers.
 */
export class Splits {
  readonly #options: SplitsOptions;
  readonly #history = new SplitHistory();
  #records: SystemRecords | undefined;
  #ids: RangeIds | undefined;
  #queue: SplitQueue | undefined;
  /** Splits under way from here: a table is cut at many keys at once, and no two may take the last place. */
  #underWay = 0;

  constructor(options: SplitsOptions) {
    this.#options = options;
    const { leaseholders, calls, runtime } = options;
    this.#history.observe(runtime.metrics);
    leaseholders.handle(splitMethod, (replica, payload) => this.#serve(replica, payload));
    leaseholders.handle(suggestMethod, async (replica) =>
      encodeSuggestion(await this.#queue?.suggest(replica)),
    );
    calls.handle(healthMethod, () => {
      const writer = new ByteWriter();
      writeSplitHealth(writer, this.localHealth());
      return Promise.resolve(writer.finish());
    });
  }

  start(records: SystemRecords, queue: SplitQueue): void {
    this.#records = records;
    this.#ids = new RangeIds(records);
    this.#queue = queue;
  }

  async splitAt(
    key: Uint8Array,
    options: SplitOptions = {},
  ): Promise<OperationOutcome<SplitResult>> {
    const earlier = this.#underWay++;
    try {
      const early = await this.#refuse(key, options.reason ?? "operator", earlier);
      return early ?? (await this.#ask(key, options));
    } finally {
      this.#underWay--;
    }
  }

  async #ask(key: Uint8Array, options: SplitOptions): Promise<OperationOutcome<SplitResult>> {
    const { payload, isRepeated } = await this.#options.leaseholders.callByKey(
      key,
      splitMethod,
      encodeRequest(key, options),
    );
    const answer = decodeAnswer(payload);
    switch (answer.kind) {
      case "split":
        return { kind: "done", value: { left: answer.left, right: answer.right } };
      case "refused":
        // An earlier attempt of ours may have succeeded, although its answer was lost.
        if (isRepeated && answer.reason === "boundary") return this.#findSplit(key);
        return describeRefusal(answer.reason, answer.descriptor);
      case "stale":
        return refused(
          `Range ${answer.descriptor.rangeId} has changed: its generation is ${answer.descriptor.generation}, not ${options.expectedGeneration}.`,
          "Look at the range again and decide anew.",
        );
      case "busy":
        return refused(
          "The range's members or its lease are changing.",
          "Try again in a few seconds.",
        );
      case "unknown":
        return refused(
          "The range's leaseholder changed while the split was on its way; it may yet take place.",
          "Look at the range before you try again.",
        );
    }
  }

  /** On this node's own replica, for this node's own reasons. */
  async splitHere(replica: Replica, key: Uint8Array, reason: SplitReason): Promise<SplitOutcome> {
    const early = await this.#refuse(key, reason, this.#underWay);
    if (early !== undefined) return { kind: "busy" };
    return this.#split(replica, { key, reason, expectedGeneration: undefined });
  }

  async suggestSplitKey(rangeId: RangeId): Promise<SplitSuggestion | undefined> {
    const { leaseholders } = this.#options;
    const answer = await leaseholders.callById(rangeId, suggestMethod, new Uint8Array(0));
    return answer === undefined ? undefined : decodeSuggestion(answer.payload);
  }

  async splitHealth(): Promise<readonly SplitHealth[]> {
    const { calls, peers } = this.#options;
    const others = await Promise.allSettled(
      peers().map((peer) =>
        calls.call(peer, healthMethod, new Uint8Array(0), { timeoutMs: healthTimeoutMs }),
      ),
    );
    const healths = others.flatMap((answer) =>
      answer.status === "fulfilled" ? [readSplitHealth(new ByteReader(answer.value))] : [],
    );
    return [this.localHealth(), ...healths].sort((a, b) => a.nodeId - b.nodeId);
  }

  localHealth(): SplitHealth {
    return this.#history.health(this.#options.nodeId, {
      backoffCount: this.#queue?.backoffCount ?? 0,
      hotKeys: this.#queue?.hotKeys() ?? [],
    });
  }

  /** Reasons against any split at this key, whichever range holds it. */
  async #refuse(
    key: Uint8Array,
    reason: SplitReason,
    earlierSplits: number,
  ): Promise<Refusal | undefined> {
    const { rangesMax, placementFrozen } = this.#options.knobs;
    if (key.length === 0) {
      return refused(
        "The empty key stands for the start of the keyspace: a range begins there already.",
        "Choose a key that lies inside a range.",
      );
    }
    if (placementFrozen && reason !== "operator") {
      return refused(
        "The cluster is frozen: ranges are neither split, merged nor moved by themselves.",
        "Unfreeze it first: holoctl freeze --frozen false.",
      );
    }
    if (rangesMax > 0) {
      const records = (await this.#records?.readAll(rangeDescriptorSpan)) ?? [];
      // Ranges that were created a moment ago have no record yet.
      const rangeCount =
        Math.max(records.length, this.#options.stores.replicaCount) + earlierSplits;
      if (rangeCount >= rangesMax) {
        return refused(
          `The cluster has ${rangeCount} ranges, and at most ${rangesMax} are allowed.`,
          "Merge ranges, or allow more: holoctl set holostore_max_shards.",
        );
      }
    }
    return undefined;
  }

  /** The split that begins at the key, as an earlier attempt made it. */
  async #findSplit(key: Uint8Array): Promise<OperationOutcome<SplitResult>> {
    const { stores } = this.#options;
    const records = (await this.#records?.readAll(rangeDescriptorSpan)) ?? [];
    const known = [
      ...records.map(({ value }) => readRangeDescriptor(new ByteReader(Uint8Array.from(value)))),
      ...stores.replicas.flatMap(({ descriptor }) =>
        descriptor === undefined ? [] : [descriptor],
      ),
    ];
    const newest = (matches: (descriptor: RangeDescriptor) => boolean) =>
      known.filter(matches).sort((a, b) => b.generation - a.generation)[0];
    const right = newest(({ span }) => compareBytes(span.start, key) === 0);
    const left = newest(({ span }) => span.end !== undefined && compareBytes(span.end, key) === 0);
    if (left === undefined || right === undefined) {
      return describeBoundary(key);
    }
    return { kind: "done", value: { left, right } };
  }

  async #serve(replica: Replica, payload: Uint8Array): Promise<Uint8Array | undefined> {
    const request = decodeRequest(payload);
    const outcome = await this.#split(replica, request);
    // Outside: the caller knows the range as it was before it was split.
    const isElsewhere =
      outcome.kind === "notLeaseholder" ||
      (outcome.kind === "refused" && outcome.reason === "outside");
    return isElsewhere ? undefined : encodeOutcome(outcome);
  }

  /** Waits up to a second if the members are changing or another command is in the way. */
  async #split(replica: Replica, request: SplitRequest): Promise<SplitOutcome> {
    const { runtime } = this.#options;
    const { key, reason, expectedGeneration } = request;
    const { rangeId } = replica;
    const early = replica.reshaping.refuseSplit(request);
    let outcome: SplitOutcome;
    if (early !== undefined && early.kind !== "busy") {
      outcome = early;
    } else {
      const rightRangeId = await this.#takeId();
      for (let attempt = 1; ; attempt++) {
        outcome = await replica.reshaping.split({ key, rightRangeId, expectedGeneration });
        if (outcome.kind !== "busy" || attempt === busyAttemptsMax) break;
        await runtime.clock.sleep(busyPauseMs);
      }
    }
    if (outcome.kind === "notLeaseholder") return outcome;
    if (outcome.kind === "refused" && outcome.reason === "outside") return outcome;
    const event = { rangeId, atMs: runtime.clock.wallMs(), reason, key };
    if (outcome.kind === "split") {
      this.#history.record({ ...event, rightRangeId: outcome.right.rangeId, failure: "" });
      this.#options.onSplit(rangeId, outcome.right.rangeId);
      runtime.log.info("range split", { range: rangeId, right: outcome.right.rangeId, reason });
    } else {
      const name = outcome.kind === "refused" ? outcome.reason : outcome.kind;
      const isTransient = outcome.kind === "busy" || outcome.kind === "unknown";
      this.#history.record({ ...event, rightRangeId: 0, failure: name }, { name, isTransient });
      runtime.log.info("range not split", { range: rangeId, reason, failure: name });
    }
    return outcome;
  }

  async #takeId(): Promise<RangeId> {
    if (this.#ids === undefined) throw new Error("splits begin with start");
    return this.#ids.take();
  }
}

interface SplitRequest {
  readonly key: Uint8Array;
  readonly reason: SplitReason;
  readonly expectedGeneration: number | undefined;
}

/** Why the key is no place to split at, and what would be. */
function describeRefusal(
  reason: (SplitOutcome & { readonly kind: "refused" })["reason"],
  descriptor: RangeDescriptor,
): Refusal {
  switch (reason) {
    case "boundary":
      return describeBoundary(descriptor.span.start);
    case "outside":
      return refused(
        `The key does not lie in range ${descriptor.rangeId}.`,
        "Choose a key inside the range.",
      );
    case "protected":
      return refused(
        "The key lies in the part of the system keyspace that says where ranges are: it stays in one range.",
        "Choose a key above that part, such as one of a table.",
      );
    case "keyTooLong":
      return refused(
        `The key is longer than any key may be (${keyBytesMax} bytes).`,
        "Choose a shorter key.",
      );
  }
}

function describeBoundary(key: Uint8Array): Refusal {
  return refused(
    `A range begins at this key already (0x${Buffer.from(key).toString("hex")}).`,
    "Choose a key that lies inside a range.",
  );
}

function refused(reason: string, remedy: string): Refusal {
  return { kind: "refused", reason, remedy };
}

function encodeRequest(key: Uint8Array, options: SplitOptions): Uint8Array {
  const { expectedGeneration, reason = "operator" } = options;
  return new ByteWriter()
    .bytes(key)
    .u8(splitReasons.indexOf(reason))
    .varint(expectedGeneration === undefined ? 0 : expectedGeneration + 1)
    .finish();
}

function decodeRequest(payload: Uint8Array): SplitRequest {
  const reader = new ByteReader(payload);
  const key = Uint8Array.from(reader.bytes());
  const reason = readSplitReason(reader);
  const generation = reader.varint();
  return { key, reason, expectedGeneration: generation === 0 ? undefined : generation - 1 };
}

const refusals = ["outside", "boundary", "protected", "keyTooLong"] as const;

type Answer = Exclude<SplitOutcome, { readonly kind: "notLeaseholder" }>;

function encodeOutcome(outcome: Answer): Uint8Array {
  const writer = new ByteWriter();
  switch (outcome.kind) {
    case "split":
      writer.u8(0);
      writeRangeDescriptor(writer, outcome.left);
      writeRangeDescriptor(writer, outcome.right);
      break;
    case "refused":
      writer.u8(1).u8(refusals.indexOf(outcome.reason));
      writeRangeDescriptor(writer, outcome.descriptor);
      break;
    case "stale":
      writer.u8(2);
      writeRangeDescriptor(writer, outcome.descriptor);
      break;
    case "busy":
      writer.u8(3);
      break;
    case "unknown":
      writer.u8(4);
      break;
  }
  return writer.finish();
}

function decodeAnswer(payload: Uint8Array): Answer {
  const reader = new ByteReader(Uint8Array.from(payload));
  switch (reader.u8()) {
    case 0:
      return {
        kind: "split",
        left: readRangeDescriptor(reader),
        right: readRangeDescriptor(reader),
      };
    case 1: {
      const reason = refusals[reader.u8()];
      if (reason === undefined) throw new MalformedBytes("refusal of a split");
      return { kind: "refused", reason, descriptor: readRangeDescriptor(reader) };
    }
    case 2:
      return { kind: "stale", descriptor: readRangeDescriptor(reader) };
    case 3:
      return { kind: "busy" };
    case 4:
      return { kind: "unknown" };
    default:
      throw new MalformedBytes("outcome of a split");
  }
}

function encodeSuggestion(suggestion: SplitSuggestion | undefined): Uint8Array {
  const writer = new ByteWriter();
  if (suggestion === undefined) return writer.u8(0).finish();
  if (suggestion.kind === "hotKey") {
    return writer.u8(1).bytes(suggestion.key).f64(suggestion.requestsPerSecond).finish();
  }
  return writer
    .u8(2)
    .bytes(suggestion.key)
    .boolean(suggestion.basis === "load")
    .f64(suggestion.leftFraction)
    .finish();
}

function decodeSuggestion(payload: Uint8Array): SplitSuggestion | undefined {
  const reader = new ByteReader(payload);
  const kind = reader.u8();
  if (kind === 0) return undefined;
  const key = Uint8Array.from(reader.bytes());
  if (kind === 1) return { kind: "hotKey", key, requestsPerSecond: reader.f64() };
  const basis = reader.boolean() ? "load" : "size";
  return { kind: "key", key, basis, leftFraction: reader.f64() };
}
