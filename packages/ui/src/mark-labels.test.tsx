import { expect, test } from "vitest";
import { placeLabels, type MarkLabel } from "./mark-labels.tsx";

const label = (xPx: number, text: string, tone: MarkLabel["tone"] = "info") => ({
  xPx,
  text,
  tone,
});
const textsOf = (...labels: MarkLabel[]) => placeLabels(labels, 0, 600).map(({ text }) => text);

test("of labels that would cover each other, the graver one stays, or else the later one", () => {
  expect(textsOf(label(300, "lease moved"), label(320, "leases moved"))).toEqual(["leases moved"]);
  expect(textsOf(label(300, "n1 down", "crit"), label(320, "leases moved"))).toEqual(["n1 down"]);
  expect(textsOf(label(100, "n1 down", "crit"), label(320, "n1 up"))).toEqual(["n1 down", "n1 up"]);
});

test("a label at an edge is moved inside, and may then cover its neighbour", () => {
  const [last] = placeLabels([label(600, "leases moved")], 0, 600);
  expect(last?.xPx).toBeLessThan(570);
  expect(textsOf(label(520, "n1 up"), label(600, "leases moved"))).toEqual(["leases moved"]);
});
