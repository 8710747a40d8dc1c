"use client";

import { useSearchParams } from "next/navigation";
import { useEffect, useRef } from "react";
import { classNames } from "@holo-fusion/ui/class-names";
import { Shape, type ShapeKind } from "@holo-fusion/ui/shape";
import { Link } from "../shell/link.tsx";
import { stepNames, wizardSteps, type StepProgress, type WizardStep } from "./steps.ts";

const shapes: Readonly<Record<StepProgress, ShapeKind>> = {
  done: "ok",
  current: "running",
  ahead: "unknown",
  notReached: "unknown",
};

const words: Readonly<Record<StepProgress, string>> = {
  done: "done",
  current: "now",
  ahead: "to come",
  notReached: "never reached",
};

/** The wizard's steps. Those that were taken are links, to look back; the one that is looked at is underlined. */
export function StepsBar({
  shown,
  progressOf,
  hrefOf,
}: {
  shown: WizardStep;
  progressOf: (step: WizardStep) => StepProgress;
  hrefOf: (step: WizardStep) => string;
}) {
  const query = useSearchParams().toString();
  const bar = useRef<HTMLElement>(null);
  useEffect(() => {
    // On a phone only some steps fit; the page itself stays where it is.
    const current = bar.current?.querySelector<HTMLElement>("[aria-current]");
    if (current) bar.current?.scrollTo({ left: current.offsetLeft - 48 });
  }, [shown]);
  return (
    <nav
      ref={bar}
      aria-label="Steps of the upgrade"
      className="relative mb-4 print:hidden overflow-x-auto rounded-3 border border-line bg-surface [scrollbar-width:none]"
    >
      <ol className="flex divide-x divide-line">
        {wizardSteps.map((step) => {
          const progress = progressOf(step);
          const isShown = step === shown;
          const content = (
            <>
              <Shape kind={shapes[progress]} />
              {stepNames[step]}
              <span className="sr-only"> ({words[progress]})</span>
            </>
          );
          const style = classNames(
            "flex h-10 items-center gap-2 px-3.5 whitespace-nowrap no-underline",
            isShown
              ? "font-semibold text-ink shadow-[inset_0_-2px_0_var(--ink)]"
              : "font-medium text-ink-2",
          );
          return (
            <li key={step} className="flex-1">
              {progress === "done" || progress === "current" ? (
                <Link
                  href={`${hrefOf(step)}${query === "" ? "" : `?${query}`}`}
                  aria-current={isShown ? "step" : undefined}
                  className={classNames(style, "hover:bg-hover hover:no-underline")}
                >
                  {content}
                </Link>
              ) : (
                <span className={style} {...(isShown ? { "aria-current": "step" } : {})}>
                  {content}
                </span>
              )}
            </li>
          );
        })}
      </ol>
    </nav>
  );
}
