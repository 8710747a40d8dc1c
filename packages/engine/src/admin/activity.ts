import { hex } from "#base/bytes.ts";
import type { NodeId } from "#base/ids.ts";
import type { LockReader } from "#kv/lock-reader.ts";
import type { RemoteRequestLog } from "#kv/remote-request-log.ts";
import type { LockOwner, LockStrength } from "#range/lock-owner.ts";
import type { Calls } from "#runtime/calls.ts";
import type { StopRequest } from "#sql/execute/session-view.ts";
import type { SqlSessionFactory } from "#sql/session/session-factory.ts";
import { NodeQuestion } from "#runtime/node-question.ts";
import type {
  PartView,
  SessionRef,
  SessionView,
  StatementView,
} from "@holo-fusion/admin-api/session";

/** What a session says of itself; who blocks it is found by looking at all nodes. */
export interface OwnSession
  extends
    Omit<SessionView, OwnMoment | "blockedBy" | "locksHeld" | "waitKind" | "waitingSinceMs">,
    Readonly<Record<OwnMoment, number>> {
  readonly waitsForAdmission: boolean;
}

/** Between nodes 0 says that there is none. */
type OwnMoment = "transactionStartedAtMs" | "statementStartedAtMs" | "stateChangedAtMs";

export interface SeenLock {
  readonly rangeId: number;
  /** Hexadecimal. */
  readonly key: string;
  readonly strength: LockStrength;
  readonly session: SessionRef;
  readonly transactionId: string;
  readonly granted: boolean;
  readonly sinceMs: number;
  readonly queuePlace: number;
}

export interface SeenWait {
  readonly waiter: SessionRef;
  readonly sinceMs: number;
  readonly blockers: readonly SessionRef[];
}

/** Who does what on one node, and who waits for whom there. */
export interface NodeActivity {
  readonly nodeId: NodeId;
  readonly sessions: readonly OwnSession[];
  readonly locks: readonly SeenLock[];
  /** `locks` may hold fewer. */
  readonly lockCount: number;
  readonly waits: readonly SeenWait[];
}

/** A bulk insert that runs on one node. */
export interface RunningIngest {
  readonly session: SessionRef;
  /** Unique on its node. */
  readonly number: number;
  readonly table: string;
  readonly startedAtMs: number;
  /** Rows that have reached their ranges. */
  readonly rows: number;
  readonly rowsPerSecond: number;
}

/** What is known on one node of a statement that it ran, and of its parts in those of others. */
export interface StatementReport {
  readonly statement: Omit<StatementView, "parts" | "provenance"> | undefined;
  readonly parts: readonly PartView[];
}

export interface ActivitySources {
  readonly nodeId: NodeId;
  readonly calls: Calls;
  /** Undefined while the node is starting. */
  readonly sql: () => SqlSessionFactory | undefined;
  readonly locks: LockReader;
  readonly served: RemoteRequestLog;
}

/** Sessions that operators want to end, or what they run. */
export interface SessionOperations {
  /** Those of them that there are, on nodes that answer. */
  find(sessions: readonly SessionRef[]): Promise<readonly OwnSession[]>;
  /** How many it did it to: who runs something else by now is let be. */
  stop(kind: StopRequest["kind"], sessions: readonly OwnSession[]): Promise<number>;
}

const askTimeoutMs = 2_000;

/** What each node tells operators of its sessions, locks and statements, and how those are ended there. */
export class Activity implements SessionOperations {
  readonly #sources: ActivitySources;
  readonly sessions: NodeQuestion<{ readonly locksMax: number }, Promise<NodeActivity>>;
  readonly statements: NodeQuestion<{ readonly executionId: string }, StatementReport>;
  readonly ingests: NodeQuestion<null, readonly RunningIngest[]>;

  constructor(sources: ActivitySources) {
    const { calls } = sources;
    this.#sources = sources;
    this.sessions = new NodeQuestion(calls, "admin.sessions", ({ locksMax }) =>
      activityOf(sources, locksMax),
    );
    this.statements = new NodeQuestion(calls, "admin.statement", ({ executionId }) =>
      reportOf(sources, executionId),
    );
    this.ingests = new NodeQuestion(calls, "admin.ingests", () => ingestsOf(sources));
  }

  async find(sessions: readonly SessionRef[]): Promise<readonly OwnSession[]> {
    const nodes = [...new Set(sessions.map(({ nodeId }) => nodeId))];
    const answers = await Promise.allSettled(
      nodes.map((node) => this.#ask(this.sessions, node, { locksMax: 0 })),
    );
    const found = answers.flatMap((answer) =>
      answer.status === "fulfilled" ? answer.value.sessions : [],
    );
    return sessions.flatMap((ref) =>
      found.filter(
        ({ session }) => session.nodeId === ref.nodeId && session.processId === ref.processId,
      ),
    );
  }

  async stop(kind: StopRequest["kind"], sessions: readonly OwnSession[]): Promise<number> {
    const everywhere = this.#sources.sql()?.everywhere;
    if (everywhere === undefined) return 0;
    const answers = await Promise.all(
      sessions.map(({ session: { processId }, executionId }) =>
        // A busy session runs something else by now; only what was seen is to be cancelled.
        everywhere.stop(kind === "end" ? { kind, processId } : { kind, processId, executionId }),
      ),
    );
    return answers.filter(Boolean).length;
  }

  async #ask<Question, Answer>(
    about: NodeQuestion<Question, Answer>,
    node: NodeId,
    question: Question,
  ): Promise<Awaited<Answer>> {
    return node === this.#sources.nodeId
      ? await about.local(question)
      : about.of(node, question, askTimeoutMs);
  }
}

async function activityOf(
  { nodeId, sql, locks }: ActivitySources,
  locksMax: number,
): Promise<NodeActivity> {
  const seen = await locks.locksHere(locksMax);
  return {
    nodeId,
    sessions: [...(sql()?.sessions() ?? [])].map(({ processId, ...session }) => ({
      session: { nodeId, processId },
      ...session,
    })),
    locks: seen.locks.map(({ key, owner, isGranted, ...lock }) => ({
      ...lock,
      key: hex(key),
      session: refOf(owner),
      transactionId: hex(owner.transactionId),
      granted: isGranted,
    })),
    lockCount: seen.total,
    waits: locks.waitsHere().map(({ waiter, sinceMs, blockers }) => ({
      waiter: refOf(waiter),
      sinceMs,
      blockers: blockers.map(refOf),
    })),
  };
}

function ingestsOf({ nodeId, sql }: ActivitySources): readonly RunningIngest[] {
  return Array.from(
    sql()?.ingests() ?? [],
    ({ number, table, processId, startedAtMicros, rows, rowsPerSecond }) => ({
      session: { nodeId, processId },
      number,
      table,
      startedAtMs: Number(startedAtMicros / 1_000n),
      rows,
      rowsPerSecond,
    }),
  );
}

function refOf({ nodeId, processId }: LockOwner): SessionRef {
  return { nodeId, processId };
}

function reportOf({ nodeId, sql, served }: ActivitySources, executionId: string): StatementReport {
  const found = sql()?.statement(executionId);
  return {
    statement:
      found === undefined
        ? undefined
        : { ...found, session: { nodeId, processId: found.processId } },
    parts: served.of(executionId).map(({ rangeId, request, answer, startedAtMs, tookMs }) => ({
      nodeId,
      rangeId,
      request,
      answer,
      startedAtMs,
      durationMs: tookMs,
    })),
  };
}
