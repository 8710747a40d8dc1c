import {
  describeFrame,
  mayHaveHappened,
  type Anomaly,
  type Finding,
  type TransactionFrame,
} from "./history.ts";

/** All balances as one transaction saw them, or as a transfer left the two that it changed. */
export interface BankRead extends TransactionFrame {
  readonly balances: ReadonlyMap<number, number>;
}

/** Money is moved, never made: every read of all accounts has the same total and nobody below zero. */
export function checkBank(
  reads: readonly BankRead[],
  bank: { readonly accounts: number; readonly total: number },
): readonly Finding[] {
  const findings: Finding[] = [];
  for (const read of reads) {
    if (read.outcome !== "committed") continue;
    const name = describeFrame(read);
    const balances = [...read.balances];
    const shown = balances.map(([account, balance]) => `${account}:${balance}`).join(" ");
    if (balances.length !== bank.accounts) {
      const detail = `${name} saw ${balances.length} of ${bank.accounts} accounts: ${shown}`;
      findings.push({ anomaly: "wrong total", detail });
      continue;
    }
    const total = balances.reduce((sum, [, balance]) => sum + balance, 0);
    if (total !== bank.total) {
      const detail = `${name} saw ${total} instead of ${bank.total}: ${shown}`;
      findings.push({ anomaly: "wrong total", detail });
    }
    if (balances.some(([, balance]) => balance < 0)) {
      findings.push({ anomaly: "negative balance", detail: `${name} saw ${shown}` });
    }
  }
  return findings;
}

/** The rows that break a foreign or unique key, as one statement saw them. */
export interface ConstraintRead extends TransactionFrame {
  readonly level: string;
  readonly violations: readonly string[];
}

/** At every isolation level, no statement sees a constraint broken. */
export function checkConstraints(reads: readonly ConstraintRead[]): readonly Finding[] {
  return reads.flatMap((read) =>
    read.outcome !== "committed" || read.violations.length === 0
      ? []
      : [
          {
            anomaly: "broken constraint",
            detail: `${describeFrame(read)} saw at ${read.level}: ${read.violations.join(", ")}`,
          },
        ],
  );
}

export interface SetInsert extends TransactionFrame {
  readonly element: number;
}

export interface SetRead extends TransactionFrame {
  readonly elements: readonly number[];
}

/**
 * Every read holds what was acknowledged before it began, once, and nothing that nobody wrote or that
 * was refused. What the last read misses is lost; what another one misses, that one was stale.
 */
export function checkSet(
  inserts: readonly SetInsert[],
  reads: readonly SetRead[],
): readonly Finding[] {
  const findings: Finding[] = [];
  const byElement = new Map(inserts.map((insert) => [insert.element, insert]));
  const committed = reads.filter(({ outcome }) => outcome === "committed");
  const lastMs = committed.reduce((latest, read) => Math.max(latest, read.invokedAtMs), -Infinity);
  for (const read of committed) {
    const name = describeFrame(read);
    const seen = new Set<number>();
    for (const element of read.elements) {
      if (seen.has(element)) {
        findings.push({ anomaly: "duplicate", detail: `${name} read ${element} twice` });
      }
      seen.add(element);
      const insert = byElement.get(element);
      if (insert === undefined) {
        findings.push({ anomaly: "phantom", detail: `${name} read ${element}, never inserted` });
      } else if (!mayHaveHappened(insert)) {
        const detail = `${name} read ${element} of ${describeFrame(insert)}, which was aborted`;
        findings.push({ anomaly: "G1a", detail });
      }
    }
    const anomaly: Anomaly = read.invokedAtMs === lastMs ? "lost write" : "stale read";
    for (const insert of inserts) {
      if (insert.outcome !== "committed" || insert.completedAtMs >= read.invokedAtMs) continue;
      if (seen.has(insert.element)) continue;
      const ms = (read.invokedAtMs - insert.completedAtMs).toFixed(1);
      const detail = `${name} misses ${insert.element} of ${describeFrame(insert)}, acknowledged ${ms} ms before it began`;
      findings.push({ anomaly, detail });
    }
  }
  return findings;
}

export interface GroupRead extends TransactionFrame {
  readonly group: number;
  /** The keys of the group that were there. Each is written once, by itself. */
  readonly present: ReadonlySet<number>;
}

/** Two readers must not see two independent writes in opposite orders. */
export function checkLongFork(reads: readonly GroupRead[]): readonly Finding[] {
  const findings: Finding[] = [];
  const byGroup = new Map<number, GroupRead[]>();
  for (const read of reads) {
    if (read.outcome !== "committed") continue;
    byGroup.set(read.group, [...(byGroup.get(read.group) ?? []), read]);
  }
  for (const [group, ofGroup] of byGroup) {
    // In one order of versions, of two reads one holds all that the other does.
    const sorted = ofGroup.toSorted((a, b) => a.present.size - b.present.size);
    sorted.forEach((read, at) => {
      const larger = sorted[at + 1];
      const missing = [...read.present].find((key) => larger?.present.has(key) === false);
      if (larger === undefined || missing === undefined) return;
      const show = (each: GroupRead) =>
        `${describeFrame(each)} saw {${[...each.present].sort((a, b) => a - b).join(" ")}}`;
      findings.push({
        anomaly: "long fork",
        detail: `group ${group}: ${show(read)}, ${show(larger)}`,
      });
    });
  }
  return findings;
}

