"use client";

import type { OperationState } from "@holo-fusion/admin-api/operation";
import { Progress } from "@holo-fusion/ui/progress";
import type { Tone } from "@holo-fusion/ui/shape";
import type { Operation } from "../../cluster/operations.ts";
import {
  capitalise,
  formatAmount,
  formatCount,
  formatDuration,
  formatPercent,
} from "../../format/format.ts";
import { useLive } from "../live/live.tsx";

/** How far an operation has come, when it last moved, and what holds it. */
export function OperationProgress({ operation }: { operation: Operation }) {
  const { progress, totalUnits, doneUnits, unit } = operation;
  const parts = [
    capitalise(operation.phase.replace(/\d+(?= rows\/s)/, (rate) => formatCount(Number(rate)))),
    totalUnits > 0
      ? `${formatCount(doneUnits)} of ${formatCount(totalUnits)} ${unit}`.trim()
      : doneUnits > 0 && `${formatCount(doneUnits)} ${unit}`,
    operation.state === "running" &&
      operation.etaMs !== undefined &&
      `≈ ${formatDuration(operation.etaMs)} to go`,
    operation.retries > 0 && `${formatAmount(operation.retries, "retry", "retries")}`,
  ].filter((part) => part !== false && part !== "");
  return (
    <div className="grid min-w-44 gap-1 py-1">
      {progress !== undefined && (
        <span className="flex items-center gap-2">
          <Progress
            label={`Progress of ${operation.title}`}
            fraction={progress}
            tone={operationTones[operation.state]}
          />
          <b className="w-11 flex-none text-right text-small font-medium">
            {formatPercent(progress)}
          </b>
        </span>
      )}
      <span className="text-small text-ink-2">{parts.join(" · ")}</span>
      <OperationProblem operation={operation} />
    </div>
  );
}

/** What holds an operation or has ended it, and what helps; nothing while all is well. */
function OperationProblem({ operation }: { operation: Operation }) {
  const { nowMs } = useLive();
  if (operation.state !== "stuck" && operation.problem === "") return null;
  return (
    <span className="block text-small font-normal">
      <b className="font-semibold text-warn-fg">
        {operation.state === "stuck" &&
          `No progress for ${formatDuration(nowMs - operation.lastProgressAtMs)}. `}
      </b>
      {operation.problem} <span className="text-ink-2">{operation.remedy}</span>
    </span>
  );
}

export const operationTones: Readonly<Record<OperationState, Tone>> = {
  running: "info",
  stuck: "warn",
  paused: "unknown",
  done: "ok",
  failed: "crit",
  cancelled: "unknown",
  unknown: "unknown",
};
