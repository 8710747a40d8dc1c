import { expect, test } from "vitest";
import { sampleAdmission, sampleClass } from "@holo-fusion/admin-api/testing/samples";
import { Calls } from "#runtime/calls.ts";
import { SimNetwork } from "#runtime/sim/sim-network.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { admissionReports } from "./admission-report.ts";
import { renderAdmission } from "./cli-admission.ts";

test("another node is told the whole report, or that there is none yet", async () => {
  const runtime = simRuntime(1);
  const network = new SimNetwork(runtime.clock.time, runtime.random);
  const report = sampleAdmission(2, { shortage: "storage", eventLoopDelayP99Ms: 0.25 });
  const [asking, answering, starting] = [1, 2, 3].map(
    (node) => new Calls(runtime, network.attach(node)),
  );
  if (asking === undefined || answering === undefined || starting === undefined) return;
  const reports = admissionReports(asking, () => undefined);
  admissionReports(answering, () => report);
  expect(await runtime.clock.run(reports.of(2, null, 1_000))).toEqual(report);
  admissionReports(starting, () => undefined);
  await expect(runtime.clock.run(reports.of(3, null, 1_000))).rejects.toThrow();
  // One of another release does not know the question, and is named like one that is silent.
  // oxlint-disable-next-line no-new
  new Calls(runtime, network.attach(4));
  await expect(runtime.clock.run(reports.of(4, null, 1_000))).rejects.toThrow("unknownMethod");
});

test("the terminal says first what is short, and last who was turned away, the most first", () => {
  const provenance = { answeredBy: 1, answeredAtMs: 0, missingNodes: [] };
  const classes = [
    sampleClass("write", {
      running: 5,
      queued: 3,
      queuedPeak: 9,
      admitted: 100,
      rejected: 7,
      waitP99Ms: 2.5,
      predictedWaitMs: 12,
    }),
  ];
  const text = renderAdmission({
    nodes: [
      sampleAdmission(1, { classes, shortage: "processor", slots: 64 }),
      sampleAdmission(2, {
        classes,
        refusals: [
          { sqlstate: "54000", reason: "too many rows", className: "", count: 2 },
          { sqlstate: "53300", reason: "the queue is full", className: "write", count: 7 },
          { sqlstate: "57014", reason: "statement timeout", className: "", count: 0 },
        ],
      }),
    ],
    provenance,
  });
  expect(text).toBe(`\
node 1: SHORT OF PROCESSOR; 64 of 1024 slots; event loop 1.5 ms late, 3 MiB to flush, 1 of 1024 MiB for statements
node 2: nothing is short; 1024 of 1024 slots; event loop 1.5 ms late, 3 MiB to flush, 1 of 1024 MiB for statements
+------+-------+---------+-------+--------+------+----------+----------+------------+----------+---------+
| NODE | CLASS | RUNNING | SLOTS | QUEUED | PEAK | WAIT P50 | WAIT P99 | NEXT WAITS | ADMITTED | REFUSED |
+------+-------+---------+-------+--------+------+----------+----------+------------+----------+---------+
| 1    | write | 5       | 1024  | 3      | 9    | 0 ms     | 2.5 ms   | 12 ms      | 100      | 7       |
| 2    | write | 5       | 1024  | 3      | 9    | 0 ms     | 2.5 ms   | 12 ms      | 100      | 7       |
+------+-------+---------+-------+--------+------+----------+----------+------------+----------+---------+
+---------+----------+-------------------+-------+------+
| REFUSED | SQLSTATE | REASON            | CLASS | NODE |
+---------+----------+-------------------+-------+------+
| 7       | 53300    | the queue is full | write | 2    |
| 2       | 54000    | too many rows     | -     | 2    |
+---------+----------+-------------------+-------+------+
`);
});
