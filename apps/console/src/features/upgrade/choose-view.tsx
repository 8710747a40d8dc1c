import type { ReactNode } from "react";
import { buttonStyle } from "@holo-fusion/ui/button";
import { Verdict } from "@holo-fusion/ui/verdict";
import type { UpgradeOverview } from "../../cluster/upgrade.ts";
import type { TimeFormat } from "../../format/format.ts";
import { DataAge } from "../live/data-age.tsx";
import { Link } from "../shell/link.tsx";
import { AgentsCard } from "./agents-card.tsx";
import { BanControl } from "./ban-control.tsx";
import { chooseVerdict, currentRun, nextRelease, overviewIntervalMs } from "./choose-verdict.ts";
import { ReleasesCard } from "./releases-card.tsx";
import { RunsCard } from "./runs-card.tsx";
import { StepsBar } from "./steps-bar.tsx";
import { StopButton } from "./stop-button.tsx";

/** Releases, what runs where, and the upgrades before. */
export function ChooseView({
  overview,
  isHeld,
  time,
  sending,
}: {
  overview: UpgradeOverview;
  isHeld: boolean;
  time: TimeFormat;
  /** What brings another release to the nodes. */
  sending: ReactNode;
}) {
  const { tone, sentence, detail } = chooseVerdict(overview, time.nowMs);
  const next = nextRelease(overview);
  const current = currentRun(overview);
  const way =
    current !== undefined
      ? { href: `/upgrades/${current.id}`, text: "Open the upgrade" }
      : next !== undefined && overview.ban === undefined
        ? { href: `/upgrades/to/${next.version}`, text: `Plan the upgrade to ${next.version}` }
        : undefined;
  return (
    <>
      <Verdict
        tone={tone}
        sentence={sentence}
        meta={
          <>
            <span className="basis-full text-body text-ink">{detail}</span>
            <DataAge atMs={overview.atMs} intervalMs={overviewIntervalMs} held={isHeld} />
          </>
        }
        actions={
          <>
            <BanControl ban={overview.ban} />
            {current !== undefined && <StopButton />}
            {way !== undefined && (
              <Link href={way.href} className={buttonStyle({ variant: "primary" })}>
                {way.text}
              </Link>
            )}
          </>
        }
      />
      <StepsBar
        shown="choose"
        progressOf={(step) => (step === "choose" ? "current" : "ahead")}
        hrefOf={() => "/upgrades"}
      />
      <div className="grid grid-cols-1 gap-3 small:gap-4">
        <ReleasesCard overview={overview} />
        {sending}
        <AgentsCard nodes={overview.nodes} />
        <RunsCard runs={overview.runs} time={time} />
      </div>
    </>
  );
}
