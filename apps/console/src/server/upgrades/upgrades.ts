import "server-only";
import { randomUUID } from "node:crypto";
import type { Topology } from "@holo-fusion/admin-api/topology";
import { newRun } from "@holo-fusion/rollout/advance";
import { baselineOf } from "@holo-fusion/rollout/figures";
import { EpochLost, type Clock, type Measurements } from "@holo-fusion/rollout/ports";
import { isOver, type Run } from "@holo-fusion/rollout/run";
import { reportOf } from "../../cluster/upgrade-report.ts";
import type {
  BeginAnswer,
  GateEvidence,
  Obstacle,
  Order,
  OrderAnswer,
  PlanAnswer,
  PolicyChoice,
  RunView,
  StopAnswer,
  UpgradeOverview,
  UpgradeReport,
  UpgradeSign,
} from "../../cluster/upgrade.ts";
import { failureText } from "../failure-text.ts";
import { callFailed, isCallFailed } from "../nodes/node-client.ts";
import type { Caller, Person } from "../sign-in.ts";
import type { AuditEntry, AuditLog } from "../store/audit-log.ts";
import { AgentWatch } from "./agent-watch.ts";
import type { ClusterLinks, Member } from "./cluster-links.ts";
import {
  beginRole,
  commandOf,
  confirmationFor,
  formObstacle,
  goesOn,
  leaderObstacle,
  needsSecondPerson,
  offersFor,
  orderRules,
  roleObstacle,
  titleOf,
} from "./order-rules.ts";
import type { OrderRequests } from "./order-requests.ts";
import { banned, obstacleOf, PlanDesk } from "./plan-desk.ts";
import { isCurrent, isUnderWay, unchained } from "./current-run.ts";
import { evidenceOf } from "./gate-evidence.ts";
import { releasesIn, nodesOnReleases } from "./release-list.ts";
import type { ProcessNames } from "./process-name.ts";
import { RunLeads, type LeadPorts } from "./run-leads.ts";
import { isLater } from "./run-mirror.ts";
import { isChainWhole, type RunTable, type StoredRun } from "./run-table.ts";
import { finishOf, lineOf, signOf } from "./run-progress.ts";
import { StopHolds, stopWithinMs, within } from "./stop-holds.ts";
import type { BeginRequest, OrderInput, UpgradeService } from "./upgrade-service.ts";

/** Entries of the log that travel with a run each second. */
const logShown = 60;
/** What was usual before a run, and at its end. */
const usualMs = 600_000;
const evidenceMs = 3_600_000;

export interface UpgradesPorts {
  readonly table: RunTable;
  readonly requests: OrderRequests;
  readonly auditLog: Pick<AuditLog, "record">;
  readonly links: ClusterLinks;
  /** All that belong to the cluster, as far as anybody ever knew. */
  readonly members: () => readonly Member[];
  readonly topology: () => Promise<Topology>;
  /** Names of the knobs that the nodes have. */
  readonly knobs: () => Promise<readonly string[]>;
  /** Figures of the nodes since a moment, as far as they are kept. */
  readonly figuresSince: (fromMs: number) => readonly Measurements[];
  readonly open: LeadPorts["open"];
  readonly cluster: { readonly name: string; readonly isProduction: boolean };
  readonly clock: Clock;
  readonly console: string;
  readonly processes: ProcessNames;
  readonly log: (line: string) => void;
  /** The sign of the current run may be another one. */
  readonly onChange: () => void;
}

/** Rolling upgrades: plans them, leads them, looks on at those of others, and keeps who ordered what. */
export class Upgrades implements UpgradeService {
  readonly #ports: UpgradesPorts;
  readonly #watch: AgentWatch;
  readonly #leads: RunLeads;
  readonly #desk: PlanDesk;
  readonly #holds: StopHolds;
  /** A run that somebody else leads, or nobody. */
  #lookedOn: StoredRun | undefined;
  #changes = 0;
  #news = "";

