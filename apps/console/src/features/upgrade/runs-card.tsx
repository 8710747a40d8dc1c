import { stateNames } from "@holo-fusion/rollout/state-names";
import { Badge } from "@holo-fusion/ui/badge";
import { Card } from "@holo-fusion/ui/card";
import type { Tone } from "@holo-fusion/ui/shape";
import { Cell, HeaderCell, Row, RowHeader, Table } from "@holo-fusion/ui/table";
import { Tile } from "@holo-fusion/ui/tile";
import type { RunLine } from "../../cluster/upgrade.ts";
import { formatTime, type TimeFormat } from "../../format/format.ts";
import { Link } from "../shell/link.tsx";

const tones: Readonly<Record<RunLine["words"]["tone"], Tone>> = {
  bad: "crit",
  attention: "warn",
  busy: "info",
  good: "ok",
  quiet: "unknown",
};

/** The upgrades of this cluster, each leading to its page and report. */
export function RunsCard({ runs, time }: { runs: readonly RunLine[]; time: TimeFormat }) {
  return (
    <Card title="Upgrades" subtitle="the youngest first" flush>
      {runs.length === 0 ? (
        <div className="px-4 py-3.5">
          <Tile
            state={{
              kind: "empty",
              title: "There was no upgrade yet",
              next: "Each stays here with its report, whoever began it.",
            }}
          />
        </div>
      ) : (
        <Table caption="Upgrades, the youngest first">
          <thead>
            <tr>
              <HeaderCell>Upgrade</HeaderCell>
              <HeaderCell>State</HeaderCell>
              <HeaderCell>What came of it</HeaderCell>
              <HeaderCell>By</HeaderCell>
              <HeaderCell>Began</HeaderCell>
            </tr>
          </thead>
          <tbody>
            {runs.map((run) => (
              <Row key={run.id}>
                <RowHeader>
                  <Link href={`/upgrades/${run.id}`}>
                    {run.from} → {run.to}
                  </Link>
                  {run.isShadow && (
                    <span className="block text-small font-normal text-ink-2">shadow run</span>
                  )}
                </RowHeader>
                <Cell>
                  <Badge kind={tones[run.words.tone]}>{stateNames[run.state]}</Badge>
                </Cell>
                <Cell className="min-w-60">{run.words.title}</Cell>
                <Cell>{run.createdBy}</Cell>
                <Cell className="whitespace-nowrap">
                  {formatTime(run.startedAtMs ?? run.createdAtMs, time)}
                </Cell>
              </Row>
            ))}
          </tbody>
        </Table>
      )}
    </Card>
  );
}
