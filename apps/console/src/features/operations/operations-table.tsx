import type { OperationState } from "@holo-fusion/admin-api/operation";
import { Badge } from "@holo-fusion/ui/badge";
import type { ShapeKind } from "@holo-fusion/ui/shape";
import { Cell, HeaderCell, Row, RowHeader, Table } from "@holo-fusion/ui/table";
import type { ClusterAction } from "../../cluster/actions.ts";
import type { Operation } from "../../cluster/operations.ts";
import { formatDuration, formatTime, type TimeFormat } from "../../format/format.ts";
import { PlanButton } from "../plan/plan-provider.tsx";
import { Link } from "../shell/link.tsx";
import { OperationProgress } from "./operation-progress.tsx";

/** On a phone, the cells of a row stand below each other, so that its progress and its buttons need no scrolling. */
export const stacked =
  "max-small:grid max-small:grid-cols-[auto_1fr] max-small:gap-x-3 max-small:gap-y-1 max-small:border-line max-small:px-4 max-small:py-3 max-small:not-last:border-b max-small:*:h-auto max-small:*:border-b-0 max-small:*:p-0!";

/** Operations with their progress and what can be done to each; what is stuck comes first. */
export function OperationsTable({
  operations,
  caption,
  time,
}: {
  operations: readonly Operation[];
  caption: string;
  time: TimeFormat;
}) {
  return (
    <Table caption={caption}>
      <thead className="max-small:sr-only">
        <tr>
          <HeaderCell>Operation</HeaderCell>
          <HeaderCell>State</HeaderCell>
          <HeaderCell>Progress</HeaderCell>
          <HeaderCell>Began</HeaderCell>
          <HeaderCell>By</HeaderCell>
          <HeaderCell>
            <span className="sr-only">Actions</span>
          </HeaderCell>
        </tr>
      </thead>
      <tbody>
        {operations.map((operation) => (
          <Row key={operation.id} className={stacked}>
            <RowHeader className="py-2 wrap-anywhere whitespace-normal max-small:col-span-2 small:min-w-48">
              {operation.title}
              <span className="block text-small font-normal">
                <Objects operation={operation} />
              </span>
            </RowHeader>
            <Cell className="max-small:col-span-2">
              <Badge kind={stateShapes[operation.state]}>{operation.state}</Badge>
            </Cell>
            <Cell className="max-small:col-span-2 small:min-w-60">
              <OperationProgress operation={operation} />
            </Cell>
            <Cell className="whitespace-nowrap">
              {formatDuration(time.nowMs - operation.startedAtMs)} ago
              <span className="block text-small text-ink-2">
                {formatTime(operation.startedAtMs, time)}
              </span>
            </Cell>
            <Cell className="max-small:text-right max-small:wrap-anywhere">
              {operation.cause || "unknown"}
            </Cell>
            <Cell className="max-small:col-span-2">
              <span className="flex gap-1.5 small:justify-end">
                {operation.controls.map((control) => (
                  <PlanButton key={JSON.stringify(control)} size="small" action={control}>
                    {controlWord(control)}
                    <span className="sr-only"> {operation.title}</span>
                  </PlanButton>
                ))}
              </span>
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}

function Objects({ operation }: { operation: Operation }) {
  const shown = operation.rangeIds.slice(0, 4);
  return (
    <>
      {shown.map((rangeId) => (
        <span key={rangeId} className="mr-2">
          <Link href={`/shards/${rangeId}`}>shard {rangeId}</Link>
        </span>
      ))}
      {operation.rangeIds.length > shown.length && (
        <span className="mr-2 text-ink-2">and {operation.rangeIds.length - shown.length} more</span>
      )}
      {operation.nodeIds.map((nodeId) => (
        <span key={nodeId} className="mr-2">
          <Link href={`/topology?node=${String(nodeId)}`}>n{nodeId}</Link>
        </span>
      ))}
    </>
  );
}

/** `Plan pause`, not `Pause`: nothing happens before the plan is applied. */
function controlWord(action: ClusterAction): string {
  switch (action.kind) {
    case "jobControl":
    case "mergeControl":
      return `Plan ${action.control}`;
    case "cancelMove":
      return "Plan cancel";
    case "cancelStatements":
      return "Plan cancel";
    case "undrain":
      return "Plan undrain";
    case "recommission":
      return "Plan recommission";
    default:
      return `Plan ${action.kind}`;
  }
}

const stateShapes: Readonly<Record<OperationState, ShapeKind>> = {
  running: "running",
  stuck: "stuck",
  paused: "clock",
  done: "ok",
  failed: "crit",
  cancelled: "unknown",
  unknown: "unknown",
};
