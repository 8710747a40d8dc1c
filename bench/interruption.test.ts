import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, test } from "vitest";

/** Ends four things by itself or when it is interrupted. The second one cannot be ended, and the end of the third makes something else fail. */
const program = `
import { endAllWhenInterrupted, endedAnyway } from "./interruption.ts";
const first = endedAnyway(() => console.log("first ended"));
endedAnyway(() => { throw new Error("no such process"); });
endedAnyway(() => {
  setImmediate(() => { throw new Error("a client has lost its node"); });
  return new Promise((resolve) => setImmediate(resolve));
});
const last = endedAnyway(() => console.log("last ended"));
endAllWhenInterrupted();
if (process.argv.includes("--done")) await last();
console.log("ready");
await new Promise((resolve) => setTimeout(resolve, 60_000));
`;

test.each([
  ["SIGINT", 130, [], "ready last ended first ended"],
  ["SIGTERM", 143, ["--done"], "last ended ready first ended"],
] as const)(
  "%s ends once what has been started, the newest first",
  async (signal, exitCode, words, told) => {
    const child = spawn(
      process.execPath,
      ["--input-type=module", "--eval", program, "--", ...words],
      { cwd: import.meta.dirname, stdio: ["ignore", "pipe", "pipe"] },
    );
    let output = "";
    let errors = "";
    child.stderr.on("data", (part: Buffer) => (errors += part.toString()));
    child.stdout.on("data", (part: Buffer) => {
      output += part.toString();
      // npm and the terminal both pass it on.
      if (output.endsWith("ready\n")) for (let i = 0; i < 2; i++) child.kill(signal);
    });
    expect(await once(child, "exit")).toEqual([exitCode, null]);
    expect(output.trim().replaceAll("\n", " ")).toBe(told);
    expect(errors).toContain("bench: no such process");
  },
);
