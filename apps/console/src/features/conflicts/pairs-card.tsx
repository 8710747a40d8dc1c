import type { ConflictPair } from "@holo-fusion/admin-api/load";
import { Badge } from "@holo-fusion/ui/badge";
import { Card } from "@holo-fusion/ui/card";
import { Shape } from "@holo-fusion/ui/shape";
import { Tile } from "@holo-fusion/ui/tile";
import {
  conflictKindWords,
  divisiblePrefixes,
  remedyOf,
  type Conflicts,
} from "../../cluster/conflicts.ts";
import { formatAmount, formatCount, formatPercent } from "../../format/format.ts";
import { PlanButton } from "../plan/plan-provider.tsx";
import { Link } from "../shell/link.tsx";

const pairsMax = 5;

/** The two statements that meet, side by side, and what would help. */
export function PairsCard({
  conflicts,
  className,
}: {
  conflicts: Conflicts | undefined;
  className: string;
}) {
  const pairs = conflicts?.pairs ?? [];
  const all = pairs.reduce((sum, pair) => sum + pair.count, 0);
  const prefixes = divisiblePrefixes(conflicts?.entries ?? []);
  return (
    <Card
      title="The two statements"
      subtitle={
        pairs.length === 0
          ? ""
          : `${formatCount(Math.min(pairsMax, pairs.length))} of ${formatAmount(pairs.length, "pair")}, the most frequent first`
      }
      className={className}
      flush
    >
      {pairs.length === 0 ? (
        <div className="px-4 py-3.5">
          <Tile
            state={
              conflicts === undefined
                ? { kind: "loading" }
                : {
                    kind: "empty",
                    title: "No pair is known",
                    next: "Both sides are told when both transactions name themselves, which those of this version do.",
                  }
            }
          />
        </div>
      ) : (
        <ol className="divide-y divide-line">
          {pairs.slice(0, pairsMax).map((pair, index) => (
            <Pair
              key={`${pair.prefixLabel} ${pair.loserLabel} ${pair.winnerLabel} ${pair.kind}`}
              pair={pair}
              fraction={pair.count / Math.max(1, all)}
              // A split is offered once; what helps against each pair alone comes with the others.
              prefixes={index === 0 ? prefixes : 1}
            />
          ))}
        </ol>
      )}
    </Card>
  );
}

function Pair({
  pair,
  fraction,
  prefixes,
}: {
  pair: ConflictPair;
  fraction: number;
  prefixes: number;
}) {
  const remedy = remedyOf(pair, prefixes);
  const [rangeId] = pair.rangeIds;
  return (
    <li className="grid grid-cols-1 small:grid-cols-[minmax(0,1fr)_180px_minmax(0,1fr)]">
      <Party name="A" verb="gives way" label={pair.loserLabel} tone="border-series-1" />
      <div className="grid content-center justify-items-center gap-0.5 bg-sunken px-3 py-3 text-center">
        <span className="text-[18px] leading-6 font-semibold">{formatCount(pair.count)}</span>
        <span className="text-small font-medium">{formatPercent(fraction)} of the recent</span>
        <span className="text-small text-ink-2">{conflictKindWords[pair.kind]}</span>
        <code className="max-w-full font-mono text-small break-all">{pair.prefixLabel}</code>
      </div>
      <Party name="B" verb="goes on" label={pair.winnerLabel} tone="border-series-2" />
      <div className="flex flex-wrap items-center gap-x-3 gap-y-1.5 border-t border-line px-4 py-2.5 small:col-span-3">
        <span className="flex items-start gap-2">
          <Shape kind="info" className="mt-1" />
          <span>
            <b className="font-semibold">{remedy.title}.</b>{" "}
            <span className="text-ink-2">{remedy.sentence}</span>
          </span>
        </span>
        {remedy.isSplit && rangeId !== undefined && (
          <PlanButton size="small" className="ml-auto" action={{ kind: "split", rangeId }}>
            Plan split of shard {rangeId}
          </PlanButton>
        )}
      </div>
    </li>
  );
}

function Party({
  name,
  verb,
  label,
  tone,
}: {
  name: string;
  verb: string;
  label: string;
  tone: string;
}) {
  const { application, statement } = partsOf(label);
  return (
    <div className="min-w-0 px-4 py-3">
      <p className="mb-2 flex items-center gap-2">
        <b
          className={`grid size-6 place-items-center rounded-1 border-2 text-small font-semibold ${tone}`}
        >
          {name}
        </b>
        <span className="min-w-0 truncate font-semibold">{application || "not known"}</span>
        <span className="ml-auto flex shrink-0 items-center gap-3">
          {application !== "" && (
            <Link
              href={`/sql/live?app=${encodeURIComponent(application)}#list`}
              className="text-small"
            >
              Sessions<span className="sr-only"> of {application}</span>
            </Link>
          )}
          <Badge kind={verb === "goes on" ? "ok" : "warn"}>{verb}</Badge>
        </span>
      </p>
      <pre className="overflow-x-auto rounded-2 border border-line bg-sunken px-3 py-2 font-mono text-small whitespace-pre-wrap break-words">
        {statement || "The transaction did not name its statement."}
      </pre>
    </div>
  );
}

/** `checkout-api: UPDATE …` is application and statement; a label without a colon is a statement. */
export function partsOf(label: string): {
  readonly application: string;
  readonly statement: string;
} {
  const at = label.indexOf(": ");
  return at === -1
    ? { application: "", statement: label }
    : { application: label.slice(0, at), statement: label.slice(at + 2) };
}
