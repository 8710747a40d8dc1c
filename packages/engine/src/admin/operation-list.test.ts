import { expect, test } from "vitest";
import { adminScene, adminTopology } from "#testing/admin-fixtures.ts";
import type { JobView } from "#jobs/job-view.ts";
import { listOperations } from "./operation-list.ts";

test("a bulk insert is told with its rows, and whom to cancel; how much is left nobody knows", () => {
  const session = { nodeId: 2, processId: 2_000_017 };
  const ingest = { session, number: 3, table: "sales", startedAtMs: 5_000, rows: 70_000 };
  const { operations } = listOperations(adminScene(), [{ ...ingest, rowsPerSecond: 8_499.6 }]);
  expect(operations).toMatchObject([
    {
      id: "ingest/2/3",
      kind: "ingest",
      title: "Load rows into sales",
      state: "running",
      phase: "8500 rows/s",
      progress: undefined,
      doneUnits: 70_000,
      totalUnits: 0,
      nodeIds: [2],
      controls: [{ kind: "cancelStatements", sessions: [session] }],
    },
  ]);
});

test("a job is told with its progress and its client, and what can be done to it", () => {
  const job: JobView = {
    id: 12,
    kind: "index",
    description: "CREATE INDEX by_day ON sales",
    status: "running",
    rowsDone: 250_000,
    rowsTotal: 1_000_000,
    rowsPerSecond: 50_000,
    leftMs: 15_000,
    user: "datafusion",
    application: "migrate",
    nodeId: 2,
    startedAtMs: 5_000,
    finishedAtMs: undefined,
    error: "",
  };
  const over = { ...job, id: 11, status: "failed", finishedAtMs: 6_000, error: "no" } as const;
  const { operations } = listOperations(adminScene(), [], [over, { ...job, startedAtMs: 6_000 }]);
  expect(operations).toMatchObject([
    {
      id: "job/12",
      kind: "job",
      title: "CREATE INDEX by_day ON sales",
      state: "running",
      phase: "50000 rows/s",
      progress: 0.25,
      etaMs: 15_000,
      nodeIds: [2],
      cause: "datafusion (migrate)",
      controls: [
        { kind: "jobControl", jobId: 12, control: "pause" },
        { kind: "jobControl", jobId: 12, control: "cancel" },
      ],
    },
    { id: "job/11", state: "failed", problem: "no", controls: [] },
  ]);

  const topology = adminTopology();
  const nodes = topology.nodes.map((node) =>
    node.nodeId === 2 ? { ...node, liveness: "dead" as const } : node,
  );
  expect(listOperations(adminScene({ topology: { ...topology, nodes } }), [], [job])).toMatchObject(
    {
      operations: [{ phase: "waiting for node 2, which does not answer", etaMs: undefined }],
    },
  );
});
