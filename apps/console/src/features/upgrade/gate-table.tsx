"use client";

import dynamic from "next/dynamic";
import { useState } from "react";
import type { GateResult, Limit } from "@holo-fusion/rollout/gate";
import { figure, gateNames, wordsOfVerdict } from "@holo-fusion/rollout/gate-words";
import type { MeasureName } from "@holo-fusion/rollout/measures";
import type { Run } from "@holo-fusion/rollout/run";
import { Badge } from "@holo-fusion/ui/badge";
import { Button } from "@holo-fusion/ui/button";
import type { ShapeKind } from "@holo-fusion/ui/shape";
import { Cell, HeaderCell, Row, RowHeader, Table } from "@holo-fusion/ui/table";
import { formatCount, formatDuration } from "../../format/format.ts";
import { DataAge } from "../live/data-age.tsx";
import { GateRemedy } from "./gate-remedy.tsx";
import type { GateRow } from "./gate-rows.ts";
import { OrderButton } from "./orders.tsx";

const GateEvidenceDialog = dynamic(
  () => import("./gate-evidence.tsx").then((module) => module.GateEvidenceDialog),
  { ssr: false },
);

const overrideTtlMs = 30 * 60_000;

/** Gates with the figure, its limit, how much it rests on, where it comes from, and how old it is. */
export function GateTable({
  run,
  rows,
  caption,
  isLive = true,
}: {
  run: Run;
  rows: readonly GateRow[];
  caption: string;
  /** False for verdicts that are no longer renewed. */
  isLive?: boolean;
}) {
  const [shown, setShown] = useState<GateRow>();
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <Table caption={caption}>
        <thead>
          <tr>
            <HeaderCell>Gate</HeaderCell>
            <HeaderCell>Verdict</HeaderCell>
            <HeaderCell numeric>Value</HeaderCell>
            <HeaderCell numeric>Limit</HeaderCell>
            <HeaderCell numeric>Samples</HeaderCell>
            <HeaderCell numeric>Over</HeaderCell>
            <HeaderCell>Source and age</HeaderCell>
            <HeaderCell>
              <span className="sr-only">Actions</span>
            </HeaderCell>
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => {
            const { gate, node, verdict } = row;
            return (
              <Row key={`${gate.id} ${node ?? ""}`} className="[&>*]:align-top">
                <RowHeader className="min-w-56 whitespace-normal">
                  <span className="mr-2 font-mono text-small font-normal text-ink-2">
                    {gate.id}
                  </span>
                  {node !== undefined && `n${node}: `}
                  {gateNames[gate.id]}
                  <span className="block text-small font-normal text-ink-2">
                    {wordsOfRow(row)}
                    {isLive && <GateRemedy row={row} />}
                  </span>
                </RowHeader>
                <Cell>
                  <VerdictBadge row={row} />
                </Cell>
                <Cell numeric className="font-medium">
                  {verdict?.value === undefined ? (
                    <span className="font-normal text-ink-2">none yet</span>
                  ) : (
                    figure(verdict.value, verdict.measure)
                  )}
                  {verdict?.interval !== undefined && (
                    <span className="block text-small font-normal text-ink-2">
                      {verdict.interval.map((bound) => bound.toFixed(2)).join(" – ")}
                    </span>
                  )}
                </Cell>
                <Cell numeric className="text-ink-2">
                  {limitWords(row)}
                </Cell>
                <Cell numeric className="text-ink-2">
                  {verdict === undefined ? "0" : formatCount(verdict.samples)}
                </Cell>
                <Cell numeric className="text-ink-2">
                  {formatDuration(
                    // Samples may count only from a time that is still to come.
                    verdict === undefined
                      ? gate.windowMs
                      : Math.max(0, verdict.toMs - verdict.fromMs),
                  )}
                </Cell>
                <Cell className="min-w-32 text-small text-ink-2">
                  {verdict === undefined ? (
                    "not measured yet"
                  ) : (
                    <>
                      {verdict.source}{" "}
                      {isLive ? <DataAge atMs={verdict.toMs} intervalMs={2_000} /> : null}
                    </>
                  )}
                </Cell>
                <Cell className="py-1">
                  <span className="grid justify-items-end gap-1">
                    <Button
                      size="small"
                      variant="ghost"
                      onClick={() => {
                        setShown(row);
                        setOpen(true);
                      }}
                    >
                      Evidence<span className="sr-only"> of {gate.id}</span>
                    </Button>
                    {isLive && <OverrideOrder row={row} />}
                  </span>
                </Cell>
              </Row>
            );
          })}
        </tbody>
      </Table>
      {shown !== undefined && (
        <GateEvidenceDialog run={run} row={shown} open={isOpen} onClose={() => setOpen(false)} />
      )}
    </>
  );
}

