import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

/** The statements of one file of a suite: sqllogictest, JSON lines with a member `sql`, or SQL with a semicolon at the end of each. */
export function readStatements(path: string): string[] {
  const bytes = readFileSync(path);
  const text = (path.endsWith(".gz") ? gunzipSync(bytes) : bytes).toString("utf8");
  if (path.endsWith(".sql")) {
    const parts = text.split(/;[ \t]*\n/).map((part) => part.replaceAll(/^\s*--.*$/gm, "").trim());
    return parts.filter((part) => part !== "");
  }
  if (/\.jsonl(\.gz)?$/.test(path)) {
    return text
      .split("\n")
      .filter((line) => line !== "")
      .flatMap((line) => {
        const record = JSON.parse(line) as { readonly sql?: unknown };
        return typeof record.sql === "string" ? [record.sql] : [];
      });
  }
  return text.split(/\n\s*\n/).flatMap((block) => {
    const lines = block.split("\n");
    const start = lines.findIndex((line) => /^(?:statement|query)\b/.test(line));
    if (start < 0) return [];
    const end = lines.findIndex((line, at) => at > start && line.startsWith("----"));
    return [lines.slice(start + 1, end < 0 ? undefined : end).join("\n")];
  });
}

export function filesBelow(folder: string): string[] {
  return readdirSync(folder)
    .sort()
    .map((name) => join(folder, name))
    .flatMap((path) => (statSync(path).isDirectory() ? filesBelow(path) : [path]));
}
