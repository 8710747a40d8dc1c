// @vitest-environment jsdom
import { cleanup, render, screen } from "@testing-library/react";
import { afterEach, expect, test } from "vitest";
import { sampleNowMs } from "@holo-fusion/admin-api/testing/samples";
import { TimelineView } from "./timeline-view.tsx";

afterEach(cleanup);

function sentenceFor(search: string): string | null {
  render(
    <TimelineView
      timeline={{ events: [], hasMore: false, lacksKnobs: false }}
      fault={undefined}
      search={search}
      isByPeople={false}
      time={{ zone: "UTC", nowMs: sampleNowMs }}
      onSearch={() => undefined}
      onByPeople={() => undefined}
      onOlder={undefined}
    />,
  );
  return screen.getByRole("heading", { level: 1 }).textContent;
}

test("says that nobody has changed anything when no event is a person's", () => {
  expect(sentenceFor("")).toMatch(/^Nobody has changed anything/);
});

test("does not conclude that from the results of a search", () => {
  expect(sentenceFor("lease")).toMatch(/^0.events shown for “lease”\.$/);
});
