import "server-only";
import {
  eventOfChange,
  eventOfKnob,
  eventOfPlan,
  matchesSearch,
  withRoutineFolded,
  withoutRepeats,
  type Timeline,
  type TimelineEvent,
} from "../../cluster/timeline.ts";
import type { AuditLog } from "../store/audit-log.ts";
import type { ClusterMemory, RecordedChange } from "../store/cluster-memory.ts";
import type { ClusterReader } from "./cluster-reader.ts";

export interface TimelineQuery {
  readonly search: string;
  /** Only what somebody did. */
  readonly isByPeople: boolean;
  /** A run of lease moves, splits or merges is one event. */
  readonly isBrief: boolean;
  readonly limit: number;
}

export interface TimelineReader {
  read(query: TimelineQuery): Promise<Timeline>;
}

/** Read from the store in one go. */
const chunkRows = 500;
/** A search gives up after this many, which takes the store about a second. */
const rowsMax = 20_000;
const plansMax = 2_000;

/** Puts together what the console saw, what was applied in it, and what the nodes keep of their knobs. */
export function timelineReaderOf(sources: {
  readonly memory: Pick<ClusterMemory, "listChanges">;
  readonly auditLog: Pick<AuditLog, "appliedPlans">;
  readonly reader: Pick<ClusterReader, "knobChanges">;
}): TimelineReader {
  const { memory, auditLog, reader } = sources;

  async function changes(limit: number, isBrief: boolean, fits: (event: TimelineEvent) => boolean) {
    const found: TimelineEvent[] = [];
    let before: number | undefined;
    for (let rows = 0; rows < rowsMax && found.length < limit; rows += chunkRows) {
      // Each chunk begins where the last one ended.
      // oxlint-disable-next-line no-await-in-loop
      const chunk: readonly RecordedChange[] = await memory.listChanges(chunkRows, before);
      const told = isBrief ? withRoutineFolded(chunk) : chunk;
      found.push(
        ...told.map(({ id, atMs, change }) => eventOfChange(id, atMs, change)).filter(fits),
      );
      before = chunk.at(-1)?.id;
      if (before === undefined) break;
    }
    return found;
  }

  return {
    async read({ search, isByPeople, isBrief, limit }) {
      const fits = (event: TimelineEvent) => matchesSearch(event, search.trim());
      const [plans, knobs, seen] = await Promise.all([
        auditLog.appliedPlans(plansMax),
        reader.knobChanges().then(
          (answer) => answer.changes,
          () => undefined,
        ),
        isByPeople ? [] : changes(limit + 1, isBrief, fits),
      ]);
      const turned = (knobs ?? []).filter(({ ends }) => ends === undefined).map(eventOfKnob);
      const done = [...withoutRepeats(plans.map(eventOfPlan), turned), ...turned].filter(fits);
      const events = [...done, ...seen].toSorted((a, b) => b.atMs - a.atMs);
      return {
        events: events.slice(0, limit),
        hasMore: events.length > limit,
        lacksKnobs: knobs === undefined,
      };
    },
  };
}
