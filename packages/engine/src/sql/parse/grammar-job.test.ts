import { beforeAll, expect, test } from "vitest";
import { allSteps, type Steps } from "#base/steps.ts";
import { loadParser, parseInSteps } from "./parser.ts";

beforeAll(loadParser);

/** Does what a thread would, and counts how often. */
function* withThread<Result>(steps: Steps<Result>, jobs: string[]): Steps<Result> {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    const errand = step.value;
    if (errand === undefined) continue;
    jobs.push(errand.job.name);
    errand.answer = structuredClone(errand.job.run(structuredClone(errand.request)));
    yield;
  }
}

function outcomeOf(text: string, jobs?: string[]): string {
  const steps = parseInSteps(text, { statementLengthMax: Infinity });
  try {
    const statements = allSteps(jobs === undefined ? steps : withThread(steps, jobs));
    return JSON.stringify(statements.map(({ node, systemTime }) => [node, systemTime]));
  } catch (error) {
    return JSON.stringify([String(error), error]);
  }
}

const list = (count: number, separator = ", "): string =>
  Array.from({ length: count }, (_, at) => `'ä${at} {"$value":0}' || c`).join(separator);

test.each([
  ["the arguments of a call", `SELECT coalesce(${list(2_500)})`],
  ["a syntax error behind them", `SELECT coalesce(${list(2_500)}) FROM FROM`],
  ["a clause of our own", `SELECT f(${list(400)}) FROM t AS OF SYSTEM TIME '-1s'`],
  ["one that cannot be scanned", `SELECT f(${list(400)}) FROM t AS OF SYSTEM TIME '-1s`],
])("a text that has no parts goes to a thread, and gives the same: %s", (_, text) => {
  const jobs: string[] = [];
  expect(outcomeOf(text, jobs) === outcomeOf(text)).toBe(true);
  expect(jobs).toEqual(["grammar"]);
});

test("a chain needs no thread", () => {
  const jobs: string[] = [];
  outcomeOf(`SELECT WHERE ${list(2_500, " OR ")}`, jobs);
  expect(jobs).toEqual([]);
});
