"use client";

import type { RangeProblem } from "@holo-fusion/admin-api/topology";
import { useQuery } from "@tanstack/react-query";
import { Badge } from "@holo-fusion/ui/badge";
import { Button } from "@holo-fusion/ui/button";
import { Input } from "@holo-fusion/ui/input";
import { Cell, Row, RowHeader } from "@holo-fusion/ui/table";
import {
  problemTone,
  problemWords,
  shardChunkRows,
  shardProblems,
  worstProblem,
  type ShardFilter,
  type ShardOrder,
  type ShardRow,
} from "../../cluster/shards.ts";
import { spanOf } from "../../cluster/words.ts";
import { formatBytes, formatCount, formatFigure } from "../../format/format.ts";
import { useTRPC } from "../../trpc/client.tsx";
import { ChoiceFilter, NameFilter, NodeFilter } from "../list/choice-filter.tsx";
import { LongList, RowToCome, type ListColumn, type ListOrder } from "../list/long-list.tsx";
import type { ListHold } from "../list/use-list-hold.ts";
import { Link } from "../shell/link.tsx";
import { ShardPlace } from "./shard-place.tsx";
import type { ShardListAnswer } from "./shards-verdict.tsx";

const heightPx = 648;

const columns: readonly ListColumn<ShardOrder>[] = [
  { title: "Shard" },
  { title: "State", order: "problems" },
  { title: "Table and keys", order: "key" },
  { title: "Lease" },
  { title: "Replicas" },
  { title: "Size", order: "size", isNumeric: true },
  { title: "Reads /s", order: "load", isNumeric: true },
  { title: "Writes /s", isNumeric: true },
  { title: "Conflicts /s", order: "conflicts", isNumeric: true },
  { title: "Failures left", isNumeric: true },
];

const orders: Readonly<Record<ShardOrder, ListOrder>> = {
  problems: { words: "harm, then load" },
  load: { words: "reads and writes" },
  size: { words: "size" },
  conflicts: { words: "conflicts" },
  key: { words: "key", isAscending: true },
};

/** What of the URL the list changes; null takes a filter away. */
export interface ShardListChange {
  readonly sort?: ShardOrder;
  readonly problem?: RangeProblem | "any" | null;
  readonly table?: string | null;
  readonly node?: number | null;
  readonly leases?: boolean;
  readonly q?: string;
}

export function ShardList({
  filter,
  list,
  fault,
  hold,
  onChange,
}: {
  filter: ShardFilter;
  list: ShardListAnswer | undefined;
  fault: string | undefined;
  hold: ListHold;
  onChange: (change: ShardListChange) => void;
}) {
  return (
    <LongList
      noun="shard"
      counts={list && { matching: list.matching, total: list.totals.rangeCount }}
      fault={fault}
      isFiltered={
        filter.problem !== undefined ||
        filter.table !== undefined ||
        filter.node !== undefined ||
        filter.search !== ""
      }
      hold={hold}
      order={filter.order}
      orders={orders}
      columns={columns}
      heightPx={heightPx}
      none={{
        title: "There is no shard yet",
        next: "The first appears when the cluster is bootstrapped.",
      }}
      filters={<Filters filter={filter} tables={list?.tables ?? []} onChange={onChange} />}
      onSort={(sort) => onChange({ sort })}
      onShowAll={() => onChange({ problem: null, table: null, node: null, leases: false, q: "" })}
      rowAt={(index) => <ShardLine key={index} filter={filter} index={index} />}
    />
  );
}

const problemChoices = [
  { value: "any" as const, text: "Only problems" },
  ...shardProblems.map((problem) => ({ value: problem, text: problemWords[problem] })),
];

function Filters({
  filter,
  tables,
  onChange,
}: {
  filter: ShardFilter;
  tables: readonly string[];
  onChange: (change: ShardListChange) => void;
}) {
  return (
    <div className="grid grid-cols-2 gap-2 px-4 py-3 small:flex small:flex-wrap">
      <Input
        aria-label="Search shards"
        placeholder="Number, table or key"
        className="col-span-2 small:w-56"
        value={filter.search}
        onChange={(event) => onChange({ q: event.target.value })}
      />
      <span className="small:w-44">
        <ChoiceFilter
          label="Problem"
          all="Problem: any"
          value={filter.problem}
          choices={problemChoices}
          onChange={(problem) => onChange({ problem })}
        />
      </span>
      <span className="small:w-44">
        <NameFilter
          label="Table"
          all="All tables"
          names={tables}
          value={filter.table}
          onChange={(table) => onChange({ table })}
        />
      </span>
      <span className="small:w-36">
        <NodeFilter value={filter.node} onChange={(node) => onChange({ node })} />
      </span>
      {filter.node !== undefined && (
        <Button
          aria-pressed={filter.leasesOnly}
          onClick={() => onChange({ leases: !filter.leasesOnly })}
        >
          {filter.leasesOnly ? "Leases only" : "Leases and replicas"}
        </Button>
      )}
    </div>
  );
}

function ShardLine({ filter, index }: { filter: ShardFilter; index: number }) {
  const trpc = useTRPC();
  const chunk = Math.floor(index / shardChunkRows);
  const { data } = useQuery(
    trpc.shards.list.queryOptions({ filter, chunk }, { retry: false, staleTime: 60_000 }),
  );
  const row = data?.rows[index % shardChunkRows];
  if (row === undefined) return <RowToCome index={index} columns={columns.length} />;
  return <ShardCells row={row} index={index} />;
}

function ShardCells({ row, index }: { row: ShardRow; index: number }) {
  const worst = worstProblem(row.problems);
  return (
    <Row aria-rowindex={index + 2} className="[&>*]:py-0">
      <RowHeader>
        <Link href={`/shards/${row.rangeId}`} data-row-link>
          {row.rangeId}
        </Link>
      </RowHeader>
      <Cell className="whitespace-nowrap">
        {worst === undefined ? (
          row.operation === "" ? (
            <Badge kind="ok">Normal</Badge>
          ) : (
            <Badge kind="running">{row.operation}</Badge>
          )
        ) : (
          <Badge kind={worst === "stuck" ? "stuck" : problemTone(worst)}>
            {problemWords[worst]}
            {row.problems.length > 1 && ` +${String(row.problems.length - 1)}`}
          </Badge>
        )}
      </Cell>
      <Cell className="max-w-64">
        <span className="block truncate" title={spanOf(row)}>
          <ShardPlace row={row} />
        </span>
      </Cell>
      <Cell>
        {row.leaseholder === 0 ? (
          <span className="text-crit-fg">none</span>
        ) : (
          `n${String(row.leaseholder)}`
        )}
      </Cell>
      <Cell className="whitespace-nowrap text-ink-2">
        {[...row.voters, ...row.others].map((nodeId) => `n${String(nodeId)}`).join(" ")}
      </Cell>
      <Cell numeric>{formatBytes(row.sizeBytes)}</Cell>
      <Cell numeric>{formatFigure(row.readsPerSecond)}</Cell>
      <Cell numeric>{formatFigure(row.writesPerSecond)}</Cell>
      <Cell numeric className={row.conflictsPerSecond > 0 ? "font-semibold" : "text-ink-2"}>
        {formatFigure(row.conflictsPerSecond)}
      </Cell>
      <Cell numeric>{row.failuresLeft < 0 ? "none" : formatCount(row.failuresLeft)}</Cell>
    </Row>
  );
}
