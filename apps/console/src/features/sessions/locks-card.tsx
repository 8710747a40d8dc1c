import { Badge } from "@holo-fusion/ui/badge";
import { Card } from "@holo-fusion/ui/card";
import { Cell, HeaderCell, Row, RowHeader, Table } from "@holo-fusion/ui/table";
import { Tile } from "@holo-fusion/ui/tile";
import { formatAmount, formatCount } from "../../format/format.ts";
import { Link } from "../shell/link.tsx";
import type { LocksAnswer } from "./answers.ts";
import { ageAt } from "./session-words.ts";

/** Lists row locks with their holders and queues. Locks with waiting sessions come first. */
export function LocksCard({
  locks,
  fault,
  onChoose,
}: {
  locks: LocksAnswer | undefined;
  fault: string | undefined;
  onChoose: (id: string) => void;
}) {
  const shown = locks?.locks ?? [];
  return (
    <Card
      id="locks"
      className="mt-3 scroll-mt-16 small:mt-4"
      title="Row locks"
      subtitle={
        locks === undefined || locks.total === 0
          ? undefined
          : shown.length < locks.total
            ? `${formatCount(shown.length)} of ${formatAmount(locks.total, "lock")}, those waited for first`
            : formatAmount(locks.total, "lock")
      }
      flush={shown.length > 0}
    >
      {locks === undefined || shown.length === 0 ? (
        <Tile
          state={
            locks !== undefined
              ? {
                  kind: "empty",
                  title: "No row is locked",
                  next: "Rows are locked by SELECT … FOR UPDATE and by writes of open transactions.",
                }
              : fault === undefined
                ? { kind: "loading" }
                : { kind: "error", title: "No node lists the locks", detail: fault }
          }
        />
      ) : (
        <div className="max-h-[432px] overflow-y-auto [scrollbar-width:thin]">
          <Table caption="Row locks">
            <thead>
              <tr>
                <HeaderCell>Row</HeaderCell>
                <HeaderCell>Strength</HeaderCell>
                <HeaderCell>Session</HeaderCell>
                <HeaderCell>Held or waited for</HeaderCell>
                <HeaderCell numeric>For</HeaderCell>
                <HeaderCell numeric>Shard</HeaderCell>
              </tr>
            </thead>
            <tbody>
              {shown.map((lock) => (
                <Row key={`${lock.rangeId} ${lock.keyLabel} ${lock.sessionId} ${lock.strength}`}>
                  <RowHeader className="max-w-72 truncate font-normal">
                    <code className="font-mono text-small">{lock.keyLabel}</code>
                  </RowHeader>
                  <Cell className="whitespace-nowrap">{lock.strength}</Cell>
                  <Cell>
                    <button
                      type="button"
                      className="min-h-6 whitespace-nowrap text-link hover:underline"
                      onClick={() => onChoose(lock.sessionId)}
                    >
                      {lock.sessionId}
                    </button>
                  </Cell>
                  <Cell className="whitespace-nowrap">
                    {lock.granted ? (
                      <Badge kind="info">Held</Badge>
                    ) : (
                      <Badge kind="clock">Waiting, place {formatCount(lock.queuePlace)}</Badge>
                    )}
                  </Cell>
                  <Cell numeric>{ageAt(locks.source.receivedAtMs, lock.sinceMs)}</Cell>
                  <Cell numeric>
                    <Link href={`/shards/${lock.rangeId}`}>{lock.rangeId}</Link>
                  </Cell>
                </Row>
              ))}
            </tbody>
          </Table>
        </div>
      )}
    </Card>
  );
}
