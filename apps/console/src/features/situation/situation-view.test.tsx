// @vitest-environment jsdom
import { cleanup, render, screen } from "@testing-library/react";
import type { ReactElement } from "react";
import { afterEach, describe, expect, test, vi } from "vitest";
import { sampleNowMs } from "@holo-fusion/admin-api/testing/samples";
import { answering, evidence, silent, topologyWithout, viewOf } from "../../cluster/fixtures.ts";
import { serviceLevelsOf } from "../../cluster/service-levels.ts";
import { eventOfChange, type TimelineEvent } from "../../cluster/timeline.ts";
import type { Live } from "../live/live.tsx";
import { SituationView } from "./situation-view.tsx";

const live: Live = {
  nowMs: sampleNowMs,
  shownMs: sampleNowMs,
  isPaused: false,
  heldViews: 0,
  isCutOff: false,
  isConnected: true,
  setPaused: () => undefined,
};
vi.mock("../live/live.tsx", () => ({ useLive: () => live }));

afterEach(cleanup);

const time = { zone: "UTC", nowMs: sampleNowMs };

function show(given: ReturnType<typeof evidence>, latest: readonly TimelineEvent[] = []): void {
  const page: ReactElement = (
    <SituationView
      view={viewOf(given)}
      changes={[]}
      samples={[]}
      levels={serviceLevelsOf([], sampleNowMs)}
      byPeople={[]}
      latest={latest}
      time={time}
    />
  );
  render(page);
}

const oneDown = evidence({
  nodes: [answering(1), silent(2), answering(3)],
  topology: { topology: topologyWithout(2), receivedAtMs: sampleNowMs - 300 },
});

describe("the Situation page", () => {
  test("lists a recent death above what followed it, and an old one in its place", () => {
    show(oneDown, [
      eventOfChange(3, sampleNowMs - 1_000, { kind: "leasesMoved", count: 40, to: [1] }),
      eventOfChange(2, sampleNowMs - 5_000, { kind: "nodeDown", nodeId: 2, reason: "recent" }),
      eventOfChange(1, sampleNowMs - 3_600_000, { kind: "nodeDown", nodeId: 3, reason: "old" }),
    ]);
    const rows = screen.getByRole("list", { name: "The cluster itself" }).children;
    expect(Array.from(rows, (row) => row.textContent)).toEqual([
      expect.stringContaining("Node 2"),
      expect.stringContaining("40"),
      expect.stringContaining("Node 3"),
    ]);
  });

  test("when all is well says so and claims no problem", () => {
    show(evidence());
    expect(screen.getByRole("heading", { level: 1 }).textContent).toMatch(/^All 3 nodes are ready/);
    expect(screen.getByText("Nothing is wrong")).toBeDefined();
    expect(screen.queryByText(/nodes answered/)).toBeNull();
  });

  test("with a node down leads with it and says whom the sums leave out", () => {
    show(oneDown);
    expect(screen.getByRole("heading", { level: 1 }).textContent).toMatch(
      /^Node.2 does not answer/,
    );
    expect(screen.getByText("2 of 3 nodes answered.")).toBeDefined();
    expect(screen.getByRole("link", { name: "Show n2" }).getAttribute("href")).toBe(
      "/topology?node=2",
    );
  });

  test("with all disks full does not call it normal that a node may fail", () => {
    const checks = [{ name: "disk space", passed: false, detail: "", checkedAtMs: sampleNowMs }];
    show(evidence({ nodes: [1, 2, 3].map((nodeId) => answering(nodeId, { checks })) }));
    const card = screen.getByText("Failures left before writes stop").closest("section");
    expect(card?.textContent).toContain("Writes have stopped");
    expect(card?.textContent).not.toContain("normal");
  });

  test("without any contact draws question marks, not zeros", () => {
    show(evidence({ nodes: [silent(1), silent(2), silent(3)] }));
    const figures = screen.getByRole("region", { name: "Service levels" });
    // Availability, both latencies, refusals and conflicts.
    expect(figures.textContent?.match(/\?/g)).toHaveLength(5);
  });

  test("every status carries a word beside its shape", () => {
    show(oneDown);
    for (const shape of document.querySelectorAll("svg[viewBox='0 0 12 12']")) {
      expect(shape.getAttribute("aria-hidden")).toBe("true");
      expect(shape.parentElement?.textContent?.trim()).not.toBe("");
    }
  });
});
