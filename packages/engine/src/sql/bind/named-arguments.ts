import { SqlError } from "#base/errors.ts";
import type { FuncCall, Node } from "#sql/parse/ast.ts";
import { argumentNames } from "#sql/types/argument-names.ts";
import type { SqlFunction } from "#sql/types/function.ts";
import { canCoerceImplicitly } from "#sql/types/resolve.ts";
import { formatType } from "#sql/types/type.ts";
import type { BindContext } from "./bind-context.ts";
import { nameParts } from "./environment.ts";
import { bindExpression } from "./expression-binding.ts";
import type { Call, Expression } from "./expression.ts";
import { typeRef } from "./type-ref.ts";

interface GivenArgument {
  /** Undefined: by position. */
  readonly name: string | undefined;
  readonly value: Expression;
}

export function hasNamedArguments(args: readonly Node[]): boolean {
  return args.some((arg) => "NamedArgExpr" in arg);
}

/** The names in the order of the call, each with the place of its argument. */
export function namesOfArguments({ args = [] }: FuncCall, functionName: string): Call["named"] {
  if (!hasNamedArguments(args)) return undefined;
  const places = argumentNames(functionName);
  return args.flatMap((arg) => {
    const { name } = "NamedArgExpr" in arg ? arg.NamedArgExpr : {};
    return name === undefined ? [] : [{ name, at: places.indexOf(name) }];
  });
}

/**
 * make_interval(years := 2, hours => 3): the arguments in the function's own order, defaults where a later one is
 * given.
 */
export function bindNamedArguments(context: BindContext, node: FuncCall): readonly Expression[] {
  const { environment } = context;
  const position = environment.position(node.location);
  const functionName = nameParts(node.funcname).at(-1) ?? "";
  const given: GivenArgument[] = [];
  const used = new Set<string>();
  for (const arg of node.args ?? []) {
    if (!("NamedArgExpr" in arg)) {
      if (used.size > 0) {
        throw new SqlError("syntax_error", "positional argument cannot follow named argument", {
          position,
        });
      }
      given.push({ name: undefined, value: bindExpression(context, arg) });
      continue;
    }
    const { name = "", arg: value, location } = arg.NamedArgExpr;
    if (used.has(name)) {
      throw new SqlError("syntax_error", `argument name "${name}" used more than once`, {
        position: environment.position(location),
      });
    }
    used.add(name);
    if (value !== undefined) given.push({ name, value: bindExpression(context, value) });
  }
  const names = argumentNames(functionName);
  for (const overload of environment.catalog.functions.functions(functionName)) {
    const placed = placeArguments(overload, names, given);
    if (placed !== undefined) return placed;
  }
  const types = given.map(({ name, value }) => {
    const type = formatType(value.result.type.oid);
    return name === undefined ? type : `${name} => ${type}`;
  });
  throw new SqlError(
    "undefined_function",
    `function ${functionName}(${types.join(", ")}) does not exist`,
    {
      hint: "No function matches the given name and argument types. You might need to add explicit type casts.",
      position,
    },
  );
}

function placeArguments(
  overload: SqlFunction,
  names: readonly string[],
  given: readonly GivenArgument[],
): readonly Expression[] | undefined {
  const { argTypes, defaults } = overload;
  const placed: (Expression | undefined)[] = argTypes.map(() => undefined);
  for (const [at, { name, value }] of given.entries()) {
    const place = name === undefined ? at : names.indexOf(name);
    const type = argTypes[place];
    if (type === undefined || placed[place] !== undefined) return undefined;
    if (!canCoerceImplicitly(value.result.type.oid, type)) return undefined;
    placed[place] = value;
  }
  const firstDefault = argTypes.length - defaults.length;
  const complete = placed.map((value, at): Expression | undefined => {
    if (value !== undefined || at < firstDefault) return value;
    const result = typeRef(argTypes[at] ?? 0);
    return {
      kind: "constant",
      value: defaults[at - firstDefault] ?? null,
      result,
      isDefault: true,
    };
  });
  const known = complete.filter((value) => value !== undefined);
  return known.length === argTypes.length ? known : undefined;
}
