import { Card } from "@holo-fusion/ui/card";
import { Tag } from "@holo-fusion/ui/tag";
import {
  problemMeanings,
  problemTone,
  shardTitle,
  worstProblem,
  type ShardDetail,
} from "../../cluster/shards.ts";
import type { NodeView } from "../../cluster/view.ts";
import { formatAmount, formatBytes, formatList, type TimeFormat } from "../../format/format.ts";
import { AskedVerdict } from "../live/asked-verdict.tsx";
import { MissingNotice } from "../live/missing-notice.tsx";
import { Link } from "../shell/link.tsx";
import { Breadcrumbs } from "./breadcrumbs.tsx";
import { ShardActions } from "./shard-actions.tsx";
import { EventsCard, LeasesCard } from "./shard-events.tsx";
import { ShardFigures } from "./shard-figures.tsx";
import { LoadCard } from "./load-card.tsx";
import { ReplicasCard } from "./replicas-card.tsx";
import { ShardPlace } from "./shard-place.tsx";
import { SplitCard } from "./split-card.tsx";

export interface ShardViewProps {
  readonly shard: ShardDetail;
  readonly nodes: readonly NodeView[];
  /** The last question was not answered; what is shown is from before. */
  readonly isHeld: boolean;
  readonly time: TimeFormat;
}

/** What is this shard, how is it, who holds it, why is it as it is, and what can be done. */
export function ShardView({ shard, nodes, isHeld, time }: ShardViewProps) {
  const { row } = shard;
  return (
    <>
      <Breadcrumbs rangeId={row.rangeId} />
      <AskedVerdict
        age={{ atMs: shard.source.receivedAtMs, intervalMs: 3_000, held: isHeld }}
        {...verdictOf(shard)}
        meta={
          <>
            <span className="break-all">
              <ShardPlace row={row} />
            </span>
            <span>
              {formatBytes(row.sizeBytes)}, {formatAmount(row.recordCount, "record")}
            </span>
            <span>generation {shard.generation}</span>
            <Neighbours shard={shard} />
            {row.operation !== "" && <Tag>{row.operation}</Tag>}
          </>
        }
        actions={<ShardActions shard={shard} nodes={nodes} />}
      />
      <MissingNotice source={shard.source} />
      <ShardFigures shard={shard} />
      <div className="mt-3 grid grid-cols-1 gap-3 small:mt-4 small:gap-4 wide:grid-cols-2">
        <ReplicasCard shard={shard} nodes={nodes} className="wide:col-span-2" />
        <LoadCard shard={shard} time={time} />
        <div className="grid min-w-0 content-start gap-3 small:gap-4">
          <SplitCard shard={shard} />
          <WhyCard shard={shard} />
        </div>
        <LeasesCard shard={shard} time={time} />
        <EventsCard shard={shard} time={time} />
      </div>
    </>
  );
}

function Neighbours({ shard }: { shard: ShardDetail }) {
  const { leftNeighbour, rightNeighbour } = shard;
  const name = (rangeId: number | undefined, end: string) =>
    rangeId === undefined ? (
      end
    ) : (
      <Link href={`/shards/${rangeId}`} className="underline underline-offset-2">
        shard {rangeId}
      </Link>
    );
  return (
    <span>
      between {name(leftNeighbour, "the first key")} and {name(rightNeighbour, "the last key")}
    </span>
  );
}

/** Whether it serves and with how much to spare, then what else is the matter with it. */
function verdictOf(shard: ShardDetail) {
  const { row } = shard;
  const worst = worstProblem(row.problems);
  const title = shardTitle(row);
  const reporting = shard.replicas.filter((replica) => replica.reported).length;
  if (worst === "unavailable" || worst === "noLeaseholder") {
    return {
      tone: "crit" as const,
      sentence: `${title} does not serve. ${problemMeanings[worst]}`,
    };
  }
  const serves = `${title} is available with ${String(reporting)} of ${String(shard.replicas.length)} replicas`;
  if (worst === undefined) {
    return {
      tone: "ok" as const,
      sentence: `${serves}; ${row.failuresLeft === 0 ? "no node may fail before its writes stop" : `${formatAmount(row.failuresLeft, "node")} may fail before its writes stop`}.`,
    };
  }
  return { tone: problemTone(worst), sentence: `${serves}. ${problemMeanings[worst]}` };
}

const subjects: readonly string[] = ["availability", "replicas", "lease", "merge"];

/** The nodes' own answers to "why is it so and not otherwise", one line each. */
function WhyCard({ shard }: { shard: ShardDetail }) {
  const known = shard.explanations
    // The card above tells about splits.
    .filter(({ subject }) => subject !== "split")
    .toSorted((a, b) => subjects.indexOf(a.subject) - subjects.indexOf(b.subject));
  return (
    <Card title="Why is it so?" subtitle={known.length === 0 ? "" : "as the leaseholder explains"}>
      {known.length === 0 ? (
        <p className="text-ink-2">
          Nothing stands out: it is where it should be, and neither large nor busy enough to split.
        </p>
      ) : (
        <dl className="grid grid-cols-1 gap-x-4 gap-y-1.5 small:grid-cols-[92px_minmax(0,1fr)]">
          {known.map(({ subject, sentence }, at) => (
            <div key={`${subject} ${sentence}`} className="contents">
              <dt className="text-small leading-5 text-ink-2 capitalize">
                <span className={known[at - 1]?.subject === subject ? "sr-only" : ""}>
                  {subject}
                </span>
              </dt>
              <dd>{sentence}</dd>
            </div>
          ))}
        </dl>
      )}
      {shard.row.conflictsPerSecond > 0 && (
        <p className="mt-3 border-t border-line pt-3">
          <Link
            href={`/conflicts?shard=${shard.row.rangeId}`}
            className="underline underline-offset-2"
          >
            Who conflicts here
          </Link>
          <span className="text-ink-2">
            {" "}
            with whom, on which keys of {formatList(shard.row.tables)}
          </span>
        </p>
      )}
    </Card>
  );
}
