import { SqlError, notSupported } from "#base/errors.ts";
import type { ColumnDescriptor } from "#catalog/descriptor.ts";
import type { TypeRefData } from "#catalog/type-ref.ts";
import type { Node, ResTarget } from "#sql/parse/ast.ts";
import { arrayAssignment } from "#sql/types/array-assignment.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { hstore } from "#sql/types/builtin/hstore.ts";
import type { Attribute } from "#sql/types/format-settings.ts";
import { jsonAssignment } from "#sql/types/json-assignment.ts";
import { recordAssignment } from "#sql/types/record-assignment.ts";
import { formatType, getType, isArrayType } from "#sql/types/type.ts";
import type { BindContext } from "./bind-context.ts";
import { coerce } from "./coerce.ts";
import { bindExpression } from "./expression-binding.ts";
import type { Call, Expression } from "./expression.ts";
import { bindJsonSubscript } from "./json-subscript.ts";
import { slotOf } from "./plan-steps.ts";
import type { QueryPlan } from "./query-plan.ts";
import { attributesOf } from "./row-attributes.ts";
import { startOf } from "./start-of.ts";
import { requireSubscripts } from "./subscript-count.ts";
import { int4Type, outputColumn, typeRef } from "./type-ref.ts";

/*
 * SET a[2] = …, SET c.field = … and INSERT INTO t (a[1:2]). Such a target takes values of the part's type, or for a slice
 * of the array's, so to whoever coerces them it looks like a column of that type.
 */

export interface PartTarget extends ColumnDescriptor {
  /** The column as a whole. */
  readonly whole: ColumnDescriptor;
  /** From the column to the part. There is at least one. */
  readonly steps: readonly Step[];
  /** The domain that the part has. */
  readonly partDomain: number | undefined;
}

/** A way into a value of type `container`. */
type Step = { readonly container: TypeRefData } & (
  | { readonly kind: "elements"; readonly isSlice: boolean; readonly bounds: readonly Bounds[] }
  | { readonly kind: "field"; readonly attributes: readonly Attribute[]; readonly index: number }
);

interface Bounds {
  readonly lower: Expression | undefined;
  readonly upper: Expression | undefined;
}

export function isPartTarget(column: Pick<ColumnDescriptor, "name">): column is PartTarget {
  return "steps" in column;
}

export function partTarget(
  context: BindContext,
  column: ColumnDescriptor,
  target: ResTarget,
): PartTarget {
  const position = context.environment.position(target.location);
  const steps: Step[] = [];
  let { type } = column;
  let partDomain: number | undefined;
  let rest = target.indirection ?? [];
  for (let [first] = rest; first !== undefined; [first] = rest) {
    if (partDomain !== undefined) {
      throw notSupported("assignment to a part of a field that has a domain", { position });
    }
    if ("String" in first && type.oid !== oids.jsonb) {
      const step = fieldStep(context, column, type, first.String.sval ?? "", position);
      const attribute = step.attributes[step.index];
      const { typeOid, typmod } = attribute ?? { typeOid: 0, typmod: -1 };
      partDomain = attribute?.domain;
      steps.push(step);
      type = { oid: typeOid, typmod };
      rest = rest.slice(1);
      continue;
    }
    const count = type.oid === oids.jsonb ? rest.length : countSubscripts(rest);
    const step = elementsStep(context, type, rest.slice(0, count), position);
    steps.push(step);
    const isWhole = step.isSlice || type.oid === oids.jsonb;
    if (!isWhole) type = { oid: getType(type.oid).elementOid, typmod: type.typmod };
    rest = rest.slice(count);
  }
  return { ...column, type, whole: column, steps, partDomain };
}

function countSubscripts(steps: readonly Node[]): number {
  const end = steps.findIndex((step) => !("A_Indices" in step));
  return end === -1 ? steps.length : end;
}

function fieldStep(
  { environment }: BindContext,
  column: ColumnDescriptor,
  container: TypeRefData,
  name: string,
  position: number | undefined,
): Step & { readonly kind: "field" } {
  const attributes = attributesOf(environment.catalog.snapshot, container.oid);
  const subject = `cannot assign to field "${name}" of column "${column.name}" because`;
  const shown = formatType(container.oid);
  if (attributes === undefined) {
    throw new SqlError(
      "datatype_mismatch",
      `${subject} its type ${shown} is not a composite type`,
      { position },
    );
  }
  environment.readsLabels = true;
  const index = attributes.findIndex((attribute) => attribute.name === name);
  if (index !== -1) return { kind: "field", container, attributes, index };
  throw new SqlError(
    "undefined_column",
    `${subject} there is no such column in data type ${shown}`,
    { position },
  );
}

