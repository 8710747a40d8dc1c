import type { ReactNode } from "react";
import { Button } from "@holo-fusion/ui/button";
import { Shape, type ShapeKind } from "@holo-fusion/ui/shape";
import type { ActionPlan, ApplyResult, ClusterAction } from "../../cluster/actions.ts";
import type { Operation } from "../../cluster/operations.ts";
import { formatList } from "../../format/format.ts";
import { SessionsAfter } from "../sessions/sessions-after.tsx";
import { OperationProgress } from "../operations/operation-progress.tsx";
import { Link } from "../shell/link.tsx";

/** Shows the outcome of a plan: done, running with its progress, refused, or unknown. */
export function PlanResult({
  plan,
  outcome,
  operation,
  onPlan,
  onClose,
}: {
  plan: ActionPlan;
  outcome: Exclude<ApplyResult, { kind: "stale" }>;
  /** The started operation according to the nodes; `ended` when they no longer list it. */
  operation: Operation | "ended" | undefined;
  onPlan: (action: ClusterAction) => void;
  onClose: () => void;
}) {
  switch (outcome.kind) {
    case "done":
    case "started": {
      const isOver = outcome.kind === "done";
      const hasEnded = operation === "ended";
      const state = operation === "ended" ? undefined : operation?.state;
      return (
        <Result
          kind={
            isOver
              ? "ok"
              : state === "failed" || state === "stuck"
                ? "warn"
                : hasEnded
                  ? "info"
                  : "running"
          }
          title={`${isOver ? "Done" : hasEnded ? "Ended" : "Under way"}: ${plan.title}`}
          detail={outcome.detail}
        >
          {operation !== undefined && operation !== "ended" && (
            <OperationProgress operation={operation} />
          )}
          {hasEnded && <p>It is no longer under way; the shard shows what came of it.</p>}
          {(plan.action.kind === "cancelStatements" || plan.action.kind === "endSessions") && (
            <SessionsAfter sessions={plan.action.sessions} />
          )}
          {outcome.rangeIds.length > 0 && (
            <p className="mt-2">
              See{" "}
              {outcome.rangeIds.map((rangeId, index) => (
                <span key={rangeId}>
                  {index > 0 && (index + 1 === outcome.rangeIds.length ? " and " : ", ")}
                  <Link
                    href={`/shards/${rangeId}`}
                    className="underline underline-offset-2"
                    onClick={onClose}
                  >
                    shard {rangeId}
                  </Link>
                </span>
              ))}
              .
            </p>
          )}
          {outcome.inverse !== undefined && (
            <p className="mt-3">
              <Button
                size="small"
                onClick={() => {
                  if (outcome.inverse !== undefined) onPlan(outcome.inverse);
                }}
              >
                Plan the inverse
              </Button>{" "}
              <span className="text-small text-ink-2">{plan.inverseSentence}</span>
            </p>
          )}
        </Result>
      );
    }
    case "refused":
      return (
        <Result
          kind="warn"
          title={`Refused: ${plan.title}. Nothing was done.`}
          detail={outcome.refusal.reason}
        >
          {outcome.refusal.remedy !== "" && <p className="mt-1">{outcome.refusal.remedy}</p>}
        </Result>
      );
    case "failed":
      return (
        <Result
          kind="crit"
          title={
            outcome.isUnknown
              ? "It is not known whether this was done"
              : `Not done: ${formatList([plan.title])}`
          }
          detail={outcome.detail}
        >
          {outcome.isUnknown && (
            <p className="mt-1">
              The node was asked and its answer is missing. Look at the cluster before trying again;
              a new plan is made for what is so then.
            </p>
          )}
        </Result>
      );
  }
}

function Result({
  kind,
  title,
  detail,
  children,
}: {
  kind: ShapeKind;
  title: string;
  detail: string;
  children: ReactNode;
}) {
  return (
    <div role="status" className="flex items-start gap-3 py-2">
      <Shape kind={kind} className="mt-[3px] size-4" />
      <div className="min-w-0 flex-1">
        <p className="text-lead font-semibold">{title}</p>
        {detail !== "" && <p className="text-ink-2">{detail}</p>}
        {children}
      </div>
    </div>
  );
}
