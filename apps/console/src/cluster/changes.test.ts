import { describe, expect, test } from "vitest";
import { sampleNode, sampleNowMs, sampleTotals } from "@holo-fusion/admin-api/testing/samples";
import { changesBetween, ChangeTeller } from "./changes.ts";
import {
  answering,
  evidence,
  nodeAnswer,
  rangeSummary,
  silent,
  topology,
  topologyWithout,
  viewOf,
} from "./fixtures.ts";

const told = (given: ReturnType<typeof topology>) => ({
  topology: given,
  receivedAtMs: sampleNowMs - 300,
});
const well = viewOf(evidence());
const oneDown = viewOf(
  evidence({ nodes: [answering(1), silent(2), answering(3)], topology: told(topologyWithout(2)) }),
);
const allDown = viewOf(evidence({ nodes: [silent(1), silent(2), silent(3)] }));

describe("what became different", () => {
  test("nothing, when nothing did", () => {
    expect(changesBetween(well, well)).toEqual([]);
  });

  test("a node went and came back", () => {
    expect(changesBetween(well, oneDown)).toEqual([
      { kind: "nodeDown", nodeId: 2, reason: "UNAVAILABLE" },
    ]);
    expect(changesBetween(oneDown, well)).toEqual([{ kind: "nodeUp", nodeId: 2, silentMs: 3_000 }]);
  });

  test("a node heard by its peers first, then by the console, came back once", () => {
    const heardByPeers = viewOf(evidence({ nodes: [answering(1), silent(2), answering(3)] }));
    expect(heardByPeers.nodes[1]?.condition).toBe("unreachable");
    expect(changesBetween(oneDown, heardByPeers)).toEqual([]);
    expect(changesBetween(heardByPeers, well)).toEqual([
      { kind: "nodeUp", nodeId: 2, silentMs: 3_000 },
    ]);
    expect(changesBetween(well, heardByPeers)).toMatchObject([
      { kind: "conditionChanged", nodeId: 2, from: "ready", to: "unreachable" },
    ]);
  });

  test("a node that its peers hear by turns went once, until it has answered again", () => {
    const heardByPeers = viewOf(evidence({ nodes: [answering(1), silent(2), answering(3)] }));
    const views = [oneDown, heardByPeers, oneDown, well, oneDown];
    const teller = new ChangeTeller();
    const changes = views.flatMap((view, at) => teller.between(views[at - 1] ?? well, view));
    expect(changes.map(({ kind }) => kind)).toEqual(["nodeDown", "nodeUp", "nodeDown"]);
  });

  test("the silence of all is one piece of news, and so is its end", () => {
    expect(changesBetween(well, allDown)).toEqual([{ kind: "contactLost" }]);
    expect(changesBetween(allDown, well)).toEqual([{ kind: "contactRestored", silentMs: 3_000 }]);
    expect(changesBetween(allDown, oneDown)).toEqual([
      { kind: "contactRestored", silentMs: 3_000 },
      { kind: "nodeDown", nodeId: 2, reason: "UNAVAILABLE" },
    ]);
  });

  test("a lease moved, with the term it moved in", () => {
    const moved = viewOf(
      evidence({
        topology: told(topology({ ranges: [rangeSummary({ leaseholder: 3, term: 5 })] })),
      }),
    );
    expect(changesBetween(well, moved)).toEqual([
      { kind: "leaseholderMoved", rangeId: 1, from: 1, to: 3, term: 5 },
    ]);
  });

  test("a lease that is lost and found is told once each time, and many at once together", () => {
    const of = (count: number, change: Parameters<typeof rangeSummary>[0]) =>
      viewOf(
        evidence({
          topology: told(
            topology({
              ranges: Array.from({ length: count }, (_, at) =>
                rangeSummary({ rangeId: at + 1, ...change }),
              ),
            }),
          ),
        }),
      );
    const nobody = { leaseholder: 0, term: 5 };
    const found = { leaseholder: 3, term: 6 };
    expect(changesBetween(of(1, {}), of(1, nobody))).toEqual([
      { kind: "availabilityChanged", rangeId: 1, from: "available", to: "noLeaseholder" },
    ]);
    expect(changesBetween(of(1, nobody), of(1, found))).toEqual([
      { kind: "leaseholderMoved", rangeId: 1, from: 0, to: 3, term: 6 },
    ]);
    expect(changesBetween(of(4, {}), of(4, nobody))).toEqual([
      { kind: "availabilityOfMany", count: 4, to: "noLeaseholder" },
    ]);
    expect(changesBetween(of(4, nobody), of(4, found))).toEqual([
      { kind: "leasesMoved", count: 4, to: [3] },
    ]);
  });

  test("a lease that is away for a moment, as after a split, is no news", () => {
    const born = evidence({
      topology: told(topology({ ranges: [rangeSummary({ leaseholder: 0, term: 1 })] })),
    });
    const away = { ...viewOf(born), problems: [] };
    expect(changesBetween(well, away)).toEqual([]);
    expect(changesBetween(away, well)).toEqual([]);
  });

  test("a node restarted with another version", () => {
    const summary = sampleNode(3, { version: "0.2.0", startedAtMs: sampleNowMs });
    const restarted = viewOf(
      evidence({
        nodes: [answering(1), answering(2), { ...answering(3), answer: nodeAnswer(summary) }],
      }),
    );
    expect(changesBetween(well, restarted)).toEqual([
      { kind: "nodeRestarted", nodeId: 3, version: "0.2.0" },
      { kind: "versionChanged", nodeId: 3, from: "0.1.0", to: "0.2.0" },
    ]);
  });

  test("a node appeared; those that a console finds at its first start did not", () => {
    const fewer = { ...well, nodes: well.nodes.slice(1) };
    expect(changesBetween(fewer, well)).toEqual([
      { kind: "nodeJoined", nodeId: 1, address: "127.0.0.1:15051" },
    ]);
    expect(changesBetween(viewOf({ nodes: [], topology: undefined }), well)).toEqual([]);
  });

  test("replicas went elsewhere", () => {
    const fewer = viewOf(
      evidence({
        topology: told(
          topology({ ranges: [rangeSummary({ replicas: rangeSummary().replicas.slice(0, 2) })] }),
        ),
      }),
    );
    expect(changesBetween(well, fewer)).toEqual([
      { kind: "replicasChanged", rangeId: 1, from: [1, 2, 3], to: [1, 2] },
    ]);
  });
});

