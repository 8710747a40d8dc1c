import { expect, test } from "vitest";
import { compatReport, withSection } from "./lib/compat-report.mjs";

test("a report counts what is missing, and says it by its SQL name", () => {
  const refused = { reason: "0A000: CREATE RULE is not supported\nmore" };
  const results = [
    { suite: "first", passed: 94, failed: 6, failures: Array(6).fill(refused) },
    { suite: "second", passed: 1, failed: 1, failures: [{ reason: "rows differ" }] },
    {
      suite: "third",
      passed: 1,
      failed: 1,
      failures: [{ reason: "0A000: EXCLUDE is not supported" }],
    },
  ];
  expect(compatReport(results)).toEqual({
    suites: [
      "| Suite  | Statements | As in PostgreSQL | Share  |",
      "| ------ | ---------- | ---------------- | ------ |",
      "| first  | 100        | 94               | 94.0 % |",
      "| second | 2          | 1                | 50.0 % |",
      "| third  | 2          | 1                | 50.0 % |",
    ].join("\n"),
    missing: [
      "| Missing     | Statements that ask for it |",
      "| ----------- | -------------------------- |",
      "| CREATE RULE | 6                          |",
      "",
      "Fewer ask for these: `EXCLUDE`.",
    ].join("\n"),
  });
});

test("a section of a page is replaced, and nothing else", () => {
  const page = "before\n<!-- a -->\nold\n<!-- /a -->\nafter";
  expect(withSection(page, "a", "new")).toBe("before\n<!-- a -->\n\nnew\n\n<!-- /a -->\nafter");
  expect(() => withSection(page, "b", "new")).toThrow("no section");
});
