import type { KnobView } from "@holo-fusion/admin-api/knob";
import { buttonStyle } from "@holo-fusion/ui/button";
import {
  budgetVariables,
  refusalsOf,
  waitingQueues,
  type AdmissionReport,
  type Queue,
  type Refusals,
  type Resource,
} from "../../cluster/admission.ts";
import {
  capitalise,
  formatAmount,
  formatCount,
  formatFigure,
  formatList,
  formatMillis,
} from "../../format/format.ts";
import { ChangeKnobButton } from "../knobs/change-knob.tsx";
import { AskedVerdict } from "../live/asked-verdict.tsx";
import { MissingNotice } from "../live/missing-notice.tsx";
import { NoAnswerYet } from "../live/no-answer-yet.tsx";
import { Link } from "../shell/link.tsx";
import { NodeMatrix } from "./node-matrix.tsx";
import { RefusalsCard } from "./refusals-card.tsx";
import { classWords } from "./class-words.ts";

export interface AdmissionViewProps {
  /** Undefined until the first answer. */
  readonly report: AdmissionReport | undefined;
  readonly fault: string | undefined;
  readonly knobs: readonly KnobView[];
  /** Every node that is known, whether it answers or not. */
  readonly nodeIds: readonly number[];
}

/** Shows which resource is short, which statements wait for it, and which are refused. */
export function AdmissionView({ report, fault, knobs, nodeIds }: AdmissionViewProps) {
  if (report === undefined) {
    return (
      <NoAnswerYet
        asking="Asking who waits."
        unknown="Who waits is not known."
        silence="No node tells its queues"
        fault={fault}
      />
    );
  }
  const queues = waitingQueues(report);
  const refusals = refusalsOf(report);
  const [longest] = queues;
  // Queues come and go between two readings, so refusals are counted over a minute.
  const refusedNow = refusals.find(({ perSecond = 0 }) => perSecond > 0);
  const crowded = longest === undefined ? refusedNow?.className : longest.name;
  const budget =
    crowded === undefined || (longest !== undefined && longest.heldBy !== "budget")
      ? undefined
      : knobs.find(({ variable }) => variable === budgetVariables[crowded]);
  const rates = refusals.flatMap(({ perSecond }) => perSecond ?? []);
  const refused = refusals.reduce((sum, { count }) => sum + count, 0);
  return (
    <>
      <AskedVerdict
        age={{
          atMs: report.source.receivedAtMs,
          intervalMs: 2_000,
          label: "queues",
          held: fault !== undefined,
        }}
        missing={report.source.missingNodes}
        {...verdictOf(report, queues, refusedNow)}
        meta={
          <span>
            {refused === 0
              ? "no statement was turned away since the nodes started"
              : rates.length === 0
                ? `${formatAmount(refused, "statement")} turned away since the nodes started`
                : `${formatFigure(rates.reduce((sum, rate) => sum + rate, 0))} statements /s turned away`}
          </span>
        }
        actions={
          <>
            <Link href="/metrics/admission" className={buttonStyle()}>
              Over time
            </Link>
            <Link href="/knobs?view=all&q=inflight" className={buttonStyle()}>
              Budgets
            </Link>
            {budget !== undefined && (
              // More at once is no help while something is short.
              <ChangeKnobButton
                knob={budget}
                variant={report.nodes.some(({ shortage }) => shortage) ? "normal" : "primary"}
              >
                Change the budget of {classWords(crowded ?? "")}
              </ChangeKnobButton>
            )}
          </>
        }
      />
      <MissingNotice source={report.source} />
      <div className="grid grid-cols-1 gap-3 small:gap-4">
        <NodeMatrix report={report} nodeIds={nodeIds} />
        <RefusalsCard refusals={refusals} />
      </div>
    </>
  );
}

const shortWords: Readonly<Record<Resource, string>> = {
  processor: "Processor time",
  storage: "Storage",
  memory: "Memory for statements",
};

function verdictOf(
  report: AdmissionReport,
  queues: readonly Queue[],
  refusedNow: Refusals | undefined,
) {
  const short = report.nodes.filter(({ shortage }) => shortage !== undefined);
  const [longest] = queues;
  const waiting = queues.reduce((sum, { queued }) => sum + queued, 0);
  const who =
    longest === undefined
      ? "Nobody waits"
      : `${formatAmount(waiting, "statement")} ${waiting === 1 ? "waits" : "wait"}, ${classWords(longest.name)} on n${longest.nodeId} the longest: ${formatMillis(longest.waitP99Ms)} at p99`;
  // Worse than to wait is to be sent away.
  const refused =
    refusedNow === undefined ? "" : `Statements are turned away: ${refusedNow.reason}. `;
  const [first] = short;
  if (first?.shortage !== undefined) {
    const same = short.filter(({ shortage }) => shortage === first.shortage);
    const others = short.length - same.length;
    const places = formatList(same.map(({ nodeId }) => `n${String(nodeId)}`));
    return {
      tone: longest === undefined ? ("warn" as const) : ("crit" as const),
      sentence: `${refused}${shortWords[first.shortage]} is short on ${places}${others === 0 ? "" : `, and something on ${formatAmount(others, "other node")}`}. ${who}.`,
    };
  }
  if (longest === undefined && refusedNow !== undefined) {
    return {
      tone: "warn" as const,
      sentence: `Nobody waits at this moment, but statements were turned away in the last minute: ${refusedNow.reason}.`,
    };
  }
  if (longest === undefined) {
    return { tone: "ok" as const, sentence: "Nothing is short and nobody waits." };
  }
  const held =
    longest.heldBy === "budget"
      ? `${capitalise(classWords(longest.name))} on n${longest.nodeId} have used up their budget of ${formatCount(longest.slotsMax)}: ${formatCount(longest.queued)} wait, ${formatMillis(longest.waitP99Ms)} at p99.${waiting > longest.queued ? ` ${formatCount(waiting - longest.queued)} more wait elsewhere.` : ""}`
      : `${who}. Nothing is short.`;
  return {
    tone: refusedNow === undefined ? ("warn" as const) : ("crit" as const),
    sentence: refused + held,
  };
}
