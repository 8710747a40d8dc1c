import type { FrameBound, WindowFrame } from "#sql/bind/expression.ts";
import type { PendingWindow } from "#sql/bind/pending.ts";
import { frameBits } from "#sql/bind/bind-window-frame.ts";
import type { WindowDef } from "#sql/parse/ast.ts";
import { functionReference } from "#sql/types/extension-references.ts";
import { quoteIdentifier } from "#sql/types/object-names.ts";
import type { ExpressionText } from "./expression-text.ts";
import type { WindowNote } from "./query-notes.ts";

/** `f(…) FILTER (WHERE …) OVER w`. */
export function windowCallText(
  { call, ...window }: PendingWindow,
  definition: WindowDef | undefined,
  named: readonly WindowNote[],
  expressions: ExpressionText,
): string {
  const args = call.args.map((arg) => expressions.show(arg)).join(", ");
  const isCount = call.args.length === 0 && call.fn.kind === "aggregate";
  const filter = call.filter && ` FILTER (WHERE ${expressions.show(call.filter)})`;
  const shown = `${functionReference(call.fn)}(${isCount ? "*" : args})${filter ?? ""}`;
  if (definition?.name !== undefined) return `${shown} OVER ${quoteIdentifier(definition.name)}`;
  const text = windowText(definition, { ...window, frame: call.frame }, expressions);
  // A window that has a name already goes by it.
  const same = named.find((one) => windowText(one.definition, one.window, expressions) === text);
  return `${shown} OVER ${same === undefined ? `(${text})` : quoteIdentifier(same.name)}`;
}

export function windowClauseText(
  windows: readonly WindowNote[],
  expressions: ExpressionText,
): string {
  return windows
    .map(({ name, definition, window }) => {
      return `${quoteIdentifier(name)} AS (${windowText(definition, window, expressions)})`;
    })
    .join(", ");
}

/** What the definition itself says, and not what it has from the window that it builds on. */
function windowText(
  definition: WindowDef | undefined,
  { partitionBy, orderBy, frame }: WindowNote["window"],
  expressions: ExpressionText,
): string {
  const { refname, partitionClause, orderClause, frameOptions = 0 } = definition ?? {};
  const isWritten = (frameOptions & frameBits.isWritten) !== 0;
  const parts = [
    refname && quoteIdentifier(refname),
    partitionClause &&
      `PARTITION BY ${partitionBy.map((item) => expressions.item(item)).join(", ")}`,
    orderClause && `ORDER BY ${expressions.keys(orderBy)}`,
    isWritten ? frameText(frame, (frameOptions & frameBits.between) !== 0, expressions) : undefined,
  ];
  return parts.filter((part) => part !== undefined && part !== "").join(" ");
}

function frameText(
  { mode, start, end, exclude }: WindowFrame,
  isBetween: boolean,
  expressions: ExpressionText,
): string {
  const bound = (one: FrameBound): string => {
    switch (one.kind) {
      case "unboundedPreceding":
        return "UNBOUNDED PRECEDING";
      case "unboundedFollowing":
        return "UNBOUNDED FOLLOWING";
      case "currentRow":
        return "CURRENT ROW";
      default:
        return `${expressions.count(one.offset)} ${one.kind.toUpperCase()}`;
    }
  };
  const between = isBetween ? `BETWEEN ${bound(start)} AND ${bound(end)}` : bound(start);
  const excluded = exclude === "no others" ? "" : ` EXCLUDE ${exclude.toUpperCase()}`;
  return `${mode.toUpperCase()} ${between}${excluded}`;
}
