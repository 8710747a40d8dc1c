import { ConstraintWorkload } from "#testing/nemesis/constraint-workload.ts";
import type { Workload } from "#testing/nemesis/workload.ts";
import { Bank } from "./bank.ts";
import { ledger } from "./ledger.ts";
import { ListAppend } from "./list-append.ts";
import { LongFork } from "./long-fork.ts";
import { Monotonic } from "./monotonic.ts";
import { queue } from "./queue.ts";
import { ReadWrite } from "./read-write.ts";
import { references } from "./references.ts";
import { Register } from "./register.ts";
import { SchemaChanges } from "./schema-changes.ts";
import { Sequential } from "./sequential.ts";
import { Sets } from "./sets.ts";
import { stretches } from "./stretches.ts";
import { WriteSkew } from "./write-skew.ts";

const makers = {
  "list-append": () => new ListAppend(),
  rw: () => new ReadWrite(),
  register: () => new Register(),
  bank: () => new Bank(),
  set: () => new Sets(),
  "long-fork": () => new LongFork(),
  "write-skew": () => new WriteSkew(),
  monotonic: () => new Monotonic(),
  sequential: () => new Sequential(),
  references: () => new ConstraintWorkload(references),
  queue: () => new ConstraintWorkload(queue),
  stretches: () => new ConstraintWorkload(stretches),
  ledger: () => new ConstraintWorkload(ledger),
  ddl: () => new SchemaChanges(),
} as const satisfies Readonly<Record<string, () => Workload>>;

export type WorkloadName = keyof typeof makers;

export const allWorkloadNames = Object.keys(makers) as readonly WorkloadName[];

/** Their tables would take most of the ranges and of the processors from the others, so they run only if they are named. */
export const largeWorkloadNames: readonly WorkloadName[] = ["stretches", "ledger"];

export function makeWorkloads(names: readonly WorkloadName[]): readonly Workload[] {
  return names.map((name) => makers[name]());
}
