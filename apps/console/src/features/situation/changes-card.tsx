import { Card } from "@holo-fusion/ui/card";
import { Tile } from "@holo-fusion/ui/tile";
import type { Change } from "../../cluster/changes.ts";
import type { TimelineEvent } from "../../cluster/timeline.ts";
import type { TimeFormat } from "../../format/format.ts";
import { Link } from "../shell/link.tsx";
import { EventList } from "../timeline/event-list.tsx";

export interface ShownChange {
  readonly id: number;
  readonly atMs: number;
  readonly change: Change;
}

/** What people did longer ago than this is hardly why something is wrong now. */
const suspectMs = 24 * 3_600_000;
/** For so long a loss stands above the changes that followed it. */
const harmFirstMs = 15 * 60_000;

/** What people did comes first: it is what most incidents begin with. Then what befell the cluster. */
export function ChangesCard({
  byPeople,
  latest,
  time,
}: {
  byPeople: readonly TimelineEvent[];
  latest: readonly TimelineEvent[];
  time: TimeFormat;
}) {
  const acts = byPeople.filter(({ atMs }) => time.nowMs - atMs < suspectMs);
  const rankOf = ({ isHarm, atMs }: TimelineEvent) =>
    isHarm && time.nowMs - atMs < harmFirstMs ? 0 : 1;
  const others = latest.filter(({ by }) => by === "cluster").sort((a, b) => rankOf(a) - rankOf(b));
  return (
    <Card
      title="What changed"
      subtitle="what people did first"
      end={
        <Link href="/timeline" className="text-small whitespace-nowrap">
          Search all
        </Link>
      }
      flush
    >
      {acts.length === 0 && others.length === 0 ? (
        <div className="px-4 py-3.5">
          <Tile
            state={{
              kind: "empty",
              title: "Nothing changed yet",
              next: "Applied plans, turned knobs, nodes going and coming and moved leases appear here.",
            }}
          />
        </div>
      ) : (
        <div
          className="relative max-h-[398px] overflow-y-auto"
          tabIndex={0}
          role="group"
          aria-label="Recorded changes"
        >
          {acts.length > 0 && (
            <div className="border-b border-line">
              <EventList events={acts} time={time} label="By people, in the last day" />
            </div>
          )}
          {others.length > 0 && (
            <>
              {acts.length > 0 && (
                <p className="bg-sunken px-4 py-1.5 text-small text-ink-2">The cluster itself</p>
              )}
              <EventList events={others} time={time} label="The cluster itself" />
            </>
          )}
        </div>
      )}
    </Card>
  );
}
