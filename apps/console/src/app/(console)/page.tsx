import type { Metadata } from "next";
import { Situation } from "../../features/situation/situation.tsx";
import { latestByPeopleQuestion, latestQuestion } from "../../features/timeline/questions.ts";
import { firstAnswers, getQueryClient, Hydrate, trpc } from "../../trpc/server.tsx";

export const metadata: Metadata = { title: "Situation" };

export default async function SituationPage() {
  const queryClient = getQueryClient();
  await Promise.all([
    queryClient.prefetchQuery(trpc.metrics.levels.queryOptions()),
    // Part of it comes from the nodes, which may be silent.
    firstAnswers(
      queryClient.prefetchQuery(trpc.cluster.timeline.queryOptions(latestQuestion)),
      queryClient.prefetchQuery(trpc.cluster.timeline.queryOptions(latestByPeopleQuestion)),
    ),
    queryClient.prefetchQuery(trpc.cluster.changes.queryOptions({ limit: 100 })),
    queryClient.prefetchQuery(trpc.cluster.history.queryOptions({ points: 180 })),
  ]);
  return (
    <Hydrate>
      <Situation />
    </Hydrate>
  );
}
