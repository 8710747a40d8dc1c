import { isUnderWay } from "@holo-fusion/admin-api/operation";
import { Badge } from "@holo-fusion/ui/badge";
import { Card } from "@holo-fusion/ui/card";
import { Cell, HeaderCell, Row, RowHeader, Table } from "@holo-fusion/ui/table";
import { Tile } from "@holo-fusion/ui/tile";
import type { Operation, Operations } from "../../cluster/operations.ts";
import {
  formatAmount,
  formatCount,
  formatDuration,
  formatTime,
  type TimeFormat,
} from "../../format/format.ts";
import { MissingNotice } from "../live/missing-notice.tsx";
import { AskedVerdict } from "../live/asked-verdict.tsx";
import { PlanButton } from "../plan/plan-provider.tsx";
import { OperationsTable, stacked } from "./operations-table.tsx";

export interface AppliedPlan {
  readonly id: number;
  readonly atMs: number;
  readonly actor: string;
  readonly outcome: string;
  readonly title: string;
  readonly reason: string;
  readonly result: string;
}

/** What is running, is it stuck, and who asked for what. */
export function OperationsView({
  operations,
  fault,
  applied,
  time,
}: {
  /** Undefined until the first answer. */
  operations: Operations | undefined;
  /** Why the last question was not answered. */
  fault: string | undefined;
  applied: readonly AppliedPlan[] | undefined;
  time: TimeFormat;
}) {
  const underWay = operations?.operations.filter(isUnderWay) ?? [];
  const over = operations?.operations.filter((operation) => !isUnderWay(operation)) ?? [];
  return (
    <>
      <AskedVerdict
        age={
          operations && {
            atMs: operations.source.receivedAtMs,
            label: "told",
            intervalMs: 4_000,
            held: fault !== undefined,
          }
        }
        missing={operations?.source.missingNodes ?? []}
        {...verdictOf(operations, underWay, fault)}
        meta={
          operations !== undefined && (
            <span>merges, moves, drains, decommissions, bulk inserts and jobs</span>
          )
        }
        actions={
          operations !== undefined && (
            <>
              <PlanButton action={{ kind: "freezePlacement", frozen: !operations.placementFrozen }}>
                {operations.placementFrozen ? "Plan unfreeze" : "Plan freeze"}
              </PlanButton>
              <PlanButton action={{ kind: "rebalance" }}>Plan rebalance</PlanButton>
            </>
          )
        }
      />
      {operations !== undefined && <MissingNotice source={operations.source} />}
      <div className="grid grid-cols-1 gap-3 small:gap-4">
        <Card title="Under way" subtitle="what is stuck first" flush>
          {operations === undefined ? (
            <div className="px-4 py-3.5">
              <Tile
                state={
                  fault === undefined
                    ? { kind: "loading" }
                    : { kind: "error", title: "No node tells what is under way", detail: fault }
                }
              />
            </div>
          ) : underWay.length === 0 ? (
            <div className="px-4 py-3.5">
              <Tile
                state={{
                  kind: "empty",
                  title: "Nothing is under way",
                  next: "Merges, replica moves, drains, decommissions, bulk inserts and jobs appear here, whoever starts them.",
                }}
              />
            </div>
          ) : (
            <OperationsTable operations={underWay} caption="Operations under way" time={time} />
          )}
        </Card>
        {over.length > 0 && (
          <Card title="Finished" subtitle="jobs of the last day" flush>
            <OperationsTable operations={over} caption="Finished jobs" time={time} />
          </Card>
        )}
        <Card title="Plans applied here" subtitle="who, what and why; kept by the console" flush>
          {applied === undefined || applied.length === 0 ? (
            <div className="px-4 py-3.5">
              <Tile
                state={
                  applied === undefined
                    ? { kind: "loading" }
                    : {
                        kind: "empty",
                        title: "No plan was applied yet",
                        next: "Plans that someone applies in this console stay here with their reason.",
                      }
                }
              />
            </div>
          ) : (
            <AppliedTable applied={applied} time={time} />
          )}
        </Card>
      </div>
    </>
  );
}

function verdictOf(
  operations: Operations | undefined,
  underWay: readonly Operation[],
  fault: string | undefined,
) {
  if (operations === undefined) {
    return {
      tone: "unknown" as const,
      sentence:
        fault === undefined ? "Asking what is under way." : "What is under way is not known.",
    };
  }
  const frozen = operations.placementFrozen
    ? " Placement is frozen: nothing is split, merged or moved by itself."
    : "";
  const stuck = underWay.filter((operation) => operation.state === "stuck");
  if (stuck.length > 0) {
    return {
      tone: "warn" as const,
      sentence: `${formatCount(stuck.length)} of ${formatAmount(underWay.length, "operation")} ${stuck.length === 1 ? "is" : "are"} stuck: ${stuck[0]?.title ?? ""}.${frozen}`,
    };
  }
  return underWay.length === 0
    ? {
        tone: operations.placementFrozen ? ("warn" as const) : ("ok" as const),
        sentence: `Nothing is under way.${frozen}`,
      }
    : {
        tone: operations.placementFrozen ? ("warn" as const) : ("info" as const),
        sentence: `${formatAmount(underWay.length, "operation")} ${underWay.length === 1 ? "is" : "are"} under way, none is stuck.${frozen}`,
      };
}

function AppliedTable({ applied, time }: { applied: readonly AppliedPlan[]; time: TimeFormat }) {
  return (
    <Table caption="Plans applied in this console">
      <thead className="max-small:sr-only">
        <tr>
          <HeaderCell>Plan</HeaderCell>
          <HeaderCell>Outcome</HeaderCell>
          <HeaderCell>Who</HeaderCell>
          <HeaderCell>Reason</HeaderCell>
          <HeaderCell>When</HeaderCell>
        </tr>
      </thead>
      <tbody>
        {applied.map((plan) => (
          <Row key={plan.id} className={stacked}>
            <RowHeader className="py-2 whitespace-normal max-small:col-span-2 max-small:wrap-anywhere small:min-w-52">
              {plan.title}
              {plan.result !== "" && (
                <span className="block text-small font-normal text-ink-2">{plan.result}</span>
              )}
            </RowHeader>
            <Cell>
              <Badge
                kind={
                  plan.outcome === "done"
                    ? "ok"
                    : plan.outcome === "failed" || plan.outcome === "unknown"
                      ? "crit"
                      : "warn"
                }
              >
                {plan.outcome}
              </Badge>
            </Cell>
            <Cell className="max-small:text-right max-small:wrap-anywhere">{plan.actor}</Cell>
            <Cell className="max-small:col-span-2 max-small:wrap-anywhere small:min-w-40">
              {plan.reason || "none given"}
            </Cell>
            <Cell className="whitespace-nowrap max-small:col-span-2">
              {formatDuration(time.nowMs - plan.atMs)} ago
              <span className="block text-small text-ink-2">{formatTime(plan.atMs, time)}</span>
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
