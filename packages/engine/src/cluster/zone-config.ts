import { compareBytes } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { tableSpan } from "#base/keys.ts";
import { spansOverlap } from "#base/spans.ts";
import type { ClusterSetting, ClusterSettings } from "./settings.ts";

/** Allows replicas only on nodes whose locality has this tier (`required`), or only on nodes without it. */
export interface LocalityConstraint {
  readonly kind: "required" | "prohibited";
  readonly tier: string;
  readonly value: string;
}

/** How a table's ranges are to be kept, where that differs from the rest of the cluster. */
export interface ZoneConfig {
  /** Odd; undefined: as the cluster's. */
  readonly replicationFactor: number | undefined;
  readonly constraints: readonly LocalityConstraint[];
}

/** The rules for one range. */
export interface PlacementRules {
  readonly replicationFactor: number;
  readonly constraints: readonly LocalityConstraint[];
}

const zonePrefix = "zone/";

/** The record of a table's zone, for example `replication_factor=5,+region=eu,-host=h3`. */
export function zoneSetting(tableId: number): ClusterSetting<ZoneConfig> {
  return {
    name: `${zonePrefix}${tableId}`,
    help: "How the table's ranges are kept: replication_factor=<odd>, +tier=value, -tier=value.",
    parse: parseZone,
    show: showZone,
  };
}

const zoneForm =
  "replication_factor=<odd number from 1 to 9>, +tier=value or -tier=value, with commas between";

function parseZone(text: string): { readonly value: ZoneConfig } | { readonly expected: string } {
  let replicationFactor: number | undefined;
  const constraints: LocalityConstraint[] = [];
  for (const part of text.split(",")) {
    const match = /^([+-]?)([A-Za-z][\w-]*)=([\w.-]+)$/.exec(part.trim());
    const [, sign, tier, value] = match ?? [];
    if (tier === undefined || value === undefined) return { expected: zoneForm };
    if (sign === "") {
      const factor = /^[13579]$/.test(value) ? Number(value) : undefined;
      if (tier !== "replication_factor" || factor === undefined) return { expected: zoneForm };
      replicationFactor = factor;
    } else {
      constraints.push({ kind: sign === "+" ? "required" : "prohibited", tier, value });
    }
  }
  return { value: { replicationFactor, constraints } };
}

function showZone({ replicationFactor, constraints }: ZoneConfig): string {
  return [
    ...(replicationFactor === undefined ? [] : [`replication_factor=${replicationFactor}`]),
    ...constraints.map(
      ({ kind, tier, value }) => `${kind === "required" ? "+" : "-"}${tier}=${value}`,
    ),
  ].join(",");
}

/**
 * The rules for a span: the cluster's, and those of every table that reaches into it. Of several
 * replication factors the highest counts, of constraints all.
 */
export function rulesFor(
  settings: Pick<ClusterSettings, "withPrefix" | "knobs">,
  span: Span,
): PlacementRules {
  let { replicationFactor } = settings.knobs;
  const constraints: LocalityConstraint[] = [];
  for (const { name, text } of settings.withPrefix(zonePrefix)) {
    const zoned = tableSpan(Number(name.slice(zonePrefix.length)));
    const parsed = parseZone(text);
    if (!("value" in parsed) || !spansOverlap(zoned, span)) continue;
    const { value } = parsed;
    // A table that has all of the range may also have fewer replicas than the rest of the cluster.
    const isAll =
      compareBytes(zoned.start, span.start) <= 0 &&
      span.end !== undefined &&
      zoned.end !== undefined &&
      compareBytes(span.end, zoned.end) <= 0;
    const factor = value.replicationFactor ?? replicationFactor;
    replicationFactor = isAll ? factor : Math.max(replicationFactor, factor);
    constraints.push(...value.constraints);
  }
  return { replicationFactor, constraints };
}

/** Whether they were written alike; the same constraints in another order are others. */
export function areSameRules(a: PlacementRules, b: PlacementRules): boolean {
  return showZone(a) === showZone(b);
}

export function meetsConstraints(
  locality: ReadonlyMap<string, string>,
  constraints: readonly LocalityConstraint[],
): boolean {
  return constraints.every(({ kind, tier, value }) =>
    kind === "required" ? locality.get(tier) === value : locality.get(tier) !== value,
  );
}
