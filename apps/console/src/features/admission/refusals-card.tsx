import { Card } from "@holo-fusion/ui/card";
import { Cell, HeaderCell, Row, RowHeader, Table } from "@holo-fusion/ui/table";
import { Tile } from "@holo-fusion/ui/tile";
import type { Refusals } from "../../cluster/admission.ts";
import { capitalise, formatCount, formatFigure } from "../../format/format.ts";
import { Link } from "../shell/link.tsx";
import { classWords } from "./class-words.ts";

/** PostgreSQL's name for the code, and the search that finds the related knobs. */
const states: Readonly<Record<string, { readonly name: string; readonly knobs: string }>> = {
  "53300": { name: "too_many_connections", knobs: "53300" },
  "57014": { name: "query_canceled", knobs: "statement_timeout" },
  "54000": { name: "program_limit_exceeded", knobs: "54000" },
  "53200": { name: "out_of_memory", knobs: "53200" },
};

/** Statements that the nodes turned away, by the reason that clients were given. */
export function RefusalsCard({ refusals }: { refusals: readonly Refusals[] }) {
  return (
    <Card title="Who is turned away" subtitle="what is refused now comes first" flush>
      {refusals.length === 0 ? (
        <div className="px-4 py-3.5">
          <Tile
            state={{
              kind: "empty",
              title: "Nobody was turned away",
              next: "Statements that find the queue full, wait too long or take more than they may are counted here by reason and SQLSTATE.",
            }}
          />
        </div>
      ) : (
        <Table caption="Statements turned away, by reason">
          <thead>
            <tr>
              <HeaderCell>Reason</HeaderCell>
              <HeaderCell>SQLSTATE</HeaderCell>
              <HeaderCell>Class</HeaderCell>
              <HeaderCell numeric>Now /s</HeaderCell>
              <HeaderCell numeric>Since start</HeaderCell>
              <HeaderCell>On</HeaderCell>
              <HeaderCell>
                <span className="sr-only">Limits</span>
              </HeaderCell>
            </tr>
          </thead>
          <tbody>
            {refusals.map((refusal) => {
              const state = states[refusal.sqlstate];
              return (
                <Row key={`${refusal.sqlstate} ${refusal.reason} ${refusal.className}`}>
                  <RowHeader>{capitalise(refusal.reason)}</RowHeader>
                  <Cell>
                    <code className="font-mono text-small">{refusal.sqlstate}</code>
                    {state !== undefined && (
                      <span className="ml-2 text-small text-ink-2">{state.name}</span>
                    )}
                  </Cell>
                  <Cell>{refusal.className === "" ? "any" : classWords(refusal.className)}</Cell>
                  <Cell numeric>
                    {refusal.perSecond === undefined ? (
                      <span className="text-ink-3">counting</span>
                    ) : (
                      formatFigure(refusal.perSecond)
                    )}
                  </Cell>
                  <Cell numeric>{formatCount(refusal.count)}</Cell>
                  <Cell>{refusal.nodeIds.map((nodeId) => `n${String(nodeId)}`).join(", ")}</Cell>
                  <Cell className="text-right whitespace-nowrap">
                    {state !== undefined && (
                      <Link href={`/knobs?view=all&q=${state.knobs}`}>Its limits</Link>
                    )}
                  </Cell>
                </Row>
              );
            })}
          </tbody>
        </Table>
      )}
    </Card>
  );
}
