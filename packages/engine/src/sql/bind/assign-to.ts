import { SqlError } from "#base/errors.ts";
import type { ColumnDescriptor } from "#catalog/descriptor.ts";
import { formatType } from "#sql/types/type.ts";
import { isPartTarget } from "./assign-part.ts";
import { coerce } from "./coerce.ts";
import type { Environment } from "./environment.ts";
import type { Expression } from "./expression.ts";
import { startOf } from "./start-of.ts";
import { declaredType } from "./type-ref.ts";

/** The value as the column holds it, by assignment casts; 42804 when there is none. */
export function assignTo(
  environment: Environment,
  column: Pick<ColumnDescriptor, "name" | "type">,
  value: Expression,
): Expression {
  // Those of whole columns are looked at when a row is written.
  const domain = isPartTarget(column) ? column.partDomain : undefined;
  const target = declaredType({ type: column.type, domain });
  const coerced = coerce(environment, value, target, "assignment");
  if (coerced !== undefined) return coerced;
  const step = isPartTarget(column) ? column.steps.at(-1) : undefined;
  const problem =
    step === undefined
      ? `column "${column.name}" is of`
      : step.kind === "field"
        ? `subfield "${step.attributes[step.index]?.name ?? ""}" is of`
        : `subscripted assignment to "${column.name}" requires`;
  throw new SqlError(
    "datatype_mismatch",
    `${problem} type ${formatType(column.type.oid)} but expression is of type ${formatType(value.result.type.oid)}`,
    {
      hint: "You will need to rewrite or cast the expression.",
      position: startOf(value),
      routine: "transformAssignedExpr",
    },
  );
}
