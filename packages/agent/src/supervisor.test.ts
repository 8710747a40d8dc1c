import { expect, test } from "vitest";
import type { EndedProcess, NodeProcess, SupervisorState } from "./ports.ts";
import { Supervisor } from "./supervisor.ts";

/** A machine without processes: what outlives an agent is here. */
class Machine {
  nowMs = 1_000_000;
  state: SupervisorState | undefined;
  starts = 0;
  readonly signals: string[] = [];
  readonly said: string[] = [];
  running: { readonly process: NodeProcess; readonly end: (code: number) => void } | undefined;
  last: EndedProcess | undefined;
  #timers: { atMs: number; run: () => void }[] = [];

  agent({ leavesCrashed = false } = {}): Supervisor {
    return new Supervisor({
      leavesCrashed,
      clock: {
        nowMs: () => this.nowMs,
        after: (delayMs, run) => {
          const timer = { atMs: this.nowMs + delayMs, run };
          this.#timers.push(timer);
          return () => {
            this.#timers = this.#timers.filter((other) => other !== timer);
          };
        },
      },
      launcher: {
        launch: async () => this.#launch(),
        find: async () => this.running?.process ?? this.last,
        logEnd: async () => `log of start ${this.starts}`,
      },
      store: {
        load: async () => this.state,
        save: async (state) => {
          this.state = state;
        },
      },
      say: (line) => this.said.push(line),
    });
  }

  #launch(): NodeProcess {
    const pid = 100 + ++this.starts;
    const { promise: exit, resolve } = Promise.withResolvers<number>();
    const end = (code: number) => {
      this.running = undefined;
      this.last = { pid, code };
      resolve(code);
    };
    const process: NodeProcess = {
      pid,
      exit,
      signal: (name) => {
        this.signals.push(name);
        if (name === "SIGKILL") end(137);
      },
    };
    this.running = { process, end };
    return process;
  }

  async pass(durationMs: number): Promise<void> {
    this.nowMs += durationMs;
    const due = this.#timers.filter(({ atMs }) => atMs <= this.nowMs);
    this.#timers = this.#timers.filter(({ atMs }) => atMs > this.nowMs);
    for (const { run } of due) run();
    await settle();
  }

  async crash(code: number): Promise<void> {
    this.running?.end(code);
    await settle();
  }
}

/** Everything that waits for nothing but promises. */
const settle = () => new Promise((resolve) => setImmediate(resolve));

test("a crashed node is started again, later after each crash in a row, and told as a crash loop", async () => {
  const machine = new Machine();
  const agent = machine.agent();
  await agent.open();
  for (const delayMs of [500, 1_000, 2_000, 4_000]) {
    const before = machine.starts;
    await machine.crash(1);
    await machine.pass(delayMs - 1);
    expect(machine.starts).toBe(before);
    await machine.pass(1);
    expect(machine.starts).toBe(before + 1);
  }
  expect(agent.view).toMatchObject({ process: "crashLooping", crashes: 4, pid: 105 });
  expect(agent.view.lastExit).toMatchObject({ code: 1, logEnd: "log of start 4" });

  await machine.pass(60_000);
  expect(agent.view.process).toBe("running");
  await machine.crash(1);
  await machine.pass(500);
  expect(agent.view).toMatchObject({ process: "running", crashes: 5 });
});

test.each([2, 70])(
  "exit code %i is not answered with a restart, not even by the next agent",
  async (code) => {
    const machine = new Machine();
    const agent = machine.agent();
    await agent.open();
    await machine.crash(code);
    await machine.pass(3_600_000);
    expect(machine.starts).toBe(1);
    expect(agent.view).toMatchObject({ process: "crashLooping", lastExit: { code } });

    const next = machine.agent();
    await next.open();
    expect(machine.starts).toBe(1);
    await next.start();
    expect(next.view).toMatchObject({ process: "running", pid: 102 });
  },
);

test("where crashed nodes are left down, only one that was ordered to start is started again", async () => {
  const machine = new Machine();
  const agent = machine.agent({ leavesCrashed: true });
  await agent.open();
  await machine.crash(137);
  await machine.pass(3_600_000);
  expect(machine.starts).toBe(1);
  expect(agent.view).toMatchObject({ process: "stopped", crashes: 1, lastExit: { code: 137 } });

  await agent.start();
  await machine.crash(1);
  await machine.pass(500);
  expect(machine.starts).toBe(3);
  expect(agent.view).toMatchObject({ process: "running", crashes: 2 });
});

test("an agent that is started again takes its running node over, or learns how it ended", async () => {
  const machine = new Machine();
  await machine.agent().open();
  const sinceMs = machine.nowMs;
  machine.nowMs += 5_000;
  const second = machine.agent();
  await second.open();
  expect(machine.starts).toBe(1);
  expect(second.view).toEqual({ process: "running", pid: 101, startedAtMs: sinceMs, crashes: 0 });

  // The agent dies, and its node after it.
  const left = machine.state;
  await machine.crash(70);
  machine.state = left;
  const third = machine.agent();
  await third.open();
  expect(third.view).toMatchObject({ process: "crashLooping", lastExit: { code: 70 } });
});

test("a stop waits for the grace time before it kills, and lasts until the start", async () => {
  const machine = new Machine();
  const agent = machine.agent();
  await agent.open();
  const stopped = agent.stop(5_000);
  await settle();
  await machine.pass(5_000 + 14_999);
  expect(machine.signals).toEqual(["SIGTERM"]);
  await machine.pass(1);
  await stopped;
  expect(machine.signals).toEqual(["SIGTERM", "SIGKILL"]);
  await machine.pass(3_600_000);
  expect(agent.view).toMatchObject({ process: "stopped", crashes: 0, lastExit: { code: 137 } });
  await machine.agent().open();
  expect(machine.starts).toBe(1);
  await agent.start();
  expect(machine.starts).toBe(2);
});

test("a node that was stopped with its agent is started by the next one", async () => {
  const machine = new Machine();
  const agent = machine.agent();
  await agent.open();
  const closed = agent.close(0);
  await settle();
  machine.running?.end(0);
  await closed;
  await machine.agent().open();
  expect(machine.starts).toBe(2);
});

test("a node that has crashed can be kept from its next start, for as long as its release is changed", async () => {
  const machine = new Machine();
  const agent = machine.agent();
  await agent.open();
  expect(await agent.keepDown()).toBe(false);
  await machine.crash(137);
  expect(await agent.keepDown()).toBe(true);
  await machine.pass(60_000);
  expect(machine.starts).toBe(1);
  expect(agent.view.process).toBe("stopped");
  await agent.start();
  expect(machine.starts).toBe(2);
});