  constructor(ports: UpgradesPorts) {
    this.#ports = ports;
    const { clock, cluster } = ports;
    this.#holds = new StopHolds(ports);
    this.#watch = new AgentWatch({
      members: ports.members,
      links: ports.links,
      clock,
      isOurs: (run) => this.#leads.isLed(run),
      onLook: () => void this.#afterLook(),
    });
    this.#leads = new RunLeads({
      table: ports.table,
      clock,
      console: ports.console,
      processes: ports.processes,
      heard: () => this.#watch.runs(),
      open: ports.open,
      onChange: (run) => this.#changed(run),
      log: ports.log,
    });
    this.#desk = new PlanDesk({
      facts: () => this.#factsForPlan(),
      nowMs: () => clock.nowMs(),
      confirmation: cluster.isProduction ? cluster.name : undefined,
    });
  }

  /** Goes on with what an earlier process of this console led. */
  async start(): Promise<void> {
    await this.#watch.look();
    this.#watch.start();
  }

  async close(): Promise<void> {
    this.#watch.close();
    await this.#leads.close();
    this.#ports.links.close();
  }

  agents() {
    return this.#watch.agents();
  }

  /** Asks the agents now, when something has become of them. */
  look(): Promise<void> {
    return this.#watch.look();
  }

  /** As it is now, if this console leads it. */
  ledRun(id: string): Run | undefined {
    return this.#leads.driverOf(id)?.status.run;
  }

  sign(): UpgradeSign | undefined {
    const current = this.#current();
    return current === undefined
      ? undefined
      : signOf(current.run, this.#changes, this.#ports.clock.nowMs());
  }

  async overview(): Promise<UpgradeOverview> {
    const { clock, requests } = this.#ports;
    const atMs = clock.nowMs();
    const [runs, ban, topology] = await Promise.all([
      this.#runs(),
      requests.ban(atMs),
      this.#ports.topology().catch(() => undefined),
    ]);
    const agents = this.#watch.agents();
    const current = this.#current();
    return {
      atMs,
      nodes: nodesOnReleases(topology?.nodes ?? [], agents, atMs),
      releases: releasesIn(agents),
      runs: runs.map((one) => lineOf(one, atMs)),
      ...(current === undefined
        ? {}
        : { current: current.run.id, leader: this.#leads.leaderOf(current.run) }),
      ...(ban === undefined ? {} : { ban }),
    };
  }

  async plan(to: string, policy: PolicyChoice): Promise<PlanAnswer> {
    try {
      return await this.#desk.plan(to, policy);
    } catch (error) {
      if (!isCallFailed(error)) throw error;
      const obstacle = {
        kind: "noAnswer",
        reason: `No plan can be made: ${error.details}.`,
        remedy: "Bring the nodes back, then try again.",
      };
      return {
        kind: "refused",
        atMs: this.#ports.clock.nowMs(),
        obstacles: [obstacle],
        silentNodes: [],
      };
    }
  }

  async begin(request: BeginRequest, person: Person, caller: Caller): Promise<BeginAnswer> {
    const { planHash, startsWhenGreen, isShadow, reason } = request;
    const answer = await this.#desk.again(planHash);
    if (answer === undefined) {
      return refusedToBegin({
        kind: "planForgotten",
        reason: "The console no longer has this plan.",
        remedy: "Make it anew.",
      });
    }
    if (answer.kind === "refused" || answer.plan.hash !== planHash) {
      return { kind: "stale", answer };
    }
    const { plan, confirmation, needsReason } = answer;
    const changesCluster = startsWhenGreen && !isShadow;
    const objection =
      roleObstacle(person, beginRole) ??
      (changesCluster ? formObstacle(request, { needsReason, confirmation }) : undefined);
    const { from, to } = plan;
    const what = isShadow ? "Shadow run of the upgrade" : "Upgrade";
    const title = `${what} from ${from.version} to ${to.version}`;
    const id = `${to.version}-${randomUUID().slice(0, 8)}`;
    const row = this.#row(title, "begin", id, reason, person, caller);
    if (objection !== undefined) {
      await row("refused", objection.reason);
      return refusedToBegin(objection);
    }
    await row("started");
    const by = person.email;
    const run = newRun({ id, plan, by, atMs: this.#ports.clock.nowMs() });
    const driver = await this.#leads.lead({ run, isShadow });
    const refusal =
      (await driver.command(by, { kind: "freeze", planHash })) ??
      (await driver.command(by, { kind: "preflight", startsWhenGreen }));
    await row(refusal === undefined ? "done" : "refused", refusal && obstacleOf(refusal).reason);
    return refusal === undefined ? { kind: "begun", run: id } : refusedToBegin(obstacleOf(refusal));
  }

  async run(id: string, person: Person): Promise<RunView> {
    const { clock, cluster, requests } = this.#ports;
    const found = await this.#find(id);
    const { run, isShadow } = found;
    const nowMs = clock.nowMs();
    const leader = this.#leads.leaderOf(run);
    const { storeTrouble, fault } = this.#leads.driverOf(id)?.status ?? {};
    const finish = finishOf(run, nowMs);
    const instruction = this.#leads.instructionOf(id);
    return {
      atMs: nowMs,
      run: { ...run, log: run.log.slice(-logShown) },
      isShadow,
      leader,
      offers: offersFor({ run, leader, person, cluster, nowMs }),
      requests: await requests.list(id, nowMs),
      ...(storeTrouble === undefined ? {} : { storeTrouble }),
      ...(fault === undefined ? {} : { fault }),
      ...(finish === undefined ? {} : { finish }),
      ...(instruction === undefined ? {} : { instruction }),
    };
  }

  async command(input: OrderInput, person: Person, caller: Caller): Promise<OrderAnswer> {
    const { order, reason } = input;
    const found = await this.#find(input.run);
    const { run } = found;
    if (order.kind === "stop") {
      const answer = await this.stop(reason, person, caller);
      return answer.kind === "stopped" ? { kind: "done" } : answer;
    }
    const row = this.#row(titleOf(order, run), order.kind, run.id, reason, person, caller);
    const { role, needsReason = false } = orderRules[order.kind];
    const confirmation = confirmationFor(order, this.#ports.cluster);
    const objection =
      roleObstacle(person, role) ??
      leaderObstacle(order.kind, this.#leads.leaderOf(run)) ??
      formObstacle(input, { needsReason, confirmation });
    if (objection !== undefined) return await refusedAs(objection, row);
    if (needsSecondPerson(run, order)) {
      const atMs = this.#ports.clock.nowMs();
      const detail = { order, by: person.email, reason, atMs };
      const request = await this.#ports.requests.add(run.id, detail);
      await row("started", "waits for a second person");
      return { kind: "asked", request };
    }
    return await this.#order(
      found,
      order,
      { by: person.email, approver: person.email, reason },
      row,
    );
  }

  async answerRequest(
    answer: Parameters<UpgradeService["answerRequest"]>[0],
    person: Person,
    caller: Caller,
  ): Promise<OrderAnswer> {
    const { clock, requests } = this.#ports;
    const found = await this.#find(answer.run);
    const request = (await requests.list(answer.run, clock.nowMs())).find(
      ({ id }) => id === answer.request,
    );
    if (request === undefined) return refused(requestGone);
    const { order, by, reason } = request;
    const word = answer.agrees ? "agreed to" : "declined";
    const title = `${titleOf(order, found.run)}, ${word} for ${by}`;
    const why = answer.reason === "" ? reason : answer.reason;
    const row = this.#row(title, order.kind, found.run.id, why, person, caller);
    const objection =
      roleObstacle(person, orderRules[order.kind].role) ??
      (answer.agrees && person.email === by
        ? obstacleOf({ kind: "samePerson", person: by })
        : undefined) ??
      (answer.agrees ? leaderObstacle(order.kind, this.#leads.leaderOf(found.run)) : undefined);
    if (objection !== undefined) return await refusedAs(objection, row);
    if (!(await requests.take(request.id))) return refused(requestGone);
    if (!answer.agrees) {
      await row("done");
      return { kind: "done" };
    }
    return await this.#order(found, order, { by, approver: person.email, reason }, row);
  }

  async stop(reason: string, person: Person, caller: Caller): Promise<StopAnswer> {
    const row = this.#row("Stop the upgrade", "stop", "", reason, person, caller);
    const objection = roleObstacle(person, orderRules.stop.role);
    if (objection !== undefined) return await refusedAs(objection, row);
    // What is written down after the deed may take its time.
    const told = (outcome: AuditEntry["outcome"], result?: string) =>
      void row(outcome, result).catch((error: unknown) => this.#ports.log(failureText(error)));
    const by = person.email;
    const why = reason === "" ? "stopped" : reason;
    const current = this.#current()?.run;
    const driver = current === undefined ? undefined : this.#leads.driverOf(current.id);
    if (driver !== undefined) {
      const refusal = await within(
        this.#ports.clock,
        stopWithinMs,
        driver.command(by, { kind: "stop", reason: why }),
      );
      if (refusal === undefined) {
        told("done");
        return { kind: "stopped", silentNodes: [] };
      }
      if (refusal !== "late" && refusal.kind === "wrongState") {
        const obstacle = obstacleOf(refusal);
        told("refused", obstacle.reason);
        return { kind: "refused", obstacle };
      }
    } else if (!(current && isUnderWay(current)) && !(await this.#isAnyUnderWay())) {
      told("refused", nothingToStop.reason);
      return { kind: "refused", obstacle: nothingToStop };
    }
    // Somebody else leads it, or this console's store hangs: the agents begin nothing more.
    const silentNodes = await this.#holds.set(by, why);
    told("done", silentNodes.length === 0 ? "" : `no answer from ${silentNodes.join()}`);
    return { kind: "stopped", silentNodes };
  }

  /** Somebody may have begun one since the last look. When the agents are slow to say, it is better to stop. */
  async #isAnyUnderWay(): Promise<boolean> {
    const look = await within(this.#ports.clock, stopWithinMs / 2, this.#watch.look());
    return look === "late" || this.#watch.runs().some(({ run }) => isUnderWay(run));
  }

  async evidence(question: Parameters<UpgradeService["evidence"]>[0]): Promise<GateEvidence> {
    const { run } = await this.#find(question.run);
    const gate = run.plan.gates.find(({ id }) => id === question.gate);
    if (gate === undefined) throw callFailed("NOT_FOUND", `there is no gate ${question.gate}`);
    const verdict = run.verdicts.find((one) => one.gate === gate.id && one.node === question.node);
    const endMs = run.endedAtMs ?? this.#ports.clock.nowMs();
    const samples = this.#ports
      .figuresSince(Math.max(endMs - evidenceMs, run.createdAtMs - usualMs))
      .filter(({ atMs }) => atMs <= endMs);
    return evidenceOf(run, gate, samples, verdict);
  }

  async events({ run: id, beforeSeq, limit }: Parameters<UpgradeService["events"]>[0]) {
    const { run } = await this.#find(id);
    const stored = await this.#ports.table.events(id, { beforeSeq, limit });
    if (stored.length > 0) return stored;
    // Led elsewhere: the record has the end of its log, without the chain.
    return unchained(run)
      .filter(({ seq }) => beforeSeq === undefined || seq < beforeSeq)
      .toReversed()
      .slice(0, limit);
  }

  async report(id: string): Promise<UpgradeReport> {
    const { table, clock, cluster } = this.#ports;
    const { run, isShadow } = await this.#find(id);
    const [stored, after] = await Promise.all([table.events(id, {}), table.figuresAfter(id)]);
    const isStored = (stored[0]?.seq ?? 0) >= (run.log.at(-1)?.seq ?? 0);
    const events = isStored ? stored.toReversed() : unchained(run);
    return reportOf({
      run,
      isShadow,
      events,
      isChainWhole: isStored ? isChainWhole(id, events) : undefined,
      after,
      clusterName: cluster.name,
      atMs: clock.nowMs(),
    });
  }

  async forbid(
    { reason, ttlMs }: Parameters<UpgradeService["forbid"]>[0],
    person: Person,
    caller: Caller,
  ): Promise<OrderAnswer> {
    const row = this.#row("Forbid upgrades", "forbid", "", reason, person, caller);
    const objection =
      roleObstacle(person, beginRole) ?? formObstacle({ reason, typed: "" }, { needsReason: true });
    if (objection !== undefined) return await refusedAs(objection, row);
    const untilMs = this.#ports.clock.nowMs() + ttlMs;
    await this.#ports.requests.setBan({ by: person.email, reason, untilMs });
    await row("done");
    return { kind: "done" };
  }

  async allow(reason: string, person: Person, caller: Caller): Promise<OrderAnswer> {
    const row = this.#row("Allow upgrades", "allow", "", reason, person, caller);
    const objection = roleObstacle(person, beginRole);
    if (objection !== undefined) return await refusedAs(objection, row);
    await this.#ports.requests.setBan(undefined);
    await this.#holds.release();
    await row("done");
    return { kind: "done" };
  }

  async #order(
    found: StoredRun,
    order: Order,
    people: { readonly by: string; readonly approver: string; readonly reason: string },
    row: Row,
  ): Promise<OrderAnswer> {
    const { by, approver, reason } = people;
    const ban = await this.#ports.requests.ban(this.#ports.clock.nowMs());
    const begins = order.kind === "start" || order.kind === "preflight";
    if (begins && ban !== undefined) return await refusedAs(banned(ban), row);
    await row("started");
    try {
      const driver = await this.#leads.lead(found);
      const command = commandOf(order, reason, approver);
      if (goesOn.has(order.kind)) {
        await this.#holds.release();
        await this.#holds.untilSeenFree(driver);
      }
      const refusal = command === undefined ? undefined : await driver.command(by, command);
      if (refusal !== undefined) return await refusedAs(obstacleOf(refusal), row);
    } catch (error) {
      if (error instanceof EpochLost) {
        return await refusedAs(obstacleOf({ kind: "notLeading", epoch: error.epoch }), row);
      }
      await row("failed", String(error));
      const text = error instanceof Error ? error.message : String(error);
      return refused({
        kind: "notLed",
        reason: `The upgrade cannot be led from here: ${text}.`,
        remedy: "Look after the agents; then try again.",
      });
    }
    await row("done");
    return { kind: "done" };
  }

  #row(
    title: string,
    kind: string,
    run: string,
    reason: string,
    person: Person,
    caller: Caller,
  ): Row {
    const { ipAddress, userAgent } = caller;
    return (outcome, result = "") =>
      this.#ports.auditLog.record({
        action: "upgrade",
        actor: person.email,
        outcome,
        ipAddress,
        userAgent,
        detail: { kind, title, run, reason: reason.trim(), result },
      });
  }

  #changed(run: Run): void {
    this.#changes++;
    if (this.#lookedOn?.run.id === run.id) {
      this.#lookedOn = isOver(run.state) ? undefined : { ...this.#lookedOn, run };
    }
    const isEnd = isOver(run.state) || run.state === "aborted" || run.state === "awaitingFinalise";
    if (isEnd && run.sinceMs === run.ledAtMs) void this.#keepFiguresAfter(run);
    // Each look at the nodes changes the record a little; what is in its log is news.
    const news = `${run.id} ${run.log.at(-1)?.seq ?? 0}`;
    if (news === this.#news) return;
    this.#news = news;
    this.#ports.onChange();
  }

  async #keepFiguresAfter(run: Run): Promise<void> {
    const { table, figuresSince, log } = this.#ports;
    const nodes = run.nodes.map(({ node }) => node);
    const figures = baselineOf(figuresSince(run.sinceMs - usualMs), nodes);
    await table
      .keepFiguresAfter(run.id, figures)
      .catch((error: unknown) => log(failureText(error)));
  }

  async #afterLook(): Promise<void> {
    await this.#leads.settle();
    const before = this.#lookedOn?.run;
    this.#lookedOn = (await this.#runs().catch(() => [])).find(isCurrent);
    const now = this.#lookedOn?.run;
    if (now?.id === before?.id && now?.revision === before?.revision) return;
    this.#changes++;
    this.#ports.onChange();
  }

  /** What the header of each page tells of. */
  #current(): StoredRun | undefined {
    const led = this.#leads.led().find(({ isShadow }) => !isShadow);
    if (led !== undefined) return { run: led.status.run, isShadow: false };
    const id = this.#lookedOn?.run.id;
    // It was led here until a moment ago.
    return id !== undefined && this.#leads.isLed(id) ? undefined : this.#lookedOn;
  }

  /** The newest record of each run, the youngest run first. */
  async #runs(): Promise<readonly StoredRun[]> {
    const runs = new Map((await this.#ports.table.list()).map((one) => [one.run.id, one]));
    const others = [
      ...this.#watch.runs().map(({ run }) => ({ run, isShadow: false })),
      ...this.#leads.led().map(({ status, isShadow }) => ({ run: status.run, isShadow })),
    ];
    for (const other of others) {
      const known = runs.get(other.run.id);
      if (known === undefined || !isLater(known.run, other.run)) runs.set(other.run.id, other);
    }
    return [...runs.values()].toSorted((a, b) => b.run.createdAtMs - a.run.createdAtMs);
  }

  async #find(id: string): Promise<StoredRun> {
    const led = this.#leads.led().find(({ status }) => status.run.id === id);
    if (led !== undefined) return { run: led.status.run, isShadow: led.isShadow };
    const stored = await this.#ports.table.load(id);
    const heard = this.#watch.runs().find(({ run }) => run.id === id)?.run;
    if (heard !== undefined && (stored === undefined || isLater(heard, stored.run))) {
      return { run: heard, isShadow: false };
    }
    if (stored === undefined) throw callFailed("NOT_FOUND", `there is no upgrade ${id}`);
    return stored;
  }

  async #factsForPlan() {
    const { clock, requests, figuresSince } = this.#ports;
    const nowMs = clock.nowMs();
    const [topology, knobs, ban] = await Promise.all([
      this.#ports.topology(),
      this.#ports.knobs(),
      requests.ban(nowMs),
      this.#watch.look(),
    ]);
    return {
      topology,
      agents: this.#watch
        .agents()
        .flatMap(({ view, problem }) => (view && problem === undefined ? [view] : [])),
      runs: (await this.#runs()).flatMap(({ run, isShadow }) => (isShadow ? [] : [run])),
      ban,
      knobs,
      figures: figuresSince(nowMs - usualMs),
    };
  }
}

type Row = (outcome: AuditEntry["outcome"], result?: string) => Promise<void>;

const nothingToStop: Obstacle = {
  kind: "noRun",
  reason: "No upgrade is under way.",
  remedy: "To keep others from beginning one, forbid upgrades.",
};

const requestGone: Obstacle = {
  kind: "requestGone",
  reason: "This request has been answered, or is too old.",
  remedy: "Order it anew.",
};

const refused = (obstacle: Obstacle) => ({ kind: "refused", obstacle }) as const;
const refusedToBegin = (obstacle: Obstacle): BeginAnswer => ({
  kind: "refused",
  obstacles: [obstacle],
});

async function refusedAs(obstacle: Obstacle, row: Row) {
  await row("refused", obstacle.reason);
  return refused(obstacle);
}
