import { Badge } from "@holo-fusion/ui/badge";
import { Card } from "@holo-fusion/ui/card";
import { Progress } from "@holo-fusion/ui/progress";
import { Tile } from "@holo-fusion/ui/tile";
import {
  problemTone,
  problemWords,
  worstProblem,
  type HotMeasure,
  type HotShard,
} from "../../cluster/shards.ts";
import { formatFigure, formatPercent } from "../../format/format.ts";
import { Link } from "../shell/link.tsx";
import { ShardPlace } from "./shard-place.tsx";

/** The few shards that most of the load falls on. */
export function HotCard({
  hottest,
  by,
  fault,
}: {
  hottest: { readonly shards: readonly HotShard[] } | undefined;
  by: HotMeasure;
  fault: string | undefined;
}) {
  return (
    <Card title="Hot now" subtitle={`by ${by}`} flush footer={<a href="#list">All shards</a>}>
      {hottest === undefined || hottest.shards.length === 0 ? (
        <div className="px-4 py-3.5">
          <Tile
            state={
              hottest !== undefined
                ? {
                    kind: "empty",
                    title: `No ${by} now`,
                    next: "Shards appear here as soon as something falls on them.",
                  }
                : fault === undefined
                  ? { kind: "loading" }
                  : { kind: "error", title: "Not known", detail: fault }
            }
          />
        </div>
      ) : (
        <ol className="divide-y divide-line">
          {hottest.shards.map((hot) => (
            <li
              key={hot.row.rangeId}
              className="relative grid grid-cols-[44px_minmax(0,1fr)] gap-x-2 px-4 py-2.5 hover:bg-hover"
            >
              <b className="text-[15px] leading-5 font-semibold">{hot.row.rangeId}</b>
              <div className="grid min-w-0 grid-cols-1 gap-1">
                <span className="flex items-baseline justify-between gap-2">
                  <Link
                    href={`/shards/${hot.row.rangeId}`}
                    className="min-w-0 truncate text-ink no-underline after:absolute after:inset-0"
                  >
                    <span className="sr-only">Shard {hot.row.rangeId}: </span>
                    <ShardPlace row={hot.row} />
                  </Link>
                  <HotBadge hot={hot} />
                </span>
                <span className="flex items-baseline justify-between gap-2 text-small text-ink-2">
                  <span>
                    {formatFigure(hot.perSecond)} {by} /s ·{" "}
                    {hot.row.leaseholder === 0
                      ? "no lease"
                      : `lease n${String(hot.row.leaseholder)}`}
                  </span>
                  <b className="font-semibold text-ink">{formatPercent(hot.fraction)}</b>
                </span>
                <Progress
                  label={`Part of all ${by}`}
                  fraction={hot.fraction}
                  tone={worstProblem(hot.row.problems) === undefined ? "info" : "warn"}
                />
              </div>
            </li>
          ))}
        </ol>
      )}
    </Card>
  );
}

function HotBadge({ hot }: { hot: HotShard }) {
  const worst = worstProblem(hot.row.problems);
  return worst === undefined ? (
    <Badge kind="ok">Normal</Badge>
  ) : (
    <Badge kind={problemTone(worst)}>{problemWords[worst]}</Badge>
  );
}
