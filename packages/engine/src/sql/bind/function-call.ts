import { SqlError } from "#base/errors.ts";
import type { FuncCall, Node } from "#sql/parse/ast.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { ScalarFunction } from "#sql/types/function.ts";
import { resolveFunction } from "#sql/types/resolve.ts";
import type { ResolvedCall } from "#sql/types/resolve.ts";
import { formatType } from "#sql/types/type.ts";
import { commonDomain } from "./common-type.ts";
import { coerceArgument, ofAnyType, resolveUnknown } from "./coerce.ts";
import { isOfExtension } from "#sql/types/extensions.ts";
import { nameParts } from "./environment.ts";
import type { Environment } from "./environment.ts";
import { isExtensionFunction } from "./extension.ts";
import { bindExpression } from "./expression-binding.ts";
import type { Call, Expression, TypeRef } from "./expression.ts";
import type { BindContext } from "./bind-context.ts";
import { bindNamedArguments, hasNamedArguments } from "./named-arguments.ts";
import { requireSchema } from "./named-type.ts";
import { arrayOf, itemOf, typeRef } from "./type-ref.ts";

/** The bare name. Functions live in pg_catalog, those of extensions in the schema that was chosen for them. */
export function functionName(
  context: BindContext,
  node: FuncCall,
  position: number | undefined,
): string {
  const { environment } = context;
  const parts = nameParts(node.funcname);
  const schema = parts.length > 1 ? parts.at(-2) : undefined;
  const name = parts.at(-1) ?? "";
  const isKnown =
    schema === undefined ||
    schema === "pg_catalog" ||
    schema === "information_schema" ||
    isExtensionFunction(environment, schema, name);
  if (isKnown) return name;
  requireSchema(environment, schema, position);
  const types = bindArguments(context, node).map((arg) => formatType(arg.result.type.oid));
  const call = `${parts.join(".")}(${types.join(", ")})`;
  throw new SqlError("undefined_function", `function ${call} does not exist`, {
    hint: "No function matches the given name and argument types. You might need to add explicit type casts.",
    position,
  });
}

export function bindArguments(context: BindContext, node: FuncCall): readonly Expression[] {
  const { args = [] } = node;
  if (hasNamedArguments(args)) return bindNamedArguments(context, node);
  return args.map((arg: Node) => bindExpression(context, arg));
}

export interface CallRequest {
  readonly name: string;
  readonly args: readonly Expression[];
  readonly node: FuncCall;
  readonly position: number | undefined;
}

export function resolveCall(environment: Environment, request: CallRequest): ResolvedCall {
  const { name, args, node, position } = request;
  const resolved = resolveFunction(
    environment.catalog.functions,
    name,
    args.map((arg) => arg.result.type.oid),
    { variadicArray: node.func_variadic === true, position },
  );
  const version = resolved.function.sinceClusterVersion;
  if (version !== undefined) environment.needVersion(version, `calls of ${name}`);
  if (resolved.function.readsCatalog === true || isOfExtension(resolved.function)) {
    environment.readsNames = true;
  }
  return resolved;
}

/** The arguments as the function wants them: coerced, defaults added, variadic ones gathered. */
export function prepareArguments(
  environment: Environment,
  resolved: ResolvedCall,
  args: readonly Expression[],
): readonly Expression[] {
  const coerced = args.map((arg, index) => {
    const declared = resolved.declaredTypes?.[index];
    if (declared === oids.any) return ofAnyType(environment, arg);
    const oid = resolved.argTypes[index] ?? oids.any;
    // Polymorphic functions take a domain for a type of its own.
    const isOfDomain = arg.result.domain !== undefined && arg.result.type.oid === oid;
    if (isOfDomain && (declared === oids.anyarray || isOfAnyItem(declared))) return arg;
    return resolveUnknown(environment, coerceArgument(environment, arg, oid));
  });
  resolved.defaultArgs.forEach((value, index) => {
    const oid = resolved.argTypes[args.length + index] ?? oids.text;
    coerced.push({ kind: "constant", value, result: typeRef(oid), isDefault: true });
  });
  if (resolved.variadicFrom === undefined) return coerced;
  const gathered = coerced.slice(resolved.variadicFrom);
  return [
    ...coerced.slice(0, resolved.variadicFrom),
    { kind: "array", items: gathered, result: typeRef(resolved.variadicArrayType) },
  ];
}

/** What the call gives. Polymorphic functions know domains: the first value of a window is of the argument's domain. */
export function resultOf(resolved: ResolvedCall, args: readonly Expression[]): TypeRef {
  const plain = typeRef(resolved.returnType);
  const { declaredTypes = [], declaredReturnType } = resolved;
  const isArray = declaredReturnType === oids.anyarray;
  if (!isArray && !isOfAnyItem(declaredReturnType)) return plain;
  const items = args.flatMap(({ result }, index) => {
    const declared = declaredTypes[index];
    if (declared === oids.anyarray) return [itemOf(result)];
    return isOfAnyItem(declared) ? [result] : [];
  });
  const domain = commonDomain(items);
  if (domain === undefined) return plain;
  return isArray ? arrayOf(domain) : domain;
}

function isOfAnyItem(oid: number | undefined): boolean {
  return oid === oids.anyelement || oid === oids.anynonarray;
}

export function scalarCall(
  environment: Environment,
  call: {
    readonly fn: ScalarFunction;
    readonly resolved: ResolvedCall;
    readonly args: readonly Expression[];
    readonly position: number | undefined;
    readonly hasSqlSyntax?: boolean;
    readonly named?: Call["named"];
  },
): Expression {
  return {
    kind: "call",
    ...(call.hasSqlSyntax === true && { hasSqlSyntax: true }),
    ...(call.named && { named: call.named }),
    fn: call.fn,
    args: prepareArguments(environment, call.resolved, call.args),
    syntax: "function",
    result: resultOf(call.resolved, call.args),
    position: call.position,
  };
}
