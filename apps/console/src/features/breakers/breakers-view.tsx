import { buttonStyle } from "@holo-fusion/ui/button";
import { Notice } from "@holo-fusion/ui/notice";
import {
  flapCount,
  isHoldingBack,
  pairOf,
  pairsOf,
  sickTargets,
  unaskedNodes,
  worstFirst,
  type Breaker,
  type Breakers,
} from "../../cluster/breakers.ts";
import {
  formatAmount,
  formatCount,
  formatFigure,
  formatList,
  formatNodes,
  formatTime,
  type TimeFormat,
} from "../../format/format.ts";
import { AskedVerdict } from "../live/asked-verdict.tsx";
import { MissingNotice } from "../live/missing-notice.tsx";
import { NoAnswerYet } from "../live/no-answer-yet.tsx";
import { Link } from "../shell/link.tsx";
import { BreakerCard } from "./breaker-card.tsx";
import { BreakerMatrix } from "./breaker-matrix.tsx";
import { ReplicaBreakersCard } from "./replica-breakers-card.tsx";
import { TargetsCard } from "./targets-card.tsx";

export interface BreakersViewProps {
  /** Undefined until the first answer. */
  readonly answer: Breakers | undefined;
  readonly fault: string | undefined;
  /** Every node that is known, whether it answers or not. */
  readonly nodeIds: readonly number[];
  /** Those that neither the console nor other nodes hear from. */
  readonly silent: readonly number[];
  /** The pair of the link, if it names one. */
  readonly chosen: string | undefined;
  readonly time: TimeFormat;
  readonly onChoose: (pair: string) => void;
}

/**
 * Shows which node holds back requests to which, and whether it should: all pairs, one pair, then the targets
 * with problems.
 */
export function BreakersView(props: BreakersViewProps) {
  const { answer, fault, nodeIds, time, onChoose } = props;
  if (answer === undefined) {
    return (
      <NoAnswerYet
        asking="Asking for the breakers."
        unknown="The breakers are not known."
        silence="No node tells its breakers"
        fault={fault}
      />
    );
  }
  const pairs = pairsOf(answer.breakers);
  const [worst] = worstFirst([...pairs.values()]);
  const shown =
    (props.chosen === undefined ? undefined : pairs.get(props.chosen)) ??
    (worst !== undefined && (isHoldingBack(worst) || worst.failures > 0) ? worst : undefined);
  const replicas = worstFirst(answer.breakers.filter(({ rangeId }) => rangeId !== undefined));
  const targets = sickTargets(answer.breakers);
  const unasked = unaskedNodes([...pairs.values()], props.silent);
  return (
    <>
      <AskedVerdict
        age={{
          atMs: answer.source.receivedAtMs,
          intervalMs: 2_000,
          label: "breakers",
          held: fault !== undefined,
        }}
        {...verdictOf([...pairs.values()], replicas.filter(isHoldingBack).length, unasked)}
        meta={
          <>
            {worst !== undefined && isHoldingBack(worst) && (
              <span>since {formatTime(worst.sinceMs, time)}</span>
            )}
            <span>{shedWords(answer.breakers)}</span>
          </>
        }
        actions={
          <>
            <Link href="/metrics/breakers" className={buttonStyle()}>
              Over time
            </Link>
            <Link href="/knobs?view=all&q=circuit_breaker" className={buttonStyle()}>
              Thresholds
            </Link>
          </>
        }
      />
      {answer.disabledOn.length > 0 && (
        <Notice tone="crit" end={<Link href="/switches">Kill switches</Link>}>
          <b className="font-semibold">
            Breakers are switched off on {formatNodes(answer.disabledOn)}.
          </b>{" "}
          What they send goes through, whatever is shown here.
        </Notice>
      )}
      <MissingNotice source={answer.source} />
      <div
        className={
          shown === undefined
            ? "grid grid-cols-1 gap-3 small:gap-4"
            : "grid grid-cols-1 gap-3 small:gap-4 wide:grid-cols-[minmax(0,1fr)_380px]"
        }
      >
        <BreakerMatrix
          pairs={pairs}
          nodeIds={nodeIds}
          missing={answer.source.missingNodes}
          unasked={unasked}
          shown={shown === undefined ? undefined : pairOf(shown)}
          time={time}
          onChoose={onChoose}
        />
        {shown !== undefined && (
          <BreakerCard breaker={shown} isUnasked={unasked.includes(shown.targetNode)} time={time} />
        )}
        <TargetsCard
          targets={targets}
          className={shown === undefined ? "" : "wide:col-span-2"}
          onChoose={onChoose}
        />
        {replicas.length > 0 && (
          <ReplicaBreakersCard
            breakers={replicas}
            time={time}
            className={shown === undefined ? "" : "wide:col-span-2"}
          />
        )}
      </div>
    </>
  );
}

