// Format, lint, types, dead code, generated code: everything that can be said without running it.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkDocs } from "../tools/lint/doc-paths.mjs";
import { bold, green, installPackages, red, root, run, seconds, tool } from "./lib/run.mjs";

/** Generates into a scratch folder and compares, so that a check never changes the tree. */
async function generatedCodeIsCurrent(workspace) {
  const scratch = mkdtempSync(join(tmpdir(), "holo-gen-"));
  try {
    const proto = join(root, workspace);
    const generated = await run(
      "sh",
      [
        "-c",
        `cd '${proto}' && '${tool("buf")}' lint && '${tool("buf")}' generate -o '${scratch}' && diff -r '${scratch}/src/gen' src/gen`,
      ],
      { quiet: true },
    );
    if (generated !== 0) console.log("Generated code is out of date: npm run gen");
    return generated;
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** The linter builds each folder's program anyway, so it reports the compiler's errors too. */
async function lintAndTypesFit() {
  // Next writes the types of the routes, into a folder that is not committed.
  const written = await run(tool("next"), ["typegen", "apps/console"], { quiet: true });
  if (written !== 0) return written;
  const lint = (...words) =>
    run(tool("oxlint"), ["--type-aware", "--type-check", "--quiet", ...words], { quiet: true });
  const ofSource = await lint("--max-warnings", "0", ".");
  // This file compiles only if each page exports what Next expects of it.
  const validator = "apps/console/.next/types/validator.ts";
  return ofSource || lint("--config", "tools/lint/no-rules.json", "--no-ignore", validator);
}

/** The linter leaves out the generated code of this folder. */
const typesFit = (workspace) => run(tool("tsc"), ["--noEmit", "-p", workspace], { quiet: true });

function docsNameWhatExists() {
  const problems = checkDocs(root);
  for (const problem of problems) console.log(problem);
  return problems.length;
}

const steps = [
  ["format", () => run(tool("oxfmt"), ["--check"], { quiet: true })],
  ["lint and types", lintAndTypesFit],
  ["dead code", () => run(tool("knip"), ["--no-progress"], { quiet: true })],
  ["types of the nodes' messages", () => typesFit("packages/proto")],
  ["types of the admin API", () => typesFit("packages/admin-api")],
  ["generated code of nodes", () => generatedCodeIsCurrent("packages/proto")],
  ["generated code for operators", () => generatedCodeIsCurrent("packages/admin-api")],
  ["paths in docs", docsNameWhatExists],
];

let failed = 0;
async function take([name, step]) {
  const startedAtMs = Date.now();
  const code = await step();
  if (code !== 0) failed++;
  console.log(`${code === 0 ? green("ok    ") : red("FAILED")} ${name} ${seconds(startedAtMs)}`);
}

await installPackages();
// Two at a time: most of them use one core.
const waiting = steps.values();
await Promise.all(
  [1, 2].map(async () => {
    for (const step of waiting) await take(step);
  }),
);
if (failed > 0) console.log(bold(red(`${failed} of ${steps.length} checks failed`)));
process.exitCode = failed === 0 ? 0 : 1;
