import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  admissionClasses,
  AdmissionQueues,
  type AdmissionClass,
  type AdmissionKnobs,
  type Waiting,
} from "./admission-queues.ts";

type Changeable = { -readonly [Name in keyof AdmissionKnobs]: AdmissionKnobs[Name] };

const budgets = {
  read: "inflightReadsMax",
  write: "inflightWritesMax",
  transaction: "inflightTransactionsMax",
  background: "inflightBackgroundMax",
} as const;

function knobsOf(changes: Partial<Changeable> = {}): Changeable {
  return {
    admissionEnabled: true,
    inflightStatementsMax: 100,
    inflightReadsMax: 100,
    inflightWritesMax: 100,
    inflightTransactionsMax: 100,
    inflightBackgroundMax: 100,
    admissionQueueMax: 100,
    ...changes,
  };
}

/** Who runs and who waits, as two lists that are searched from end to end. */
class NaiveQueues {
  readonly running: { readonly id: number; readonly class: AdmissionClass }[] = [];
  readonly waiting: { readonly id: number; readonly class: AdmissionClass }[] = [];
  slots = Infinity;
  readonly #knobs: Changeable;

  constructor(knobs: Changeable) {
    this.#knobs = knobs;
  }

  count(of: AdmissionClass): number {
    return this.running.filter((one) => one.class === of).length;
  }

  mayRun(of: AdmissionClass): boolean {
    if (!this.#knobs.admissionEnabled) return true;
    if (this.running.length >= this.#knobs.inflightStatementsMax) return false;
    if (this.count(of) >= this.#knobs[budgets[of]]) return false;
    if (of !== "background") return this.running.length - this.count("background") < this.slots;
    const foregroundWaits = this.waiting.some((one) => one.class !== "background");
    return !foregroundWaits && this.running.length < this.slots;
  }

  arrive(id: number, of: AdmissionClass): "runs" | "waits" | "refused" {
    const ahead = this.waiting.filter((one) => one.class === of).length;
    if (ahead === 0 && this.mayRun(of)) {
      this.running.push({ id, class: of });
      return "runs";
    }
    if (ahead >= this.#knobs.admissionQueueMax) return "refused";
    this.waiting.push({ id, class: of });
    return "waits";
  }

  /** The longest waiting of those who are first in their class and may run; background after all others. */
  next(): number | undefined {
    const firsts = admissionClasses
      .flatMap((of) => this.waiting.find((one) => one.class === of) ?? [])
      .filter((one) => this.mayRun(one.class))
      .sort(
        (a, b) =>
          Number(a.class === "background") - Number(b.class === "background") || a.id - b.id,
      );
    const [first] = firsts;
    if (first === undefined) return undefined;
    this.waiting.splice(this.waiting.indexOf(first), 1);
    this.running.push(first);
    return first.id;
  }
}

const someClass = fc.constantFrom(...admissionClasses);
const few = fc.nat({ max: 4 });
const step = fc.oneof(
  { weight: 6, arbitrary: fc.record({ kind: fc.constant("arrive"), of: someClass, at: few }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("ahead"), of: someClass, at: few }) },
  { weight: 5, arbitrary: fc.record({ kind: fc.constant("leave"), of: someClass, at: fc.nat() }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("giveUp"), of: someClass, at: fc.nat() }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("slots"), of: someClass, at: few }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("budget"), of: someClass, at: few }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("all"), of: someClass, at: few }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("switch"), of: someClass, at: few }) },
);

test("lets in whom two plain lists would let in, whatever happens in whatever order", async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), few, (steps, queueMax) => {
      const knobs = knobsOf({ inflightStatementsMax: 3, admissionQueueMax: queueMax });
      const queues = new AdmissionQueues(knobs);
      const naive = new NaiveQueues(knobs);
      const places = new Map<Waiting, number>();
      const settle = (): void => {
        for (;;) {
          const next = queues.next(0);
          const id = next === undefined ? undefined : places.get(next);
          expect(id).toBe(naive.next());
          if (next === undefined) return;
          places.delete(next);
        }
      };
      for (const [id, { kind, of, at }] of steps.entries()) {
        if (kind === "arrive") {
          const outcome = naive.arrive(id, of);
          expect(queues.tryEnter(of)).toBe(outcome === "runs");
          if (outcome !== "runs") {
            const place = queues.queue(of, 0);
            expect(place !== undefined).toBe(outcome === "waits");
            if (place !== undefined) places.set(place, id);
          }
        } else if (kind === "ahead") {
          queues.enterAhead(of);
          naive.running.push({ id, class: of });
        } else if (kind === "leave" && naive.running.length > 0) {
          const [left] = naive.running.splice(at % naive.running.length, 1);
          if (left !== undefined) queues.leave(left.class);
        } else if (kind === "giveUp" && places.size > 0) {
          const [place, waiter] = [...places][at % places.size] ?? [];
          if (place === undefined) continue;
          expect(queues.giveUp(place)).toBe(true);
          expect(queues.giveUp(place)).toBe(false);
          places.delete(place);
          naive.waiting.splice(
            naive.waiting.findIndex((one) => one.id === waiter),
            1,
          );
        } else if (kind === "slots") {
          queues.slots = naive.slots = at + 1;
        } else if (kind === "budget") {
          knobs[budgets[of]] = at + 1;
        } else if (kind === "all") {
          knobs.inflightStatementsMax = at + 1;
        } else if (kind === "switch") {
          knobs.admissionEnabled = at > 0;
        }
        settle();
        expect(queues.running).toBe(naive.running.length);
        expect(queues.waiting).toBe(naive.waiting.length);
        for (const each of admissionClasses) {
          expect(queues.runningOf(each)).toBe(naive.count(each));
          expect(queues.depthOf(each)).toBe(naive.waiting.filter((w) => w.class === each).length);
        }
      }
      // Nobody starves: when those who run end one by one, all who wait get their turn.
      while (naive.running.length > 0) {
        const first = naive.running.shift();
        if (first !== undefined) queues.leave(first.class);
        settle();
      }
      expect([queues.running, queues.waiting]).toEqual([0, 0]);
    }),
    { numRuns: 500 },
  );
});

test("predicts from how fast the queue moves, and from how long it has stood still", () => {
  const queues = new AdmissionQueues(knobsOf({ inflightReadsMax: 1 }));
  expect(queues.tryEnter("read")).toBe(true);
  expect(queues.predictedWaitMs("read", 0)).toBe(0);
  for (let count = 0; count < 11; count++) queues.queue("read", 0);
  for (let at = 1; at <= 10; at++) {
    queues.leave("read");
    queues.next(at * 20);
  }
  expect(queues.depthOf("read")).toBe(1);
  expect(queues.predictedWaitMs("read", 200)).toBeCloseTo(40);
  expect(queues.predictedWaitMs("read", 5_200)).toBe(5_000);
});
