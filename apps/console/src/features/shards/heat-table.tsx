import { Cell, HeaderCell, Row, RowHeader, Table } from "@holo-fusion/ui/table";
import { peaksOf, type Heat } from "../../cluster/heat.ts";
import { formatTime, type TimeFormat } from "../../format/format.ts";
import { Link } from "../shell/link.tsx";
import { ShardPlace } from "./shard-place.tsx";
import { formatMeasure, measureNames } from "./measures.ts";

const rowsMax = 25;

/** The heatmap in words: each row's hottest moment, the hottest first. */
export function HeatTable({ heat, time }: { heat: Heat; time: TimeFormat }) {
  return (
    <Table caption={`${measureNames[heat.measure]}: the hottest moments`}>
      <thead>
        <tr>
          <HeaderCell>Shard</HeaderCell>
          <HeaderCell>Keys</HeaderCell>
          <HeaderCell>Hottest at</HeaderCell>
          <HeaderCell numeric>{measureNames[heat.measure]} then</HeaderCell>
          <HeaderCell numeric>Now</HeaderCell>
        </tr>
      </thead>
      <tbody>
        {peaksOf(heat, rowsMax).map((peak) => {
          const row = heat.rows[peak.row];
          if (row === undefined) return null;
          const last = row.values.at(-1) ?? undefined;
          return (
            <Row key={row.startKey}>
              <RowHeader>
                {row.rangeIds.map((rangeId) => (
                  <Link key={rangeId} href={`/shards/${rangeId}`} className="mr-2">
                    {rangeId}
                  </Link>
                ))}
                {row.rangeCount > row.rangeIds.length && `of ${String(row.rangeCount)}`}
              </RowHeader>
              <Cell>
                <ShardPlace row={row} />
              </Cell>
              <Cell className="whitespace-nowrap">
                {formatTime(heat.startMs + peak.column * heat.columnMs, time)}
              </Cell>
              <Cell numeric>{formatMeasure(peak.value, heat.measure)}</Cell>
              <Cell numeric>
                {last === undefined ? (
                  <span className="text-ink-3">unknown</span>
                ) : (
                  formatMeasure(last, heat.measure)
                )}
              </Cell>
            </Row>
          );
        })}
      </tbody>
    </Table>
  );
}