describe("ranges beyond the list", () => {
  /** Range 1 is listed and stays on node 1. Each layout is a number of ranges, their leaseholder and their voters. */
  function viewWith(dead: readonly number[], ...layouts: [number, number, number[]][]) {
    const unlisted = layouts.map(([rangeCount, leaseholder, voters]) => ({
      rangeCount,
      leaseholder,
      voters,
    }));
    const rangeCount = unlisted.reduce((sum, layout) => sum + layout.rangeCount, 1);
    const nodes = [1, 2, 3].map((id) => (dead.includes(id) ? silent(id) : answering(id)));
    const totals = sampleTotals({ rangeCount });
    return viewOf({ nodes, topology: told({ ...topologyWithout(...dead), unlisted, totals }) });
  }
  const all = [1, 2, 3];
  const ofRanges = (...views: Parameters<typeof changesBetween>) =>
    changesBetween(...views).filter((change) => !("nodeId" in change));

  test("count when their leases are lost and found", () => {
    const lost = viewWith([3], [81, 3, all]);
    expect(lost.problems[0]).toMatchObject({ kind: "noLeaseholder", count: 81, ranges: 82 });
    expect(ofRanges(viewWith([], [81, 3, all]), lost)).toEqual([
      { kind: "availabilityOfMany", count: 81, to: "noLeaseholder" },
    ]);
    expect(ofRanges(lost, viewWith([3], [41, 1, all], [40, 2, all]))).toEqual([
      { kind: "leasesMoved", count: 81, to: [1, 2] },
    ]);
  });

  test("count when they lose the quorum and get it back, though no listed one does", () => {
    const [fine, stopped] = [viewWith([], [7, 2, [2, 3]]), viewWith([3], [7, 2, [2, 3]])];
    expect(stopped.problems[0]).toMatchObject({ kind: "noQuorum", count: 7 });
    expect(ofRanges(fine, stopped)).toEqual([
      { kind: "availabilityOfMany", count: 7, to: "noQuorum" },
    ]);
    expect(ofRanges(stopped, fine)).toEqual([
      { kind: "availabilityOfMany", count: 7, to: "available" },
    ]);
  });

  test("raise no alarm by the total of a node whose peers were only late", () => {
    const totals = sampleTotals({ problems: [{ problem: "unavailable", rangeCount: 1 }] });
    expect(viewOf(evidence({ topology: told(topology({ totals })) })).problems).toEqual([]);
  });

  test("are balanced without a word", () => {
    const before = viewWith([], [50, 2, all], [10, 3, all]);
    expect(ofRanges(before, viewWith([], [46, 2, all], [14, 3, all]))).toEqual([]);
  });

  test("move no lease by being split", () => {
    const born = { ...viewWith([], [50, 2, all], [2, 0, all]), problems: [] };
    expect(ofRanges(viewWith([], [48, 2, all]), born)).toEqual([
      { kind: "rangeCountChanged", from: 49, to: 53 },
    ]);
    expect(ofRanges(born, viewWith([], [52, 2, all]))).toEqual([]);
  });
});
