import { whyNotConnected } from "./connection-failure.ts";
import type { DescMessage, DescMethodServerStreaming, DescMethodUnary } from "@bufbuild/protobuf";
import { Metadata, status, type ChannelOptions, type ServiceError } from "@grpc/grpc-js";
import type { Action, ActionPlan, ApplyRequest, ApplyResult } from "./action.ts";
import type { ClusterAdmission } from "./admission.ts";
import type { AdminApi, TopologyOptions, WatchOptions } from "./api.ts";
import type { BreakerList } from "./breaker.ts";
import { AdminService } from "./gen/holofusion/admin/v1/admin_pb.js";
import type { RangeId } from "./ids.ts";
import type { KnobHistory, KnobView } from "./knob.ts";
import type { ConflictQuery, Conflicts, Heatmap, HeatmapQuery } from "./load.ts";
import type { OperationList } from "./operation.ts";
import type { RangeDetail, RangePage, RangeQuery } from "./range.ts";
import type { LockList, SessionList, StatementView } from "./session.ts";
import type { HealthCheck, MetricReading, NodeView, Topology } from "./topology.ts";
import { LastingChannel } from "./lasting-channel.ts";
import type { TlsSource } from "./transport.ts";
import {
  actionToWire,
  applyRequestToWire,
  applyResultFromWire,
  planFromWire,
} from "./wire/action.ts";
import { admissionFromWire } from "./wire/admission.ts";
import { breakersFromWire } from "./wire/breaker.ts";
import { knobFromWire, knobHistoryFromWire } from "./wire/knob.ts";
import {
  conflictQueryToWire,
  conflictsFromWire,
  heatmapFromWire,
  heatmapQueryToWire,
} from "./wire/load.ts";
import { definitionOf, type Said } from "./wire/methods.ts";
import { operationsFromWire } from "./wire/operation.ts";
import { rangeDetailFromWire, rangePageFromWire, rangeQueryToWire } from "./wire/range.ts";
import {
  locksFromWire,
  metricsFromWire,
  sessionsFromWire,
  statementFromWire,
} from "./wire/session.ts";
import { nodeViewFromWire, topologyFromWire } from "./wire/topology.ts";

/** A node that could not be asked: not reached, too slow, or unable to answer. The message is one line. */
export class AdminCallFailed extends Error {
  override readonly name = "AdminCallFailed";
  /** gRPC's name of the reason, such as `UNAVAILABLE`. */
  readonly status: string;
  /** The node's own words, or those of the connection to it. */
  readonly details: string;

  constructor(
    message: string,
    { status: name, details, cause }: Pick<AdminCallFailed, "status" | "details" | "cause">,
  ) {
    super(message, { cause });
    this.status = name;
    this.details = details;
  }
}

export interface AdminClientOptions {
  /** `host:port` of the node's gRPC server. */
  readonly target: string;
  readonly timeoutMs: number;
  readonly tls: TlsSource | undefined;
  /** Besides the longest answer, which is always the same. */
  readonly channel?: ChannelOptions;
}

const methods = AdminService.method;
const answerBytesMax = 64 * 1024 * 1024;

/** The admin API of a node elsewhere. Rejects with AdminCallFailed, at the latest when the time is over. */
export class AdminClient implements AdminApi {
  readonly target: string;
  readonly #timeoutMs: number;
  readonly #channel: LastingChannel;

  constructor({ target, timeoutMs, tls, channel }: AdminClientOptions, shared?: LastingChannel) {
    this.target = target;
    this.#timeoutMs = timeoutMs;
    this.#channel =
      shared ??
      new LastingChannel(target, tls, {
        ...channel,
        "grpc.max_receive_message_length": answerBytesMax,
      });
  }

  /** The same node over the same connection, with another time to answer. */
  within(timeoutMs: number): AdminClient {
    return new AdminClient({ target: this.target, timeoutMs, tls: undefined }, this.#channel);
  }

  node(): Promise<NodeView> {
    return this.#ask(methods.getNode, {}, nodeViewFromWire);
  }

  probe(): Promise<readonly HealthCheck[]> {
    return this.#ask(methods.probeNode, {}, ({ checks }) => checks);
  }

  topology({ rangesMax }: TopologyOptions): Promise<Topology> {
    return this.#ask(methods.getTopology, { rangesMax }, ({ topology }) =>
      topologyFromWire(topology),
    );
  }

  async *watchTopology({ intervalMs, rangesMax, signal }: WatchOptions): AsyncIterable<Topology> {
    if (signal.aborted) return;
    const call = this.#stream(methods.watchTopology, { intervalMs, rangesMax });
    const cancel = () => {
      call.cancel();
    };
    signal.addEventListener("abort", cancel, { once: true });
    try {
      for await (const response of call) {
        // A stream of grpc-js does not say of what it is.
        const { topology } = response as Said<typeof methods.watchTopology.output>;
        yield topologyFromWire(topology);
      }
    } catch (error) {
      if (!signal.aborted) throw this.#failure(error);
    } finally {
      signal.removeEventListener("abort", cancel);
      call.cancel();
    }
  }

