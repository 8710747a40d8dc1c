import { Card } from "@holo-fusion/ui/card";
import { Cell, HeaderCell, Row, RowHeader, Table } from "@holo-fusion/ui/table";
import type { Breaker } from "../../cluster/breakers.ts";
import { formatDuration, type TimeFormat } from "../../format/format.ts";
import { Link } from "../shell/link.tsx";
import { BreakerBadge } from "./breaker-card.tsx";

const rowsMax = 50;

/** Lists replicas that make no progress. Their node answers at once instead of letting statements wait. */
export function ReplicaBreakersCard({
  breakers,
  time,
  className,
}: {
  breakers: readonly Breaker[];
  time: TimeFormat;
  className: string;
}) {
  return (
    <Card
      title="Single replicas"
      subtitle={
        breakers.length > rowsMax
          ? `the worst ${String(rowsMax)} of ${String(breakers.length)}`
          : "open while their shard gets nothing done; each closes at once when it does"
      }
      className={className}
      flush
    >
      <Table caption="Breakers of single replicas, the worst first">
        <thead>
          <tr>
            <HeaderCell>Shard</HeaderCell>
            <HeaderCell>On</HeaderCell>
            <HeaderCell>State</HeaderCell>
            <HeaderCell>For</HeaderCell>
            <HeaderCell>Last error</HeaderCell>
          </tr>
        </thead>
        <tbody>
          {breakers.slice(0, rowsMax).map((breaker) => (
            <Row key={`${breaker.rangeId ?? ""} ${String(breaker.callerNode)}`}>
              <RowHeader>
                <Link href={`/shards/${breaker.rangeId ?? ""}`}>{breaker.rangeId}</Link>
              </RowHeader>
              <Cell>n{breaker.callerNode}</Cell>
              <Cell>
                <BreakerBadge breaker={breaker} />
              </Cell>
              <Cell className="whitespace-nowrap">
                {formatDuration(time.nowMs - breaker.sinceMs)}
              </Cell>
              <Cell className="min-w-52 font-mono text-small break-words">
                {breaker.lastError || "none"}
              </Cell>
            </Row>
          ))}
        </tbody>
      </Table>
    </Card>
  );
}
