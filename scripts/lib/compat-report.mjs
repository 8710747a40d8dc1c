/**
 * @typedef {{ reason?: string }} Failure
 * @typedef {{ suite: string, passed: number, failed: number, failures: readonly Failure[] }} SuiteResult
 */

/** What a run of the suites says, as Markdown: how much is as in PostgreSQL, and what is missing. */
export function compatReport(/** @type {readonly SuiteResult[]} */ results) {
  const rows = results.map(({ suite, passed, failed }) => [
    suite,
    String(passed + failed),
    String(passed),
    `${((100 * passed) / Math.max(1, passed + failed)).toFixed(1)} %`,
  ]);
  const features = [...missingFeatures(results)];
  const rare = features
    .flatMap(([name, count]) =>
      count < shownFrom && !ofOneStatement.test(name) ? `\`${name}\`` : [],
    )
    .sort((a, b) => a.localeCompare(b));
  const missing = features
    .filter(([, count]) => count >= shownFrom)
    .sort(([a, countOfA], [b, countOfB]) => countOfB - countOfA || a.localeCompare(b))
    .map(([name, count]) => [name, String(count)]);
  return {
    suites: table(["Suite", "Statements", "As in PostgreSQL", "Share"], rows),
    missing:
      table(["Missing", "Statements that ask for it"], missing) +
      (rare.length === 0 ? "" : `\n\nFewer ask for these: ${rare.join(", ")}.`),
  };
}

/** A feature that fewer statements ask for is only named. */
const shownFrom = 5;

/** Refusals that mean nothing without their statement. */
const ofOneStatement = /^(this|changing) /;

/** Statements by what they were refused for (0A000). */
function missingFeatures(results) {
  const counts = new Map();
  for (const { reason = "" } of results.flatMap(({ failures }) => failures)) {
    const name = /0A000: (.+?) (?:is|are) not supported/.exec(reason.split("\n")[0])?.[1];
    if (name !== undefined) counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  return counts;
}

function table(header, rows) {
  const all = [header, ...rows];
  const widths = header.map((_, at) => Math.max(...all.map((row) => row[at].length)));
  const line = (row) => `| ${row.map((cell, at) => cell.padEnd(widths[at])).join(" | ")} |`;
  return [
    line(header),
    `| ${widths.map((width) => "-".repeat(width)).join(" | ")} |`,
    ...rows.map(line),
  ].join("\n");
}

/** Replaces what stands between the page's markers of this name. */
export function withSection(page, name, content) {
  const [start, end] = [`<!-- ${name} -->`, `<!-- /${name} -->`];
  const from = page.indexOf(start);
  const to = page.indexOf(end);
  if (from < 0 || to < from) throw new Error(`the page has no section "${name}"`);
  return `${page.slice(0, from + start.length)}\n\n${content}\n\n${page.slice(to)}`;
}
