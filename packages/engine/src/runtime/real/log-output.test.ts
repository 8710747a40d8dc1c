import { PassThrough } from "node:stream";
import { expect, test } from "vitest";
import { LogOutput } from "./log-output.ts";

test("a reader that falls behind loses whole lines, and is told how many", async () => {
  const stream = new PassThrough({ encoding: "utf8" });
  let lostCount = 0;
  const output = new LogOutput(stream, (count) => {
    lostCount = count;
    stream.end();
  });
  const line = `${"x".repeat(999)}\n`;
  for (let count = 0; count < 5_000; count++) output.write(line);
  const read = (await stream.toArray()).join("");
  expect(lostCount).toBeGreaterThan(3_000);
  expect(read).toBe(line.repeat(5_000 - lostCount));
});
