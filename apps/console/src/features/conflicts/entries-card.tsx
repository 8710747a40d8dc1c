import type { ConflictParty } from "@holo-fusion/admin-api/load";
import { Card } from "@holo-fusion/ui/card";
import { Cell, HeaderCell, Row, RowHeader, Table } from "@holo-fusion/ui/table";
import { conflictKindWords, type Conflicts } from "../../cluster/conflicts.ts";
import { formatAmount, formatDuration, formatTime, type TimeFormat } from "../../format/format.ts";
import { Link } from "../shell/link.tsx";

const entriesMax = 12;

/** The latest conflicts one by one: the raw evidence. */
export function EntriesCard({
  conflicts,
  time,
  className,
}: {
  conflicts: Conflicts | undefined;
  time: TimeFormat;
  className: string;
}) {
  const entries = conflicts?.entries ?? [];
  if (entries.length === 0) return null;
  return (
    <Card
      title="Latest"
      subtitle={`${formatAmount(Math.min(entriesMax, entries.length), "conflict")} of ${formatAmount(entries.length, "kept one")}`}
      className={className}
      flush
    >
      <Table caption="The latest conflicts">
        <thead>
          <tr>
            <HeaderCell>When</HeaderCell>
            <HeaderCell>Key</HeaderCell>
            <HeaderCell>Kind</HeaderCell>
            <HeaderCell>Gave way</HeaderCell>
            <HeaderCell>Went on</HeaderCell>
            <HeaderCell>Shard</HeaderCell>
          </tr>
        </thead>
        <tbody>
          {entries.slice(0, entriesMax).map((entry) => (
            <Row key={`${String(entry.atMs)} ${entry.loser.transaction} ${entry.keyLabel}`}>
              <RowHeader className="font-normal">
                {formatTime(entry.atMs, time)}
                <span className="block text-small text-ink-2">
                  {formatDuration(time.nowMs - entry.atMs)} ago
                </span>
              </RowHeader>
              <Cell className="min-w-40 max-w-64">
                <code className="font-mono text-small break-all">{entry.keyLabel}</code>
              </Cell>
              <Cell className="min-w-40">{conflictKindWords[entry.kind]}</Cell>
              <PartyCell party={entry.loser} />
              <PartyCell party={entry.winner} />
              <Cell>
                <Link href={`/shards/${entry.rangeId}`}>{entry.rangeId}</Link>
              </Cell>
            </Row>
          ))}
        </tbody>
      </Table>
    </Card>
  );
}

function PartyCell({ party }: { party: ConflictParty }) {
  return (
    <Cell className="max-w-72">
      <span className="block truncate" title={party.label}>
        {party.label || <span className="text-ink-3">not known</span>}
      </span>
      {party.transaction !== "" && (
        <code className="font-mono text-micro text-ink-2">{party.transaction.slice(0, 8)}</code>
      )}
    </Cell>
  );
}
