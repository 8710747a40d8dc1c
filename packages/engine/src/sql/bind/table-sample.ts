import { SqlError } from "#base/errors.ts";
import type { Node } from "#sql/parse/ast.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { sampleFunction } from "#sql/types/sample-function.ts";
import { formatType } from "#sql/types/type.ts";
import { clauses } from "./bind-context.ts";
import { coerceType } from "./coerce.ts";
import { nameParts } from "./environment.ts";
import { bindExpression } from "./expression-binding.ts";
import type { Expression } from "./expression.ts";
import type { FromItem, FromLevel } from "./from-item.ts";
import { Scope } from "./scope.ts";
import { startOf } from "./start-of.ts";
import { typeRef } from "./type-ref.ts";

type RangeTableSample = Extract<Node, { readonly RangeTableSample: unknown }>["RangeTableSample"];

/** TABLESAMPLE is a filter over the table. There are no blocks, so SYSTEM chooses row by row, as BERNOULLI does. */
export function bindTableSample(level: FromLevel, node: RangeTableSample): FromItem {
  const position = level.environment.position(node.location);
  const item = node.relation && level.bindItem(level, node.relation);
  if (item?.plan.kind !== "scan") {
    throw new SqlError(
      "feature_not_supported",
      "TABLESAMPLE clause can only be applied to tables and materialized views",
      { position },
    );
  }
  const written = nameParts(node.method).join(".");
  const method = written.replace(/^pg_catalog\./, "");
  if (method !== "system" && method !== "bernoulli") {
    throw new SqlError("undefined_object", `tablesample method ${written} does not exist`, {
      position,
    });
  }
  const { args: given = [], repeatable } = node;
  if (given.length !== 1) {
    throw new SqlError(
      "invalid_tablesample_argument",
      `tablesample method ${written} requires 1 argument, not ${given.length}`,
      { position },
    );
  }
  const args = given.map((percent) => bindArgument(level, percent, "TABLESAMPLE", oids.float4));
  if (repeatable !== undefined)
    args.push(bindArgument(level, repeatable, "REPEATABLE", oids.float8));
  const { columns, primaryIndex } = item.plan.table;
  const key = item.columns
    .filter((_, at) => primaryIndex.columnIds.includes(columns[at]?.id ?? 0))
    .map(({ expression }) => expression);
  const fn = sampleFunction(
    method,
    repeatable !== undefined,
    key.map(({ result }) => result.type.oid),
  );
  args.push(...key);
  const result = typeRef(oids.bool);
  const condition: Expression = { kind: "call", fn, args, syntax: "function", result, position };
  const { plan: input } = item;
  return { ...item, plan: { kind: "filter", input, condition, columns: input.columns } };
}

function bindArgument(
  { environment, outer, ctes }: FromLevel,
  node: Node,
  construct: string,
  typeOid: number,
): Expression {
  const scope = new Scope(outer, ctes);
  const value = bindExpression({ environment, scope, clause: clauses.from }, node);
  const coerced = coerceType(environment, value, typeRef(typeOid), "assignment");
  if (coerced !== undefined) return coerced;
  throw new SqlError(
    "datatype_mismatch",
    `argument of ${construct} must be type ${formatType(typeOid)}, not type ${formatType(value.result.type.oid)}`,
    { position: startOf(value) },
  );
}
