"use client";

import dynamic from "next/dynamic";
import { NoAnswerYet } from "../live/no-answer-yet.tsx";
import { Link } from "../shell/link.tsx";
import { useTimeFormat } from "../shell/time-zone.ts";
import { OrdersProvider } from "./orders.tsx";
import { RunNotices } from "./run-notices.tsx";
import { RunVerdict } from "./run-verdict.tsx";
import { SafetyBar } from "./safety-bar.tsx";
import { StepsBar } from "./steps-bar.tsx";
import { progressOf, stepOf, type WizardStep } from "./steps.ts";
import { useRun } from "./use-run.ts";
import { useWholeLog } from "./use-whole-log.ts";

// What they show is in the page from its first byte; the verdict and its buttons do not wait for their scripts.
const RunStepView = dynamic(() => import("./run-view.tsx").then((module) => module.RunStepView));
const ReportPage = dynamic(() => import("./report-page.tsx").then((module) => module.ReportPage));

/** One upgrade at the step where it stands, or at an earlier one for looking back. */
export function RunPage({ id, step }: { id: string; step: WizardStep | undefined }) {
  const time = useTimeFormat();
  const { data, error } = useRun(id);
  const run = useWholeLog(data?.run);
  if (data === undefined || run === undefined) {
    return (
      <NoAnswerYet
        asking="Asking how the upgrade stands."
        unknown="How the upgrade stands is not known."
        silence="The console does not tell of this upgrade"
        fault={error?.message}
      />
    );
  }
  const view = { ...data, run };
  const shown = step ?? stepOf(run);
  const steps = (
    <StepsBar
      shown={shown}
      progressOf={(one) => progressOf(run, one)}
      hrefOf={(one) => (one === "choose" ? "/upgrades" : `/upgrades/${run.id}/${one}`)}
    />
  );
  return (
    <OrdersProvider view={view}>
      <nav
        aria-label="Breadcrumbs"
        className="mb-2 flex items-center gap-2 text-small text-ink-2 print:hidden"
      >
        <Link href="/upgrades">Upgrades</Link>
        <span aria-hidden="true">›</span>
        <span aria-current="page">
          {run.plan.from.version} → {run.plan.to.version}
        </span>
      </nav>
      {shown === "report" || shown === "choose" ? (
        <>
          {/* Not there once the upgrade is over. */}
          <div className="contents [&>section]:mb-4">
            <SafetyBar view={view} />
          </div>
          <ReportPage id={id} steps={steps} time={time} />
        </>
      ) : (
        <>
          <RunVerdict view={view} isHeld={error !== null} time={time} />
          <RunNotices view={view} time={time} />
          {steps}
          <RunStepView view={view} step={shown} time={time} />
        </>
      )}
    </OrdersProvider>
  );
}
