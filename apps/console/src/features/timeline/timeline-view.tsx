import { Button } from "@holo-fusion/ui/button";
import { Card } from "@holo-fusion/ui/card";
import { Input } from "@holo-fusion/ui/input";
import { Segmented } from "@holo-fusion/ui/segmented";
import { Tile } from "@holo-fusion/ui/tile";
import { Verdict } from "@holo-fusion/ui/verdict";
import type { Timeline } from "../../cluster/timeline.ts";
import { formatAmount, formatDuration, type TimeFormat } from "../../format/format.ts";
import { EventList } from "./event-list.tsx";

export interface TimelineViewProps {
  /** Undefined until the first answer. */
  readonly timeline: Timeline | undefined;
  readonly fault: string | undefined;
  readonly search: string;
  readonly isByPeople: boolean;
  readonly time: TimeFormat;
  readonly onSearch: (text: string) => void;
  readonly onByPeople: (isByPeople: boolean) => void;
  /** Undefined where no older ones can be had. */
  readonly onOlder: (() => void) | undefined;
}

/** Who did what and what befell the cluster, as far back as the console remembers. */
export function TimelineView(props: TimelineViewProps) {
  const { timeline, fault, search, isByPeople, time, onOlder } = props;
  const events = timeline?.events ?? [];
  return (
    <>
      <Verdict tone="info" sentence={sentenceOf(props)} meta={null} />
      <Card
        title="Timeline"
        subtitle="the latest first"
        end={
          <span className="flex flex-wrap items-center gap-2">
            <Segmented
              label="Whose doing"
              value={isByPeople ? "people" : "all"}
              choices={[
                { value: "all", text: "All" },
                { value: "people", text: "By people" },
              ]}
              onChange={(next) => props.onByPeople(next === "people")}
            />
            <Input
              type="search"
              aria-label="Search the timeline"
              placeholder="Search what, who or why"
              value={search}
              className="w-56"
              onChange={(event) => props.onSearch(event.target.value)}
            />
          </span>
        }
        flush
      >
        {events.length > 0 ? (
          <EventList events={events} time={time} label="Events, the latest first" />
        ) : (
          <div className="px-4 py-3.5">
            <Tile
              state={
                timeline !== undefined
                  ? {
                      kind: "empty",
                      title: search === "" ? "Nothing happened yet" : `Nothing matches “${search}”`,
                      next: "Plans that people apply, knobs that they turn, nodes going and coming and moved leases appear here.",
                    }
                  : fault === undefined
                    ? { kind: "loading" }
                    : { kind: "error", title: "The console does not answer", detail: fault }
              }
            />
          </div>
        )}
        {onOlder !== undefined && (
          <div className="border-t border-line px-4 py-3">
            <Button size="small" onClick={onOlder}>
              Show older ones
            </Button>
          </div>
        )}
      </Card>
    </>
  );
}

function sentenceOf({ timeline, time, search, isByPeople }: TimelineViewProps): string {
  if (timeline === undefined) return "Asking what happened.";
  const knobs = timeline.lacksKnobs ? " Changes of knobs are missing: no node answers." : "";
  // What a search has left says nothing about who changed something last.
  if (search.trim() !== "") {
    return `${formatAmount(timeline.events.length, "event")} shown for “${search.trim()}”.${knobs}`;
  }
  const byPeople = timeline.events.find(({ by }) => by === "person");
  const last =
    byPeople === undefined
      ? "Nobody has changed anything in the time shown."
      : `${byPeople.actor || "Somebody"} changed something last, ${formatDuration(time.nowMs - byPeople.atMs)} ago: ${byPeople.title}.`;
  const count = isByPeople ? "" : ` ${formatAmount(timeline.events.length, "event")} shown.`;
  return `${last}${count}${knobs}`;
}