  state(): Promise<string> {
    return this.#ask(methods.getState, {}, ({ json }) => json);
  }

  knobs(): Promise<readonly KnobView[]> {
    return this.#ask(methods.listKnobs, {}, ({ knobs }) => knobs.map(knobFromWire));
  }

  knobHistory(changesMax: number): Promise<KnobHistory> {
    return this.#ask(methods.listKnobChanges, { changesMax }, knobHistoryFromWire);
  }

  listRanges(query: RangeQuery): Promise<RangePage> {
    return this.#ask(methods.listRanges, rangeQueryToWire(query), rangePageFromWire);
  }

  range(rangeId: RangeId): Promise<RangeDetail | undefined> {
    return this.#find(methods.getRange, { rangeId }, ({ range }) =>
      range === undefined ? undefined : rangeDetailFromWire(range),
    );
  }

  heatmap(query: HeatmapQuery): Promise<Heatmap> {
    return this.#ask(methods.getHeatmap, heatmapQueryToWire(query), heatmapFromWire);
  }

  conflicts(query: ConflictQuery): Promise<Conflicts> {
    return this.#ask(methods.listConflicts, conflictQueryToWire(query), conflictsFromWire);
  }

  operations(): Promise<OperationList> {
    return this.#ask(methods.listOperations, {}, operationsFromWire);
  }

  sessions(sessionsMax: number): Promise<SessionList> {
    return this.#ask(methods.listSessions, { sessionsMax }, sessionsFromWire);
  }

  locks(locksMax: number): Promise<LockList> {
    return this.#ask(methods.listLocks, { locksMax }, locksFromWire);
  }

  statement(executionId: string): Promise<StatementView | undefined> {
    return this.#find(methods.getStatement, { executionId }, statementFromWire);
  }

  metrics(prefixes: readonly string[]): Promise<MetricReading> {
    return this.#ask(methods.readMetrics, { prefixes }, metricsFromWire);
  }

  admission(): Promise<ClusterAdmission> {
    return this.#ask(methods.getAdmission, {}, admissionFromWire);
  }

  breakers(): Promise<BreakerList> {
    return this.#ask(methods.listBreakers, {}, breakersFromWire);
  }

  plan(action: Action): Promise<ActionPlan> {
    return this.#ask(methods.planAction, { action: actionToWire(action) }, ({ plan }) =>
      planFromWire(plan),
    );
  }

  apply(request: ApplyRequest): Promise<ApplyResult> {
    return this.#ask(methods.applyAction, applyRequestToWire(request), applyResultFromWire);
  }

  close(): void {
    this.#channel.close();
  }

  /** Undefined when there is no such thing. */
  async #find<Input extends DescMessage, Output extends DescMessage, Answer>(
    method: DescMethodUnary<Input, Output>,
    request: Said<Input>,
    read: (response: Said<Output>) => Answer,
  ): Promise<Answer | undefined> {
    try {
      return await this.#ask(method, request, read);
    } catch (error) {
      if (error instanceof AdminCallFailed && error.status === "NOT_FOUND") return undefined;
      throw error;
    }
  }

  #ask<Input extends DescMessage, Output extends DescMessage, Answer>(
    method: DescMethodUnary<Input, Output>,
    request: Said<Input>,
    read: (response: Said<Output>) => Answer,
  ): Promise<Answer> {
    const { path, requestSerialize, responseDeserialize } = definitionOf(method);
    return new Promise((resolve, reject) => {
      this.#channel.client.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        new Metadata(),
        { deadline: Date.now() + this.#timeoutMs },
        (error, response) => {
          try {
            if (error !== null) throw error;
            if (response === undefined) throw new Error("the node's answer is empty");
            resolve(read(response));
          } catch (failure) {
            reject(this.#failure(failure));
          }
        },
      );
    });
  }

  #stream<Input extends DescMessage, Output extends DescMessage>(
    method: DescMethodServerStreaming<Input, Output>,
    request: Said<Input>,
  ) {
    const { path, requestSerialize, responseDeserialize } = definitionOf(method);
    return this.#channel.client.makeServerStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      request,
    );
  }

  #failure(error: unknown): AdminCallFailed {
    if (!isServiceError(error)) {
      // The node answered, and the answer makes no sense here.
      const details = error instanceof Error ? error.message : String(error);
      return new AdminCallFailed(`${this.target}: ${details}`, {
        status: "DATA_LOSS",
        details,
        cause: error,
      });
    }
    return new AdminCallFailed(`${this.target}: ${this.#describe(error)}`, {
      status: status[error.code] ?? String(error.code),
      details: error.details,
      cause: error,
    });
  }

  #describe(error: ServiceError): string {
    switch (error.code) {
      case status.DEADLINE_EXCEEDED:
        return `no answer within ${this.#timeoutMs} ms`;
      case status.UNAVAILABLE:
        return `the node cannot be reached (${whyNotConnected(error.details)})`;
      default:
        return error.details;
    }
  }
}

function isServiceError(error: unknown): error is ServiceError {
  return error instanceof Error && "code" in error && "details" in error;
}
