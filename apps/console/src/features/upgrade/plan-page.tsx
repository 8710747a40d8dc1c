"use client";

import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { Button } from "@holo-fusion/ui/button";
import { Verdict } from "@holo-fusion/ui/verdict";
import type { PlanAnswer, PolicyChoice } from "../../cluster/upgrade.ts";
import { formatAmount, formatDuration, formatNodes } from "../../format/format.ts";
import { useTRPC } from "../../trpc/client.tsx";
import { DataAge } from "../live/data-age.tsx";
import { NoAnswerYet } from "../live/no-answer-yet.tsx";
import { Link } from "../shell/link.tsx";
import { useTimeFormat } from "../shell/time-zone.ts";
import { BeginCard } from "./begin-card.tsx";
import { ObstaclesCard } from "./obstacles-card.tsx";
import { PlanCards } from "./plan-cards.tsx";
import { PolicyForm } from "./policy-form.tsx";
import { StepsBar } from "./steps-bar.tsx";

/** The second step: what an upgrade would do, or all that stands in its way. Changes nothing. */
export function PlanPage({ to }: { to: string }) {
  const trpc = useTRPC();
  const time = useTimeFormat();
  const [policy, setPolicy] = useState<PolicyChoice>({});
  const { data, error, refetch, isFetching } = useQuery(
    trpc.upgrades.plan.queryOptions(
      { to, policy },
      { retry: false, placeholderData: keepPreviousData },
    ),
  );
  if (data === undefined) {
    return (
      <NoAnswerYet
        asking={`Planning the upgrade to ${to}.`}
        unknown="No plan could be made."
        silence="The console could not ask the nodes"
        fault={error?.message}
      />
    );
  }
  return (
    <>
      <nav aria-label="Breadcrumbs" className="mb-2 flex items-center gap-2 text-small text-ink-2">
        <Link href="/upgrades">Upgrades</Link>
        <span aria-hidden="true">›</span>
        <span aria-current="page">Plan for {to}</span>
      </nav>
      <Verdict
        {...verdictOf(data, to)}
        meta={<DataAge atMs={data.atMs} intervalMs={planAgeMs} held={error !== null} />}
        actions={
          <Button disabled={isFetching} onClick={() => void refetch()}>
            {isFetching ? "Planning" : "Plan again"}
          </Button>
        }
      />
      <StepsBar
        shown="plan"
        progressOf={(step) => (step === "choose" ? "done" : step === "plan" ? "current" : "ahead")}
        hrefOf={(step) => (step === "choose" ? "/upgrades" : `/upgrades/to/${to}`)}
      />
      {data.kind === "refused" ? (
        <ObstaclesCard
          obstacles={data.obstacles}
          end={
            data.silentNodes.length > 0 && (
              <Button
                onClick={() =>
                  setPolicy({ ...policy, byHand: [...(policy.byHand ?? []), ...data.silentNodes] })
                }
              >
                Upgrade {formatNodes(data.silentNodes)} by hand
              </Button>
            )
          }
        />
      ) : (
        <div className="flex flex-col gap-3 small:gap-4 wide:grid wide:grid-cols-[minmax(0,1fr)_360px]">
          <div className="grid min-w-0 grid-cols-1 content-start gap-3 small:gap-4">
            <PlanCards plan={data.plan} time={time} />
          </div>
          <aside className="grid grid-cols-1 gap-3 small:gap-4 wide:sticky wide:top-[71px] wide:self-start">
            <BeginCard answer={data} onStale={() => void refetch()} />
            <PolicyForm policy={policy} plan={data.plan} nowMs={time.nowMs} onChange={setPolicy} />
          </aside>
        </div>
      )}
    </>
  );
}

/** A plan says how the cluster was; the server looks again before it begins. */
const planAgeMs = 60_000;

function verdictOf(answer: PlanAnswer, to: string) {
  if (answer.kind === "refused") {
    const [first] = answer.obstacles;
    return {
      tone: "crit" as const,
      sentence: `The cluster cannot go to ${to} now. ${first?.reason ?? ""}`,
    };
  }
  const { nodes, estimate, from } = answer.plan;
  return {
    tone: "info" as const,
    sentence: `${formatAmount(nodes.length, "node")} ${nodes.length === 1 ? "goes" : "go"} from ${from.version} to ${to}, one at a time, in about ${formatDuration(estimate.typicalMs)}. Nothing was changed yet.`,
  };
}
