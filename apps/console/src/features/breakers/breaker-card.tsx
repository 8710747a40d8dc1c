import type { BreakerState } from "@holo-fusion/admin-api/breaker";
import { Badge } from "@holo-fusion/ui/badge";
import { Card } from "@holo-fusion/ui/card";
import { Facts } from "@holo-fusion/ui/facts";
import type { ShapeKind } from "@holo-fusion/ui/shape";
import type { ClusterAction } from "../../cluster/actions.ts";
import { isHoldingBack, type Breaker } from "../../cluster/breakers.ts";
import {
  formatAmount,
  formatCount,
  formatDuration,
  formatFigure,
  formatTime,
  type TimeFormat,
} from "../../format/format.ts";
import { PlanButton } from "../plan/plan-provider.tsx";
import { probeWords } from "./breaker-matrix.tsx";

/** Shows one breaker with all details and controls. */
export function BreakerCard({
  breaker,
  isUnasked,
  time,
}: {
  breaker: Breaker;
  /** The target does not answer, and has got no requests since. */
  isUnasked: boolean;
  time: TimeFormat;
}) {
  const { callerNode, targetNode, lastErrorAtMs } = breaker;
  const from = `n${String(callerNode)}`;
  return (
    <Card
      title={`${from} → n${String(targetNode)}`}
      subtitle={breaker.targetAddress}
      footer={<BreakerControls breaker={breaker} />}
      className="self-start"
    >
      <div className="mb-3 flex items-center justify-between gap-3">
        {isUnasked ? (
          <Badge kind="unknown" box>
            Closed, not asked
          </Badge>
        ) : (
          <BreakerBadge breaker={breaker} />
        )}
        {breaker.state === "open" && (
          <span className="text-small text-ink-2">
            {breaker.isForced ? "until it is released" : probeWords(breaker, time)}
          </span>
        )}
      </div>
      {isUnasked && (
        <p className="mb-3 text-small text-ink-2">
          n{targetNode} does not answer. {from} has not asked it for anything since, so this breaker
          had no reason to open.
        </p>
      )}
      <Facts
        items={[
          [
            "Since",
            <span key="since">
              {formatTime(breaker.sinceMs, time)}
              <span className="block text-small text-ink-2">
                {formatDuration(time.nowMs - breaker.sinceMs)} ago
              </span>
            </span>,
          ],
          [
            "Last error",
            breaker.lastError === "" ? (
              "none"
            ) : (
              <span key="error">
                <code className="font-mono text-small break-words">{breaker.lastError}</code>
                {lastErrorAtMs !== undefined && (
                  <span className="block text-small text-ink-2">
                    {formatDuration(time.nowMs - lastErrorAtMs)} ago
                  </span>
                )}
              </span>
            ),
          ],
          [
            "Failures",
            `${formatCount(breaker.failures)} in a row; ${formatCount(breaker.failuresMax)} open it`,
          ],
          ["Held back", heldBackWords(breaker)],
          [
            "Opened",
            `${formatAmount(breaker.opensLastHour, "time")} in the last hour, ${formatCount(breaker.openCount)} since ${from} started`,
          ],
        ]}
      />
    </Card>
  );
}

function heldBackWords({ rejectCount, rejectsPerSecond, callerNode }: Breaker): string {
  const total = `${formatAmount(rejectCount, "request")} since n${String(callerNode)} started`;
  return rejectsPerSecond === undefined ? total : `${formatFigure(rejectsPerSecond)} /s, ${total}`;
}

export function BreakerBadge({ breaker }: { breaker: Breaker }) {
  return (
    <Badge kind={stateShapes[breaker.state]} box>
      {breaker.isForced ? `${stateWords[breaker.state]}, held` : stateWords[breaker.state]}
    </Badge>
  );
}

const stateShapes: Readonly<Record<BreakerState, ShapeKind>> = {
  open: "crit",
  halfOpen: "clock",
  closed: "ok",
  unknown: "unknown",
};
const stateWords: Readonly<Record<BreakerState, string>> = {
  open: "Open",
  halfOpen: "Half open",
  closed: "Closed",
  unknown: "Unknown",
};

/** The commands that the breaker's state allows. Each opens a plan. */
function BreakerControls({ breaker }: { breaker: Breaker }) {
  const { callerNode, targetNode, isForced } = breaker;
  const act = (control: Extract<ClusterAction, { kind: "breakerControl" }>["control"]) => ({
    kind: "breakerControl" as const,
    callerNode,
    targetNode,
    control,
  });
  const name = (
    <span className="sr-only">
      {" "}
      of n{callerNode} → n{targetNode}
    </span>
  );
  return (
    <span className="flex flex-wrap gap-1.5">
      {isForced && (
        <PlanButton size="small" variant="primary" action={act("release")}>
          Plan release{name}
        </PlanButton>
      )}
      {/* The buttons stay where they are while the breaker probes by itself. */}
      {!isForced && isHoldingBack(breaker) && (
        <PlanButton size="small" variant="primary" action={act("probe")}>
          Plan probe now{name}
        </PlanButton>
      )}
      {!isForced && (
        <PlanButton size="small" action={act("forceHalfOpen")}>
          Plan half open{name}
        </PlanButton>
      )}
      {!isForced && (
        <PlanButton size="small" action={act("forceOpen")}>
          Plan hold open{name}
        </PlanButton>
      )}
    </span>
  );
}
