import { expect, test } from "vitest";
import type { Knob } from "#base/knob.ts";
import { knobs, laterVariables } from "#base/knobs.ts";
import { admissionKnobs } from "#base/knobs/admission-knobs.ts";
import { ingestKnobs } from "#base/knobs/ingest-knobs.ts";
import { nodeKnobs } from "#base/knobs/node-knobs.ts";
import { rangeKnobs } from "#base/knobs/range-knobs.ts";
import { statementKnobs } from "#base/knobs/statement-knobs.ts";
import { writeKnobs } from "#base/knobs/write-knobs.ts";

/**
 * docs/operations/knobs.md is written by this test, so that it cannot fall behind the registry:
 *
 *   npx vitest run packages/engine/src/node/knob-page.test.ts -u
 */
test("docs/operations/knobs.md says what the registry does", async () => {
  const shown = groups.flatMap(([, group]) => Object.keys(group));
  expect(shown.sort(), "a group of knobs is missing from the page").toEqual(
    Object.keys(knobs).sort(),
  );
  await expect(page()).toMatchFileSnapshot("../../../../docs/operations/knobs.md");
});

const groups: readonly (readonly [string, Readonly<Record<string, Knob<unknown>>>])[] = [
  ["Statements and sessions", statementKnobs],
  ["Admission", admissionKnobs],
  ["Writes, retries and circuit breakers", writeKnobs],
  ["Bulk inserts", ingestKnobs],
  ["Ranges and placement", rangeKnobs],
  ["The node itself", nodeKnobs],
];

const introduction = `# Knobs

Every setting of a node. This page is written from the registry (\`packages/engine/src/base/knobs/\`); a test keeps it
true.

A node reads its settings when it starts: a flag (\`--dml-max-inflight-reads 64\`) wins over its variable
(\`HOLO_FUSION_DML_MAX_INFLIGHT_READS=64\`), the variable over the default. A wrong value stops the start with one line
that names it.

Those marked **at once** also change while the nodes run, for the whole cluster or for one node, in SQL, with \`holoctl\` and in
the console. Names are the variables without their prefix, in lower case.

\`\`\`
SET CLUSTER SETTING dml_max_inflight_reads = 64;
SET CLUSTER SETTING dml_max_inflight_reads = 16 FOR NODE 2
  WITH (ttl = '30min', guard = 'rate(tx_conflict_count) > 100', reason = 'node 2 is short of memory');
RESET CLUSTER SETTING dml_max_inflight_reads;
SHOW CLUSTER SETTING dml_max_inflight_reads;
SHOW CLUSTER SETTINGS;

holoctl set dml_max_inflight_reads 64 --ttl 30min --yes
holoctl reset dml_max_inflight_reads --yes
holoctl knobs --changed
holoctl knob-history
\`\`\`

- A value set for a node goes before one set for the cluster, and that before what the node was started with.
- A change holds on every node within two seconds, and from the first moment on in nodes that start later.
- With a \`ttl\` it ends by itself: each node goes back by its own clock, whether or not anybody or any other node is there.
- With a \`guard\` it ends earlier, on all nodes, when a metric of any node it concerns passes the bound. \`rate(…)\` is what
  the metric gains in a second. The names are those of \`/metrics\`.
- What ends by itself gives way to the last change that was to stay.

A name that does not exist gets 42704 with those that come near, a bad value 22023 with what was expected, a setting that only a
restart changes 0A000 with its flag, and a change in a transaction block 25001.
`;

function page(): string {
  const sections = groups.map(
    ([title, group]) => `## ${title}\n\n${table(Object.values(group).map(row))}\n`,
  );
  const later = [...laterVariables].map((name) => `- \`${name}\``);
  const rest =
    later.length === 0
      ? []
      : [
          `## Accepted and without effect\n\nVariables of the original system that a node takes with a warning.\n\n${later.join("\n")}\n`,
        ];
  return [introduction, ...sections, ...rest].join("\n");
}

function row(knob: Knob<unknown>): readonly string[] {
  const unit = knob.unit === "" ? "" : ` ${knob.unit}`;
  return [
    `\`${knob.variable}\``,
    knob.defaultText === "" ? "not set" : `${knob.defaultText}${unit}`,
    knob.minimum === "" ? knob.type : `${knob.minimum} to ${knob.maximum}`,
    knob.isLive ? "at once" : "at restart",
    knob.help.replaceAll("|", "\\|").replaceAll("<", "\\<"),
  ];
}

/** As the formatter lays tables out. */
function table(rows: readonly (readonly string[])[]): string {
  const all = [["Variable", "Default", "Values", "Changes", "Meaning"], ...rows];
  const widths = (all[0] ?? []).map((_, column) =>
    Math.max(...all.map((cells) => cells[column]?.length ?? 0)),
  );
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(" | ")} |`;
  const [head = [], ...body] = all;
  return [line(head), line(widths.map((width) => "-".repeat(width))), ...body.map(line)].join("\n");
}