function VerdictBadge({ row: { gate, verdict, override } }: { row: GateRow }) {
  const result = verdict?.result ?? "waiting";
  if (override !== undefined) return <Badge kind="clock">Overridden</Badge>;
  return gate.isTrial === true && result === "fail" ? (
    <Badge kind="unknown">Would fail</Badge>
  ) : (
    <Badge kind={shapes[result]}>{resultWords[result]}</Badge>
  );
}

function OverrideOrder({ row: { gate, node, verdict, override } }: { row: GateRow }) {
  const where = node === undefined ? {} : { node };
  if (override !== undefined) {
    return (
      <OrderButton
        size="small"
        order={{
          kind: "endOverride",
          gate: gate.id,
          ...(override.node === undefined ? {} : { node: override.node }),
        }}
      >
        End it<span className="sr-only">: the override of {gate.id}</span>
      </OrderButton>
    );
  }
  const isStuck = verdict?.result === "fail" || verdict?.result === "inconclusive";
  if (gate.overridable === "no" || gate.isTrial === true || !isStuck) return null;
  return (
    <OrderButton
      size="small"
      order={{ kind: "override", gate: gate.id, ttlMs: overrideTtlMs, ...where }}
    >
      Override<span className="sr-only"> {gate.id}</span>
    </OrderButton>
  );
}

/** The figure in words, and why a gate that is not green holds nothing. */
function wordsOfRow({ gate, verdict, override }: GateRow): string {
  const words =
    verdict === undefined || verdict.result === "pass" ? "" : `${wordsOfVerdict(verdict)} `;
  if (override !== undefined) return `${words}Overridden by ${override.by}: ${override.reason}. `;
  if (gate.isTrial === true) return `${words}On trial: shown, not acted on. `;
  return verdict?.result === "inconclusive"
    ? `${words}Too little to tell, so the run waits for you. `
    : words;
}

function limitWords({ gate, verdict }: GateRow): string {
  if (verdict?.threshold !== undefined) {
    const isLowest =
      gate.conditions.find(({ measure }) => measure === verdict.measure)?.limit.kind === "atLeast";
    return `${isLowest ? "≥" : "≤"} ${figure(verdict.threshold, verdict.measure)}`;
  }
  const [first] = gate.conditions;
  if (gate.cohorts !== undefined) return `≤ ${gate.cohorts.ratioMax.toFixed(2)}×`;
  return first === undefined ? "" : wordsOfLimit(first.limit, first.measure);
}

function wordsOfLimit(limit: Limit, measure: MeasureName): string {
  switch (limit.kind) {
    case "atMost":
      return `≤ ${figure(limit.value, measure)}`;
    case "atLeast":
      return `≥ ${figure(limit.value, measure)}`;
    case "baseline":
      return `≤ ${limit.factor}× usual`;
    case "peers":
      return `≤ ${limit.factor}× the others`;
    case "usualOrPeers":
      return `≤ ${limit.factor}× usual, or the others`;
  }
}

const resultWords: Readonly<Record<GateResult, string>> = {
  pass: "Pass",
  fail: "Fail",
  waiting: "Waiting",
  inconclusive: "Cannot tell",
};

const shapes: Readonly<Record<GateResult, ShapeKind>> = {
  pass: "ok",
  fail: "crit",
  waiting: "running",
  inconclusive: "warn",
};
