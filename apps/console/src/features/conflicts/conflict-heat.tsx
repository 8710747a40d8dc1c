"use client";

import type { ConflictRow } from "@holo-fusion/admin-api/load";
import { useMemo, useState } from "react";
import { Button } from "@holo-fusion/ui/button";
import { Card } from "@holo-fusion/ui/card";
import { Heatmap, HeatLegend } from "@holo-fusion/ui/heatmap";
import { Icon } from "@holo-fusion/ui/icon";
import { Cell, HeaderCell, Row, RowHeader, Table } from "@holo-fusion/ui/table";
import { rateNow, type Conflicts } from "../../cluster/conflicts.ts";
import { spanOf } from "../../cluster/words.ts";
import {
  formatAmount,
  formatClock,
  formatCount,
  formatFigure,
  type TimeFormat,
} from "../../format/format.ts";
import { clockTicks } from "../shards/clock-ticks.ts";
import { ShardPlace } from "../shards/shard-place.tsx";
import { Link } from "../shell/link.tsx";

const rowPx = 30;

/** Shows one line per shard, the worst first. A click selects the shard, a drag the time. */
export function ConflictHeat({
  conflicts,
  chosen,
  time,
  onChoose,
  onZoom,
}: {
  conflicts: Conflicts;
  chosen: number | undefined;
  time: TimeFormat;
  onChoose: (rangeId: number) => void;
  onZoom: (fromMs: number, toMs: number) => void;
}) {
  const [isTable, setTable] = useState(false);
  const { rows, columnMs, columnCount, startMs } = conflicts;
  const valueAt = useMemo(() => (row: number, column: number) => rows[row]?.counts[column], [rows]);
  const most = Math.max(0, ...rows.flatMap((row) => row.counts));
  const perSecond = (count: number) => (count * 1_000) / columnMs;
  const timeOf = (column: number) => startMs + column * columnMs;
  const worst = rows[0];
  return (
    <Card
      title="Shard × time"
      subtitle={`${formatAmount(rows.length, "shard")}, the worst first`}
      end={
        <>
          <span className="hidden medium:inline">
            <HeatLegend low="0" high={`${formatFigure(perSecond(most))} /s`} />
          </span>
          <Button
            size="small"
            variant="ghost"
            aria-pressed={isTable}
            onClick={() => setTable(!isTable)}
          >
            <Icon name={isTable ? "chart" : "table"} />
            {isTable ? "Heatmap" : "Table"}
          </Button>
        </>
      }
      footer={
        chosen !== undefined && (
          <>
            <span>
              Shown below: <b className="font-semibold text-ink">shard {chosen}</b>
            </span>
            <Link href={`/shards/${chosen}`} className="ml-auto">
              Open shard {chosen}
            </Link>
          </>
        )
      }
      flush={isTable}
    >
      {isTable ? (
        <RowsTable conflicts={conflicts} chosen={chosen} onChoose={onChoose} />
      ) : (
        <Heatmap
          rowCount={rows.length}
          columnCount={columnCount}
          valueAt={valueAt}
          most={most}
          groups={rows.map((row, index) => ({
            name: `${row.tables[0] ?? "system"} ${row.rangeId}`,
            detail: `${formatFigure(rateNow(row, columnMs))} /s now`,
            from: index,
            to: index + 1,
          }))}
          ticks={clockTicks(conflicts.startMs, columnCount * columnMs, time.zone)}
          summary={`Conflicts per shard over time. Most on shard ${worst?.rangeId ?? ""}: ${formatCount(worst?.total ?? 0)} of ${formatCount(conflicts.total)}.`}
          describe={(row, column) => ({
            title: `Shard ${rows[row]?.rangeId ?? ""} · ${formatClock(timeOf(column), time.zone)}`,
            lines: [
              `${formatFigure(perSecond(valueAt(row, column) ?? 0))} conflicts /s`,
              spanOfRow(rows[row]),
            ],
          })}
          onOpen={(row) => {
            const rangeId = rows[row]?.rangeId;
            if (rangeId !== undefined) onChoose(rangeId);
          }}
          onZoom={(from, to) => onZoom(timeOf(from), timeOf(to))}
          heightPx={Math.max(2, rows.length) * rowPx}
        />
      )}
    </Card>
  );
}

function spanOfRow(row: ConflictRow | undefined): string {
  return row === undefined ? "" : spanOf(row);
}

function RowsTable({
  conflicts,
  chosen,
  onChoose,
}: {
  conflicts: Conflicts;
  chosen: number | undefined;
  onChoose: (rangeId: number) => void;
}) {
  return (
    <Table caption="Conflicts per shard, the worst first">
      <thead>
        <tr>
          <HeaderCell>Shard</HeaderCell>
          <HeaderCell>Keys</HeaderCell>
          <HeaderCell>Lease</HeaderCell>
          <HeaderCell numeric>Total</HeaderCell>
          <HeaderCell numeric>Last minute</HeaderCell>
        </tr>
      </thead>
      <tbody>
        {conflicts.rows.map((row) => (
          <Row key={row.rangeId} aria-selected={row.rangeId === chosen}>
            <RowHeader>
              <button
                type="button"
                className="font-semibold text-link hover:underline"
                onClick={() => onChoose(row.rangeId)}
              >
                {row.rangeId}
              </button>
            </RowHeader>
            <Cell>
              <ShardPlace row={row} />
            </Cell>
            <Cell>{row.leaseholder === 0 ? "none" : `n${String(row.leaseholder)}`}</Cell>
            <Cell numeric>{formatCount(row.total)}</Cell>
            <Cell numeric>{formatFigure(rateNow(row, conflicts.columnMs))} /s</Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
