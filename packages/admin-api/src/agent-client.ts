import { once } from "node:events";
import type { DescMessage, DescMethodUnary } from "@bufbuild/protobuf";
import { Metadata, status, type ChannelOptions, type ServiceError } from "@grpc/grpc-js";
import { whyNotConnected } from "./connection-failure.ts";
import type {
  AgentApi,
  AgentRefusal,
  AgentStep,
  AgentView,
  Hold,
  InstalledRelease,
  KeptRun,
  Lead,
} from "./agent.ts";
import { AgentService } from "./gen/holofusion/agent/v1/agent_pb.js";
import { LastingChannel } from "./lasting-channel.ts";
import type { TlsSource } from "./transport.ts";
import { refusalFromBytes, releaseFromWire, stepToWire, viewFromWire } from "./wire/agent.ts";
import { definitionOf, type Said } from "./wire/methods.ts";

/** The agent does not do it, or could not. */
export class AgentRefused extends Error {
  override readonly name = "AgentRefused";
  readonly refusal: AgentRefusal;

  constructor(message: string, refusal: AgentRefusal) {
    super(message);
    this.refusal = refusal;
  }
}

/** Nobody knows what came of the call. */
export class AgentCallFailed extends Error {
  override readonly name = "AgentCallFailed";
}

export interface AgentClientOptions {
  /** `host:port` of the agent. */
  readonly target: string;
  /** For everything but steps and installations, which take as long as the node and its disk do. */
  readonly timeoutMs: number;
  readonly tls: TlsSource | undefined;
}

const methods = AgentService.method;
const stepMsMax = 900_000;
const channel: ChannelOptions = {
  // Records of several runs.
  "grpc.max_receive_message_length": 64 * 1024 * 1024,
};
/** Well below the 4 MiB that a message may have. */
const partBytes = 1024 * 1024;

/** The agent of a node elsewhere. Rejects with AgentRefused or AgentCallFailed. */
export class AgentClient implements AgentApi {
  readonly target: string;
  readonly #timeoutMs: number;
  readonly #channel: LastingChannel;

  constructor({ target, timeoutMs, tls }: AgentClientOptions) {
    this.target = target;
    this.#timeoutMs = timeoutMs;
    this.#channel = new LastingChannel(target, tls, channel);
  }

  async observe(): Promise<AgentView> {
    return viewFromWire((await this.#ask(methods.observe, {})).view);
  }

  async claim(lead: Lead): Promise<AgentView> {
    return viewFromWire((await this.#ask(methods.claim, { lead })).view);
  }

  async perform(step: AgentStep): Promise<AgentView> {
    return viewFromWire((await this.#ask(methods.perform, stepToWire(step), stepMsMax)).view);
  }

  async install(archive: AsyncIterable<Uint8Array>): Promise<InstalledRelease> {
    const { path, requestSerialize, responseDeserialize } = definitionOf(methods.install);
    const answered = new AbortController();
    const answer = new Promise<Said<typeof methods.install.output>>((resolve, reject) => {
      const call = this.#channel.client.makeClientStreamRequest(
        path,
        requestSerialize,
        responseDeserialize,
        new Metadata(),
        { deadline: Date.now() + stepMsMax },
        (error, response) => {
          answered.abort();
          if (error === null && response !== undefined) resolve(response);
          else reject(this.#failure(error));
        },
      );
      const send = async (): Promise<void> => {
        for await (const chunk of archive) {
          for (let at = 0; at < chunk.length; at += partBytes) {
            // The agent may refuse an archive before its end.
            if (answered.signal.aborted) return;
            const isTaken = call.write({ part: chunk.subarray(at, at + partBytes) });
            if (!isTaken) await once(call, "drain", { signal: answered.signal });
          }
        }
        call.end();
      };
      send().catch((error: unknown) => {
        call.cancel();
        reject(error instanceof Error ? error : new Error(String(error)));
      });
    });
    return releaseFromWire((await answer).release);
  }

  async forget(version: string): Promise<void> {
    await this.#ask(methods.forget, { version });
  }

  async keepRun(run: KeptRun): Promise<void> {
    await this.#ask(methods.keepRun, { run });
  }

  async listRuns(): Promise<readonly KeptRun[]> {
    return (await this.#ask(methods.listRuns, {})).runs;
  }

  async hold(hold: Hold): Promise<void> {
    await this.#ask(methods.hold, hold);
  }

  async release(by: string): Promise<void> {
    await this.#ask(methods.release, { by });
  }

  close(): void {
    this.#channel.close();
  }

  #ask<Input extends DescMessage, Output extends DescMessage>(
    method: DescMethodUnary<Input, Output>,
    request: Said<Input>,
    timeoutMs = this.#timeoutMs,
  ): Promise<Said<Output>> {
    const { path, requestSerialize, responseDeserialize } = definitionOf(method);
    return new Promise((resolve, reject) => {
      this.#channel.client.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        new Metadata(),
        { deadline: Date.now() + timeoutMs },
        (error, response) => {
          if (error === null && response !== undefined) resolve(response);
          else reject(this.#failure(error));
        },
      );
    });
  }

  #failure(error: ServiceError | null): Error {
    const [bytes] = error?.metadata.get("refusal-bin") ?? [];
    const refusal = bytes instanceof Buffer ? refusalFromBytes(bytes) : undefined;
    const details = error?.details ?? "the answer is empty";
    if (refusal !== undefined) return new AgentRefused(`${this.target}: ${details}`, refusal);
    const problem =
      error?.code === status.UNAVAILABLE
        ? `cannot be reached (${whyNotConnected(details)})`
        : `${error === null ? "" : `${status[error.code]}: `}${details}`;
    return new AgentCallFailed(`agent ${this.target}: ${problem}`, { cause: error });
  }
}