function verdictOf(pairs: readonly Breaker[], replicas: number, unasked: readonly number[]) {
  const refusing =
    replicas === 0
      ? ""
      : ` ${formatAmount(replicas, "replica")} ${replicas === 1 ? "refuses" : "refuse"} requests at once.`;
  const isOne = unasked.length === 1;
  const ignored =
    unasked.length === 0
      ? ""
      : `${formatList(unasked.map((nodeId) => `n${String(nodeId)}`))} ${isOne ? "does" : "do"} not answer, and no node has asked ${isOne ? "it" : "them"} for anything since`;
  const also = `${ignored === "" ? "" : ` ${ignored}.`}${refusing}`;
  const holding = pairs.filter(isHoldingBack);
  if (pairs.length === 0) {
    return {
      tone: replicas === 0 ? ("ok" as const) : ("warn" as const),
      sentence: `No node keeps a breaker for another.${also}`,
    };
  }
  const all = formatAmount(pairs.length, "breaker");
  if (holding.length === 0 && ignored !== "") {
    return {
      tone: "warn" as const,
      sentence: `${ignored}: ${isOne ? "its" : "their"} breakers are closed because nobody tried.${refusing}`,
    };
  }
  if (holding.length === 0) {
    const flapping = worstFirst(pairs).find((pair) => flapCount(pair) > 0);
    return flapping === undefined
      ? {
          tone: replicas === 0 ? ("ok" as const) : ("warn" as const),
          sentence:
            replicas === 0
              ? `All ${all} are closed: every request goes through.`
              : `All ${all} between nodes are closed.${also}`,
        }
      : {
          tone: "warn" as const,
          sentence: `All ${all} are closed, but that of n${flapping.callerNode} for n${flapping.targetNode} opened ${formatCount(flapCount(flapping))} times in the last hour.${also}`,
        };
  }
  const [worst] = sickTargets(holding);
  const callers = formatList(
    (worst?.callers ?? [])
      .map(({ callerNode }) => callerNode)
      .toSorted((a, b) => a - b)
      .map((nodeId) => `n${String(nodeId)}`),
  );
  const isHeld = holding.every(({ isForced }) => isForced);
  return {
    tone: isHeld ? ("warn" as const) : ("crit" as const),
    sentence: `${callers} ${worst?.callers.length === 1 ? "holds" : "hold"} back requests to n${worst?.nodeId ?? 0}${isHeld ? ", as an operator wants it" : ""}. ${formatCount(holding.length)} of ${all} ${holding.length === 1 ? "is" : "are"} not closed.${also}`,
  };
}

function shedWords(breakers: readonly Breaker[]): string {
  const rates = breakers.flatMap(({ rejectsPerSecond }) => rejectsPerSecond ?? []);
  const rate = rates.reduce((sum, value) => sum + value, 0);
  const total = breakers.reduce((sum, { rejectCount }) => sum + rejectCount, 0);
  if (total === 0) return "no request was held back since the nodes started";
  return rates.length === 0
    ? `${formatAmount(total, "request")} held back since the nodes started`
    : `${formatFigure(rate)} requests /s held back`;
}
