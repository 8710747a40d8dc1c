"use client";

import { useQuery } from "@tanstack/react-query";
import { Button } from "@holo-fusion/ui/button";
import { Tile } from "@holo-fusion/ui/tile";
import { Verdict } from "@holo-fusion/ui/verdict";
import { useTRPC } from "../../trpc/client.tsx";
import { useClusterView, useLive } from "../live/live.tsx";
import { Link } from "../shell/link.tsx";
import { useTimeFormat } from "../shell/time-zone.ts";
import { Breadcrumbs } from "./breadcrumbs.tsx";
import { ShardView } from "./shard-view.tsx";

const intervalMs = 3_000;

/** Brings one shard; everything you can see of it is in ShardView. */
export function Shard({ rangeId }: { rangeId: number }) {
  const trpc = useTRPC();
  const live = useLive();
  const view = useClusterView();
  const time = useTimeFormat();
  const answer = useQuery(
    trpc.shards.detail.queryOptions(
      { rangeId },
      { refetchInterval: live.isPaused ? false : intervalMs, retry: false },
    ),
  );
  if (answer.data !== undefined) {
    return <ShardView shard={answer.data} nodes={view.nodes} isHeld={answer.isError} time={time} />;
  }
  const isGone = answer.error?.data?.code === "NOT_FOUND";
  return (
    <>
      <Breadcrumbs rangeId={rangeId} />
      <Verdict
        tone="unknown"
        sentence={
          answer.error === null
            ? `Asking for shard ${rangeId}.`
            : isGone
              ? `There is no shard ${rangeId} now.`
              : `Shard ${rangeId} is not known.`
        }
      />
      <Tile
        state={
          answer.error === null
            ? { kind: "loading" }
            : isGone
              ? {
                  kind: "empty",
                  title: "It was merged into a neighbour, or never was",
                  next: <Link href="/shards">Show all shards</Link>,
                }
              : {
                  kind: "error",
                  title: "No node tells about it",
                  detail: answer.error.message,
                  retry: (
                    <Button size="small" onClick={() => void answer.refetch()}>
                      Try again
                    </Button>
                  ),
                }
        }
      />
    </>
  );
}
