import type { Call, Expression } from "#sql/bind/expression.ts";
import { childrenOf } from "#sql/bind/expression-walk.ts";
import type { MemberPath } from "#sql/execute/columns/stored-cache.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { Jsonb, SqlArray, type Datum, type JsonValue } from "#sql/types/datum.ts";
import { storedKey } from "#sql/types/json-bytes.ts";
import { isJsonObject } from "#sql/types/json-text.ts";
import { isLargeDocument } from "#sql/types/stored-jsonb.ts";

const pathsMax = 8;
const depthMax = 8;

/** For an expression over one column of `jsonb`: the members that decide its result. Undefined if all of the document may. */
export function memberPathsOf(
  expression: Expression,
  frame: Frame,
): readonly MemberPath[] | undefined {
  const paths = readPaths(expression, frame).map((path) => path.slice(0, depthMax));
  const distinct = [...new Map(paths.map((path) => [JSON.stringify(path), path])).values()];
  if (distinct.length > pathsMax || distinct.some((path) => path.length === 0)) return undefined;
  return distinct.map((path) => path.map(storedKey));
}

function readPaths(expression: Expression, frame: Frame): readonly MemberPath[] {
  const own = pathOf(expression, frame);
  if (own !== undefined) return [own];
  const [document] = isOnDocument(expression) ? expression.args : [];
  const start = document && pathOf(document, frame);
  const looks = start && expression.kind === "call" ? looksOf(expression, frame) : undefined;
  if (start !== undefined && looks !== undefined) return looks.map((look) => [...start, ...look]);
  return childrenOf(expression).flatMap((child) => readPaths(child, frame));
}

/** Undefined unless its value is the column's, or a member of that. */
export function pathOf(expression: Expression, frame: Frame): MemberPath | undefined {
  if (expression.kind === "column") return [];
  if (!isOnDocument(expression) || !["->", "#>"].includes(expression.fn.name)) return undefined;
  const start = expression.args[0] && pathOf(expression.args[0], frame);
  const steps = start && looksOf(expression, frame)?.[0];
  return start && steps && [...start, ...steps];
}

export function isOnDocument(
  expression: Expression,
): expression is Call & { readonly syntax: "operator" } {
  if (expression.kind !== "call" || expression.syntax !== "operator") return false;
  return expression.chain === undefined && expression.fn.argTypes[0] === oids.jsonb;
}

/** What the operator looks at in its left side. */
export function looksOf(
  { fn, args: [, right] }: Call,
  frame: Frame,
): readonly MemberPath[] | undefined {
  const value = fixedValueOf(right, frame);
  switch (fn.name) {
    case "->":
    case "->>":
    case "?":
      return typeof value === "string" ? [[value]] : undefined;
    case "#>":
    case "#>>": {
      const steps = value instanceof SqlArray ? value.items : [null];
      return steps.length <= depthMax && steps.every((step) => typeof step === "string")
        ? [steps]
        : undefined;
    }
    case "@>":
      return value instanceof Jsonb && !isLargeDocument(value, pathsMax * depthMax)
        ? leavesOf(value.value)
        : undefined;
    default:
      return undefined;
  }
}

export function fixedValueOf(expression: Expression | undefined, frame: Frame): Datum | undefined {
  if (expression?.kind === "parameter") return frame.run.parameters[expression.index - 1];
  return expression?.kind === "constant" ? expression.value : undefined;
}

function leavesOf(value: JsonValue): readonly MemberPath[] {
  if (!isJsonObject(value) || value.size === 0) return [[]];
  return [...value].flatMap(([key, member]) => leavesOf(member).map((path) => [key, ...path]));
}