/** An insert that was made only because its group was empty. */
export interface GuardedInsert extends TransactionFrame {
  readonly group: number;
  readonly row: string;
}

/** Of the inserts into one group, each made only where there was none, at most one took effect. */
export function checkWriteSkew(
  inserts: readonly GuardedInsert[],
  finalRows: ReadonlyMap<number, readonly string[]>,
): readonly Finding[] {
  const findings: Finding[] = [];
  const byGroup = new Map<number, GuardedInsert[]>();
  for (const insert of inserts) {
    byGroup.set(insert.group, [...(byGroup.get(insert.group) ?? []), insert]);
  }
  for (const [group, ofGroup] of byGroup) {
    const rows = finalRows.get(group) ?? [];
    const committed = ofGroup.filter(({ outcome }) => outcome === "committed");
    const names = committed.map(describeFrame).join(" and ");
    if (rows.length > 1 || committed.length > 1) {
      const detail = `group ${group} has ${rows.join(" and ") || "no rows"}, committed by ${names}`;
      findings.push({ anomaly: "write skew", detail });
    }
    for (const insert of committed) {
      if (rows.includes(insert.row)) continue;
      const detail = `${describeFrame(insert)} inserted ${insert.row} into group ${group}; it is gone`;
      findings.push({ anomaly: "lost write", detail });
    }
    for (const insert of ofGroup) {
      if (mayHaveHappened(insert) || !rows.includes(insert.row)) continue;
      const detail = `${describeFrame(insert)} was aborted; its ${insert.row} is in group ${group}`;
      findings.push({ anomaly: "G1a", detail });
    }
  }
  return findings;
}

/** Inserted the largest value that it saw plus one. */
export interface Increment extends TransactionFrame {
  readonly value: number;
}

/** Values that each transaction took as the largest plus one grow with real time and are never given twice. */
export function checkMonotonic(
  increments: readonly Increment[],
  finalValues: readonly number[],
): readonly Finding[] {
  const findings: Finding[] = [];
  const present = new Set(finalValues);
  if (present.size !== finalValues.length) {
    const twice = finalValues.filter((value, at) => finalValues.indexOf(value) !== at);
    findings.push({ anomaly: "duplicate", detail: `there twice: ${twice.join(" ")}` });
  }
  const largest = Math.max(0, ...finalValues);
  for (let value = 1; value <= largest; value++) {
    if (present.has(value)) continue;
    findings.push({ anomaly: "lost write", detail: `${value} is gone; ${largest} came after it` });
  }
  const committed = increments
    .filter(({ outcome }) => outcome === "committed")
    .sort((a, b) => a.invokedAtMs - b.invokedAtMs);
  const owners = new Map<number, Increment>();
  for (const increment of committed) {
    const other = owners.get(increment.value);
    if (other !== undefined) {
      const detail = `${describeFrame(other)} and ${describeFrame(increment)} both got ${increment.value}`;
      findings.push({ anomaly: "lost update", detail });
    }
    owners.set(increment.value, increment);
    if (increment.value > largest) {
      const detail = `${describeFrame(increment)} inserted ${increment.value}; it is gone`;
      findings.push({ anomaly: "lost write", detail });
    }
  }
  const ended = committed.toSorted((a, b) => a.completedAtMs - b.completedAtMs);
  let at = 0;
  let before: Increment | undefined;
  for (const increment of committed) {
    for (let next = ended[at]; next !== undefined; next = ended[at]) {
      if (next.completedAtMs >= increment.invokedAtMs) break;
      if (before === undefined || next.value > before.value) before = next;
      at++;
    }
    if (before === undefined || before.value < increment.value) continue;
    findings.push({
      anomaly: "not monotonic",
      detail: `${describeFrame(increment)} got ${increment.value} after ${describeFrame(before)} had got ${before.value}`,
    });
  }
  return findings;
}

/** What a reader saw of one writer's keys, asked for from the last to the first. */
export interface ReverseRead extends TransactionFrame {
  readonly series: number;
  /** In the order in which they were read. */
  readonly seen: readonly { readonly position: number; readonly isPresent: boolean }[];
}

/** A client writes position 0, then 1, and so on: who saw one of them sees all before it afterwards. */
export function checkSequential(reads: readonly ReverseRead[]): readonly Finding[] {
  const findings: Finding[] = [];
  for (const read of reads) {
    if (read.outcome !== "committed") continue;
    let highest = -1;
    for (const { position, isPresent } of read.seen) {
      if (isPresent) highest = Math.max(highest, position);
      else if (position < highest) {
        const detail = `${describeFrame(read)} saw ${highest} of series ${read.series}, and then not ${position}`;
        findings.push({ anomaly: "not sequential", detail });
        break;
      }
    }
  }
  return findings;
}
