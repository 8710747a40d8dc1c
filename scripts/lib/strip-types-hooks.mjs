// The hook that strip-types.mjs registers. It runs on a thread of its own.
import { createHash, randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { transform, version } from "esbuild";
import { withSmallThresholds } from "./small-thresholds.mjs";

const cache = join(import.meta.dirname, "../../node_modules/.cache/strip-types");
const small = process.env.HOLO_TEST_SMALL_THRESHOLDS ?? "";
const options = { loader: "ts", target: "node20", sourcemap: "inline", sourcesContent: false };

export async function load(url, context, nextLoad) {
  const file = new URL(url);
  if (file.protocol !== "file:" || !file.pathname.endsWith(".ts")) return nextLoad(url, context);
  // Vitest asks for a test file with another query each time.
  file.search = "";
  const text = withSmallThresholds(file.pathname, readFileSync(file, "utf8"), small);
  const all = { ...options, sourcefile: file.href };
  const hash = createHash("sha1")
    .update(JSON.stringify([version, all]))
    .update(text);
  const cached = join(cache, hash.digest("hex"));
  if (!existsSync(cached)) {
    const { code } = await transform(text, all);
    // Another process may be about to read it.
    const unfinished = `${cached}.${randomUUID()}`;
    mkdirSync(cache, { recursive: true });
    writeFileSync(unfinished, code);
    renameSync(unfinished, cached);
  }
  return { format: "module", source: readFileSync(cached), shortCircuit: true };
}