function elementsStep(
  context: BindContext,
  container: TypeRefData,
  steps: readonly Node[],
  position: number | undefined,
): Step & { readonly kind: "elements" } {
  const { oid } = container;
  if (oid === hstore.oid) throw notSupported("a subscript of hstore");
  if (oid === oids.jsonb) {
    // Parts of a document are documents.
    const bounds = steps.map((step) => ({
      lower: undefined,
      upper: bindJsonSubscript(context, step),
    }));
    return { kind: "elements", container, isSlice: false, bounds };
  }
  if (!isArrayType(oid)) {
    throw new SqlError(
      "datatype_mismatch",
      `cannot subscript type ${formatType(oid)} because it does not support subscripting`,
      { position },
    );
  }
  const indices = steps.flatMap((step) => ("A_Indices" in step ? [step.A_Indices] : []));
  requireSubscripts(indices.length);
  const isSlice = indices.some((index) => index.is_slice === true);
  // Beside a slice, a[2] stands for a[1:2].
  const first: Expression = { kind: "constant", value: 1, result: int4Type };
  return {
    kind: "elements",
    container,
    isSlice,
    bounds: indices.map((index) => ({
      lower: isSlice && index.is_slice !== true ? first : bindSubscript(context, index.lidx),
      upper: bindSubscript(context, index.uidx),
    })),
  };
}

function bindSubscript(context: BindContext, node: Node | undefined): Expression | undefined {
  if (node === undefined) return undefined;
  const bound = bindExpression(context, node);
  const coerced = coerce(context.environment, bound, int4Type, "assignment");
  if (coerced !== undefined) return coerced;
  throw new SqlError("datatype_mismatch", "array subscript must have type integer", {
    position: startOf(bound),
  });
}

/** The column's value with the part in its place. `value` is of the target's type. */
export function withPart(target: PartTarget, whole: Expression, value: Expression): Expression {
  return replaceAt(target.steps, whole, value);
}

function replaceAt(steps: readonly Step[], container: Expression, value: Expression): Expression {
  const [step, ...rest] = steps;
  if (step === undefined) return value;
  const part = rest.length === 0 ? value : replaceAt(rest, partOf(step, container), value);
  const { oid, typmod } = step.container;
  const call = (fn: Call["fn"], more: readonly Expression[]): Expression => ({
    kind: "call",
    fn,
    args: [container, part, ...more],
    syntax: "function",
    result: typeRef(oid, typmod),
    position: value.position,
  });
  if (step.kind === "field") return call(recordAssignment(oid, step.attributes, step.index), []);
  const shapes = step.bounds.map(({ lower, upper }) => ({
    hasLower: lower !== undefined,
    hasUpper: upper !== undefined,
  }));
  const bounds = step.bounds.flatMap(({ lower, upper }) =>
    [lower, upper].filter((bound) => bound !== undefined),
  );
  return call(
    oid === oids.jsonb ? jsonAssignment : arrayAssignment(oid, shapes, step.isSlice),
    bounds,
  );
}

/** What is at the step now. */
function partOf(step: Step, container: Expression): Expression {
  if (step.kind === "field") {
    const { index, attributes } = step;
    const { typeOid, typmod } = attributes[index] ?? { typeOid: 0, typmod: -1 };
    return { kind: "field", arg: container, index, result: typeRef(typeOid, typmod) };
  }
  const { oid, typmod } = step.container;
  return {
    kind: "subscript",
    arg: container,
    indexes: step.bounds.map((bound) => ({ ...bound, isSlice: step.isSlice })),
    result: typeRef(step.isSlice ? oid : getType(oid).elementOid, typmod),
  };
}

/** INSERT: puts what was given for parts of a column together into one value. */
export function gatherParts(
  source: QueryPlan,
  columns: readonly ColumnDescriptor[],
): { readonly source: QueryPlan; readonly columns: readonly ColumnDescriptor[] } {
  if (!columns.some(isPartTarget)) return { source, columns };
  const gathered = new Map<number, { column: ColumnDescriptor; value: Expression }>();
  columns.forEach((column, slot) => {
    const output = source.columns[slot];
    if (output === undefined) return;
    const given = slotOf(output, slot);
    if (!isPartTarget(column)) {
      gathered.set(column.id, { column, value: given });
      return;
    }
    const nothing: Expression = {
      kind: "constant",
      value: null,
      result: typeRef(column.whole.type.oid),
    };
    const container = gathered.get(column.id)?.value ?? nothing;
    const value = withPart(column, container, given);
    gathered.set(column.id, { column: column.whole, value });
  });
  const made = [...gathered.values()];
  return {
    source: {
      kind: "project",
      input: source,
      expressions: made.map(({ value }) => value),
      columns: made.map(({ column, value }) => outputColumn(value.result, column.name)),
    },
    columns: made.map(({ column }) => column),
  };
}
