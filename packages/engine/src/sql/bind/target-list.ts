import { notSupported, SqlError } from "#base/errors.ts";
import type { Node } from "#sql/parse/ast.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { formatType } from "#sql/types/type.ts";
import { expandStar, type StarColumn } from "./bind-column.ts";
import { fieldsOf, knownField } from "./record-field.ts";
import { bindExpression } from "./expression-binding.ts";
import { resolveUnknown } from "./coerce.ts";
import { outputName } from "./column-name.ts";
import type { Expression } from "./expression.ts";
import type { OutputColumn } from "./query-plan.ts";
import { asOutput, outputColumn } from "./type-ref.ts";
import type { BindContext } from "./bind-context.ts";

/** One column of the output, or one computed only for ORDER BY and DISTINCT ON. */
export interface Target {
  readonly name: string;
  readonly expression: Expression;
  readonly tableId: number;
  readonly attributeNumber: number;
  readonly isJunk: boolean;
  /** Absent for the columns of a star. */
  readonly written?: Node;
  /** As in its type. Grouping may replace the expression by an equal one that lacks the mark. */
  readonly isUnlimited?: boolean;
}

/** Binds a SELECT or RETURNING list; `row` is the shape of the row it is over, for the origin of plain columns. */
export function bindTargetList(
  context: BindContext,
  nodes: readonly Node[],
  row: readonly OutputColumn[],
  keepUnknown = false,
): Target[] {
  const targetsOf = (node: Node): readonly Target[] => {
    if (!("ResTarget" in node) || node.ResTarget.val === undefined) {
      throw notSupported("target list item");
    }
    const { name, val } = node.ResTarget;
    if ("ColumnRef" in val) {
      const star = expandStar(context, val.ColumnRef);
      if (star !== undefined) return star.map(starTarget);
    }
    if ("A_Indirection" in val && isStarIndirection(val.A_Indirection.indirection)) {
      const star = expandWholeRow(context, val.A_Indirection.arg);
      if (star !== undefined) return star;
    }
    const bound = bindExpression(context, val);
    const expression = keepUnknown ? bound : resolveUnknown(context.environment, bound);
    const isUnlimited = expression.result.isUnlimited === true;
    const origin = isUnlimited ? undefined : originOf(expression, row);
    return [
      {
        name: name ?? outputName(val, bound),
        written: val,
        expression,
        isUnlimited,
        tableId: origin?.tableId ?? 0,
        attributeNumber: origin?.attributeNumber ?? 0,
        isJunk: false,
      },
    ];
  };
  // Stars may stand for hundreds of thousands, and `flatMap` is slow with each.
  const targets: Target[] = [];
  for (const node of nodes) for (const target of targetsOf(node)) targets.push(target);
  return targets;
}

function starTarget({ name, expression, tableId, attributeNumber }: StarColumn): Target {
  return { name, expression, tableId, attributeNumber, isJunk: false };
}

function originOf(expression: Expression, row: readonly OutputColumn[]): OutputColumn | undefined {
  return expression.kind === "column" && expression.slot >= 0 ? row[expression.slot] : undefined;
}

function isStarIndirection(indirection: readonly Node[] | undefined): boolean {
  const last = indirection?.at(-1);
  return indirection?.length === 1 && last !== undefined && "A_Star" in last;
}

/** (t).* is t.*; of another record with known fields they are the columns. */
function expandWholeRow(
  context: BindContext,
  arg: Node | undefined,
): readonly Target[] | undefined {
  if (arg === undefined) return undefined;
  const starred = "ColumnRef" in arg ? expandStar(context, arg.ColumnRef) : undefined;
  if (starred !== undefined) return starred.map(starTarget);
  const record = bindExpression(context, arg);
  const known = fieldsOf(context.environment, record);
  const isRelation = "ColumnRef" in arg && record.kind !== "column" && record.kind !== "outer";
  if (known !== undefined && !isRelation) {
    // Each field has the record. A few copies are enough to stop nesting, and leave room for the rows of wide tables.
    context.environment.expansion.addCopies(record, Math.min(known.length - 1, 8));
    context.environment.expansion.addColumns({ made: known.length });
    return known.map(({ name }) => ({
      name,
      expression: knownField(record, known, name),
      tableId: 0,
      attributeNumber: 0,
      isJunk: false,
    }));
  }
  const { oid } = record.result.type;
  // Among these is a column that has the name of a relation, and hides it.
  if (known === undefined && oid !== oids.record) {
    throw new SqlError("wrong_object_type", `type ${formatType(oid)} is not composite`);
  }
  if (!("ColumnRef" in arg)) return undefined;
  const fields = [...(arg.ColumnRef.fields ?? []), { A_Star: {} }];
  const star = expandStar(context, { ...arg.ColumnRef, fields });
  return star?.map(starTarget);
}

export function targetColumn(target: Target): OutputColumn {
  const { result } = target.expression;
  const type = asOutput(target.isUnlimited === true ? { ...result, isUnlimited: true } : result);
  return outputColumn(type, target.name, target.tableId, target.attributeNumber);
}
