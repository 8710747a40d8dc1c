"use client";

import { useQuery, useSuspenseQuery } from "@tanstack/react-query";
import { useTRPC } from "../../trpc/client.tsx";
import { useClusterView, useLive } from "../live/live.tsx";
import { useTimeFormat } from "../shell/time-zone.ts";
import { latestByPeopleQuestion, latestQuestion } from "../timeline/questions.ts";
import { SituationView } from "./situation-view.tsx";

const refreshMs = 5_000;

/** Brings the data; everything you can see is in SituationView. */
export function Situation() {
  const trpc = useTRPC();
  const live = useLive();
  const view = useClusterView();
  const time = useTimeFormat();
  const refetchInterval = live.isPaused ? false : refreshMs;
  const changes = useSuspenseQuery(trpc.cluster.changes.queryOptions({ limit: 100 }));
  const history = useSuspenseQuery(
    trpc.cluster.history.queryOptions({ points: 180 }, { refetchInterval }),
  );
  const levels = useSuspenseQuery(trpc.metrics.levels.queryOptions(undefined, { refetchInterval }));
  const latest = useQuery(trpc.cluster.timeline.queryOptions(latestQuestion, { refetchInterval }));
  const byPeople = useQuery(
    trpc.cluster.timeline.queryOptions(latestByPeopleQuestion, { refetchInterval }),
  );
  return (
    <SituationView
      view={view}
      changes={changes.data}
      samples={history.data}
      levels={levels.data}
      byPeople={byPeople.data?.events ?? []}
      latest={latest.data?.events ?? []}
      time={time}
    />
  );
}
