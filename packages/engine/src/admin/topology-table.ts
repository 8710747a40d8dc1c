import { membershipName } from "./state-document.ts";
import type {
  NodeSummary,
  RangeSummary,
  ReplicaSummary,
  Topology,
} from "@holo-fusion/admin-api/topology";

const header = ["NODE", "NODE_STATE", "ROLE", "SHARD", "RANGE", "RECORDS", "STATE", "LIVENESS"];
const boundCharactersMax = 24;

/**
 * The topology as `holoctl topology` prints it: one row per node and range, then totals.
 *
 *   | 1 | Active | leaseholder | 1 | all_keys | 1,204 | | live |
 */
export function renderTopologyTable(topology: Topology): string {
  const rows: (readonly string[])[] = [];
  for (const node of [...topology.nodes].sort((a, b) => a.nodeId - b.nodeId)) {
    const state = membershipName(node.membership);
    const liveness = showLiveness(node, topology);
    const served = topology.ranges
      .flatMap((range) =>
        range.replicas
          .filter((replica) => replica.nodeId === node.nodeId)
          .map((replica) => ({ range, replica })),
      )
      .sort((a, b) => a.range.rangeId - b.range.rangeId);
    if (served.length === 0) rows.push([`${node.nodeId}`, state, "-", "-", "-", "-", "", liveness]);
    for (const { range, replica } of served) {
      rows.push([
        `${node.nodeId}`,
        state,
        replica.leaseholder ? "leaseholder" : "replica",
        `${range.rangeId}`,
        showRange(range),
        showRecords(replica),
        showState(range, replica),
        liveness,
      ]);
    }
  }
  return `${renderTable(header, rows)}\n${totals(topology)}\n${splits(topology)}\n`;
}

/** `+---+` rules and `| cell |` rows, left aligned, each column as wide as its longest cell. */
export function renderTable(
  columns: readonly string[],
  rows: readonly (readonly string[])[],
): string {
  const widths = columns.map((column, index) =>
    Math.max(...[column, ...rows.map((row) => row[index] ?? "")].map((cell) => cell.length)),
  );
  const rule = `+${widths.map((width) => "-".repeat(width + 2)).join("+")}+`;
  const line = (cells: readonly string[]): string =>
    `|${widths.map((width, index) => ` ${(cells[index] ?? "").padEnd(width)} `).join("|")}|`;
  return [rule, line(columns), rule, ...rows.map(line), rule].join("\n");
}

/**
 * NODE_STATE is membership, which a node keeps when it dies. Trouble is in capitals, to stand out. A node that was killed a
 * moment ago still counts as live, but has not answered.
 */
function showLiveness({ nodeId, membership, liveness }: NodeSummary, topology: Topology): string {
  if (membership === "removed") return "-";
  if (liveness === "dead") return "DOWN";
  if (topology.missingNodes.includes(nodeId)) return "NO_ANSWER";
  return liveness === "live" ? liveness : liveness.toUpperCase();
}

function showRange(range: RangeSummary): string {
  if (range.startKey.length === 0 && range.endKey.length === 0) return "all_keys";
  return `[${showBound(range.startKey, "start")}, ${showBound(range.endKey, "end")})`;
}

function showBound(key: Uint8Array, whenEmpty: string): string {
  if (key.length === 0) return whenEmpty;
  const text = Buffer.from(key).toString("utf8");
  const isPrintable = /^[\p{L}\p{N}\p{P}\p{S} ]+$/u.test(text) && !text.includes("\uFFFD");
  return cutMiddle(isPrintable ? text : `0x${Buffer.from(key).toString("hex")}`);
}

function cutMiddle(text: string): string {
  if (text.length <= boundCharactersMax) return text;
  const kept = boundCharactersMax - 3;
  const head = Math.ceil(kept / 2);
  return `${text.slice(0, head)}...${text.slice(text.length - (kept - head))}`;
}

function showRecords(replica: ReplicaSummary): string {
  if (replica.reported) return thousands(replica.recordCount);
  return replica.error === "" ? "n/a" : `ERR(${replica.error})`;
}

/** What is under way: `in:` and `out:` for a move, `left:` and `right:` for a merge, with its step. */
function showState({ operation }: RangeSummary, replica: ReplicaSummary): string {
  const merge = /^merging (with|into) \d+: (\w+)(, paused)?$/.exec(operation);
  const [, side, phase = "", paused = ""] = merge ?? [];
  const merging =
    side === undefined
      ? ""
      : `${side === "with" ? "left" : "right"}:${pascal(phase)}${paused === "" ? "" : " paused"}`;
  const step = /^moving: (\w+)$/.exec(operation)?.[1];
  const moving =
    replica.role === "learner"
      ? `in:${pascal(step ?? "learner")}`
      : replica.role === "outgoing"
        ? `out:${pascal(step ?? "outgoing")}`
        : "";
  return [merging, moving].filter((word) => word !== "").join(" ");
}

function pascal(word: string): string {
  return `${word.charAt(0).toUpperCase()}${word.slice(1)}`;
}

/** What the automatic and the asked-for splits came to, with the two most frequent reasons. */
function splits({ splits: figures }: Topology): string {
  const reasons = Object.entries(figures.attemptsByReason)
    .filter(([, count]) => count > 0)
    .sort((a, b) => b[1] - a[1] || (a[0] < b[0] ? -1 : 1))
    .slice(0, 2)
    .map(([reason, count]) => `${reason}=${count}`);
  return [
    "SPLIT",
    `attempts: ${figures.attempts}`,
    `success: ${figures.successes}`,
    `failures: ${figures.failures} (transient: ${figures.transientFailures})`,
    `backoff: ${figures.backoff}`,
    `attempts_by: ${reasons.join(", ") || "-"}`,
  ].join(" | ");
}

function totals(topology: Topology): string {
  const states = new Map<string, number>();
  for (const node of topology.nodes) {
    const name = membershipName(node.membership);
    states.set(name, (states.get(name) ?? 0) + 1);
  }
  let unique = 0;
  let replicated = 0;
  let isPartial = false;
  for (const range of topology.ranges) {
    const holder = range.replicas.find((replica) => replica.leaseholder);
    if (holder?.reported === true) unique += holder.recordCount;
    else isPartial = true;
    for (const replica of range.replicas) {
      if (replica.reported) replicated += replica.recordCount;
      else isPartial = true;
    }
  }
  const shown = [...states].map(([name, count]) => `${name}: ${count}`).join(", ");
  return [
    "TOTALS",
    `nodes: ${topology.nodes.length}`,
    `states: ${shown}`,
    `shards: ${topology.ranges.length}`,
    `unique: ${thousands(unique)}`,
    `replicated: ${thousands(replicated)}${isPartial ? " (partial)" : ""}`,
  ].join(" | ");
}

function thousands(value: number): string {
  return String(value).replaceAll(/\B(?=(\d{3})+$)/g, ",");
}
