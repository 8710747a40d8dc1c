import { unreachable } from "#base/assert.ts";
import { builtinFunctionRegistry } from "#sql/types/builtin-functions.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Datum } from "#sql/types/datum.ts";
import { defaultFormatSettings, emptyCatalogLookup } from "#sql/types/format-settings.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import type { ScalarFunction } from "#sql/types/function.ts";
import { quoteIdentifier } from "#sql/types/object-names.ts";
import type { FunctionRegistry } from "#sql/types/registry.ts";
import { formatText } from "#sql/types/text-format.ts";
import { formatType, formatUnambiguousType, isArrayType } from "#sql/types/type.ts";
import { typeReference } from "#sql/types/user-type.ts";
import { withOperandInPlace } from "./case-operand.ts";
import { needsParentheses } from "./needs-parentheses.ts";
import { callInWords, spaced } from "./sql-syntax.ts";
import { typeRef } from "./type-ref.ts";
import type {
  AggregateCall,
  Call,
  Case,
  ColumnSlot,
  Expression,
  OuterColumn,
  SortKey,
  Subquery,
  Subscript,
  TypeRef,
} from "./expression.ts";
import { someExpression } from "./expression-walk.ts";
import { functionReference, operatorReference } from "#sql/types/extension-references.ts";

/** How the parts that SQL text cannot say by themselves are shown. */
export interface DeparseStyle {
  column(column: ColumnSlot | OuterColumn): string;
  subquery(subquery: Subquery, style: DeparseStyle): string;
  /** What stands for an expression that the text has another word for; undefined: the expression itself. */
  replace?(expression: Expression, style: DeparseStyle): string | undefined;
  /** Integers of any width without their type. */
  readonly bareIntegers: boolean;
  /** How far in CASE stands, which then has a line for each of its parts; undefined: all is one line. */
  readonly indent?: number;
  /** Without the parentheses that precedence makes needless. */
  readonly isPretty?: boolean;
}

/** For names of computed columns: columns by their bare names. */
const nameStyle: DeparseStyle = {
  column: (column) => quoteIdentifier(column.name),
  subquery: () => "(SubPlan)",
  bareIntegers: false,
};

/** For stored expressions, as PostgreSQL's catalog shows them: tools compare the text. */
export const storedStyle: DeparseStyle = { ...nameStyle, indent: 0 };

/** For people to read. */
export const prettyStyle: DeparseStyle = { ...storedStyle, isPretty: true };

/** Literals are written under fixed settings, so that stored text never depends on a session. */
const literalContext: InputContext = {
  format: defaultFormatSettings,
  transactionTimestamp: 0n,
  catalog: emptyCatalogLookup,
  isStored: true,
};

/** The expression as SQL text in PostgreSQL's canonical form: every operator in parentheses, every literal with its type. */
export function deparse(expression: Expression, style: DeparseStyle = nameStyle): string {
  const show = (child: Expression): string => deparse(child, style);
  const list = (children: readonly Expression[]): string => listed(children.map(show));
  const operand = (child: Expression): string => deparseOperand(child, expression, style);
  const enclosed = (text: string): string => (style.isPretty === true ? text : `(${text})`);
  const replaced = style.replace?.(expression, style);
  if (replaced !== undefined) return replaced;
  switch (expression.kind) {
    case "constant": {
      const { value, written, isUntyped, result } = expression;
      if (written !== undefined) {
        return `${bareConstant(written, result.type.oid)}::${formatUnambiguousType(result.type.oid, result.typmod)}`;
      }
      if (isUntyped !== true) return deparseConstant(value, result, style);
      return typeof value === "string" ? plainLiteral(value) : "NULL::unknown";
    }
    case "parameter":
      return `$${expression.index}`;
    case "column":
    case "outer":
      return style.column(expression);
    case "call":
      return deparseCall(expression, style);
    case "and":
      return enclosed(joinedBy("AND", expression.args.map(operand)));
    case "or":
      return enclosed(joinedBy("OR", expression.args.map(operand)));
    case "not":
      return enclosed(spaced("NOT", operand(expression.arg)));
    case "nullTest": {
      const { arg, negated, isOfWhole } = expression;
      const words = isOfWhole === true ? "DISTINCT FROM NULL" : "NULL";
      const isNot = negated !== (isOfWhole === true);
      return enclosed(`${operand(arg)} IS ${isNot ? "NOT " : ""}${words}`);
    }
    case "booleanTest":
      return enclosed(
        `${operand(expression.arg)} IS ${expression.negated ? "NOT " : ""}${expression.test.toUpperCase()}`,
      );
    case "distinct": {
      const test = `${operand(expression.left)} IS DISTINCT FROM ${operand(expression.right)}`;
      return expression.negated ? enclosed(`NOT (${test})`) : enclosed(test);
    }
    case "case":
      return deparseCase(withOperandInPlace(expression), style);
    case "caseOperand":
      // PostgreSQL's word for it. A whole CASE never shows it.
      return "CASE_TEST_EXPR";
    case "coalesce":
      return `COALESCE(${list(expression.args)})`;
    case "minMax":
      return `${expression.which.toUpperCase()}(${list(expression.args)})`;
    case "in": {
      // An array of arrays has elements of another type.
      if (isArrayIn(expression)) {
        // Written out for each item, nested ones would double the text at each level.
        if (someExpression(expression.arg, (one) => one.kind === "subquery" || isArrayIn(one))) {
          return enclosed(
            `${operand(expression.arg)} ${expression.negated ? "NOT IN" : "IN"} (${list(expression.items)})`,
          );
        }
        const sign = expression.negated ? "<>" : "=";
        const tests = expression.items.map(
          (item) => `(${operand(expression.arg)} ${sign} ${operand(item)})`,
        );
        const word = expression.negated ? "AND" : "OR";
        const [first = "", ...others] = tests;
        return others.reduce((left, test) => enclosed(`${left} ${word} ${test}`), first);
      }
      const items = deparseItems(expression.items, style);
      const sign = operatorReference(
        expression.negated ? "<>" : "=",
        expression.arg.result.type.oid,
      );
      const test = `${sign} ${expression.negated ? "ALL" : "ANY"}`;
      return enclosed(`${operand(expression.arg)} ${test} (${items})`);
    }
    case "arrayComparison": {
      const { array, operator, quantifier } = expression;
      const items =
        array.kind === "array" && array.items.length > 0
          ? deparseItems(array.items, style)
          : show(array);
      return enclosed(
        `${operand(expression.left)} ${operatorText(operator)} ${quantifier.toUpperCase()} (${items})`,
      );
    }
    case "array": {
      const items = `ARRAY[${list(expression.items)}]`;
      return expression.items.length === 0
        ? `${items}::${formatType(expression.result.type.oid)}`
        : items;
    }
    case "row":
      return expression.isCast === true
        ? `ROW(${list(expression.fields)})::${formatType(expression.result.type.oid)}`
        : `ROW(${list(expression.fields)})`;
    case "rowComparison": {
      const { left, operator, right } = expression;
      // One name stands for the operators of all fields, so it has a schema only if they share it.
      const [shared = operator, ...others] = new Set(
        left.map(({ result }) => operatorReference(operator, result.type.oid)),
      );
      return `(ROW(${list(left)}) ${others.length === 0 ? shared : operator} ROW(${list(right)}))`;
    }
    case "subscript":
      return deparseSubscript(expression, style);
    case "field": {
      const { arg, index } = expression;
      const name = expression.name ?? arg.result.type.fields?.[index]?.name ?? `f${index + 1}`;
      const isPart = arg.kind === "field" || arg.kind === "subscript";
      const owner = isPart ? show(arg) : `(${show(arg)})`;
      return `${owner}.${quoteIdentifier(name)}`;
    }
    case "subquery":
      return style.subquery(expression, style);
    default:
      return unreachable(expression);
  }
}

function isArrayIn(expression: Expression): boolean {
  return expression.kind === "in" && isArrayType(expression.arg.result.type.oid);
}

/** What something is compared with: a list of varchar as an array of them, which is then one of texts. */
function deparseItems(items: readonly Expression[], style: DeparseStyle): string {
  const show = (some: readonly Expression[]): string =>
    `ARRAY[${listed(some.map((item) => deparse(item, style)))}]`;
  const plain = items.flatMap((item) => {
    const [arg] = item.kind === "call" && item.syntax === "relabel" ? item.args : [];
    return arg?.result.type.oid === oids.varchar && item.result.type.oid === oids.text ? [arg] : [];
  });
  if (plain.length < items.length) return show(items);
  return style.isPretty === true ? `${show(plain)}::text[]` : `(${show(plain)})::text[]`;
}

/** An operand that stands beside an operator. */
function deparseOperand(operand: Expression, parent: Expression, style: DeparseStyle): string {
  return asOperand(deparse(operand, style), operand, parent, style);
}

function asOperand(
  text: string,
  operand: Expression,
  parent: Expression,
  style: DeparseStyle,
): string {
  return style.isPretty === true && needsParentheses(operand, parent) ? `(${text})` : text;
}

function deparseCase(expression: Case, style: DeparseStyle): string {
  const comparison = expression.branches[0]?.when;
  if (expression.isNullIf === true && comparison?.kind === "call") {
    return `NULLIF(${listed(comparison.args.map((arg) => deparse(arg, style)))})`;
  }
  const { indent } = style;
  const inner = indent === undefined ? style : { ...style, indent: indent + 4 };
  const show = (part: Expression): string => deparse(part, inner);
  const line = (depth: number): string =>
    indent === undefined ? " " : `\n${" ".repeat(indent + depth)}`;
  const operand = operandOf(expression);
  const branches = expression.branches.map(({ when, then }) => {
    const value = operand !== undefined && when.kind === "call" ? when.args[1] : undefined;
    return `${line(4)}${spaced(`${spaced("WHEN", show(value ?? when))} THEN`, show(then))}`;
  });
  const first = operand === undefined ? "CASE" : spaced("CASE", show(operand));
  const otherwise = spaced("ELSE", show(expression.otherwise));
  const text = `${first}${branches.join("")}${line(4)}${otherwise}${line(0)}END`;
  return indent === undefined ? text : line(0) + text;
}

/** CASE x WHEN 1 … is kept as CASE WHEN x = 1 …; this is x. */
function operandOf({ isSimple, branches }: Case): Expression | undefined {
  if (isSimple !== true) return undefined;
  const [first, ...others] = branches.map(({ when }) =>
    when.kind === "call" && when.args.length === 2 ? when.args[0] : undefined,
  );
  if (others.every((one) => one?.result.type.oid === first?.result.type.oid)) return first;
  // Each comparison casts x as it needs, and the cast of the first must not hold for the others.
  const isShared = (part: Expression): boolean =>
    others.every((one) => layersOf(one).includes(part));
  return layersOf(first).find(isShared) ?? first;
}

/** The expression, and what is below each of its casts. */
function layersOf(expression: Expression | undefined): readonly Expression[] {
  if (expression === undefined) return [];
  const isCast =
    expression.kind === "call" && (expression.syntax === "cast" || expression.syntax === "relabel");
  return [expression, ...(isCast ? layersOf(expression.args[0]) : [])];
}

function joinedBy(word: string, operands: readonly string[]): string {
  return operands.reduce((left, right) => spaced(`${left} ${word}`, right));
}

/** With commas between them. */
export function listed(items: readonly string[]): string {
  return items.reduce((list, item) => (list === "" ? item : spaced(`${list},`, item)), "");
}

function deparseSubscript(expression: Subscript, style: DeparseStyle): string {
  const bound = (child: Expression | undefined): string =>
    child === undefined ? "" : deparse(child, style);
  const indexes = expression.indexes.map((index) =>
    index.isSlice ? `[${bound(index.lower)}:${bound(index.upper)}]` : `[${bound(index.upper)}]`,
  );
  const container = deparse(expression.arg, style);
  const { arg } = expression;
  // What is computed later, as an aggregate is, has no slot yet.
  const isColumn = (arg.kind === "column" || arg.kind === "outer") && arg.slot >= 0;
  const isPart = isColumn || arg.kind === "field";
  return `${isPart ? container : `(${container})`}${indexes.join("")}`;
}

/** Those that the call itself has, without the function's defaults. */
export function writtenArguments(args: readonly Expression[]): readonly Expression[] {
  return args.filter((arg) => arg.kind !== "constant" || arg.isDefault !== true);
}

function deparseCall(call: Call, style: DeparseStyle): string {
  const [half] = call.args;
  if (call.syntax === "cast" && half?.kind === "call" && half.isHalfOfCast === true) {
    return deparseCall({ ...call, args: half.args }, style);
  }
  const args = writtenArguments(call.args).map((arg) =>
    call.syntax === "function" ? deparse(arg, style) : deparseOperand(arg, call, style),
  );
  const [first = "", second] = args;
  if (call.chain !== undefined) return deparseChain(call.chain, args);
  switch (call.syntax) {
    case "operator": {
      const text =
        second === undefined
          ? `${operatorText(call.fn)} ${first}`
          : spaced(`${first} ${operatorText(call.fn)}`, second);
      return style.isPretty === true ? text : `(${text})`;
    }
    case "cast":
    case "relabel":
      // Nobody writes this one: operators and functions take any row.
      if (isAnyRow(call.result.type.oid)) return first;
      return `${style.isPretty === true ? first : `(${first})`}::${formatUnambiguousType(call.result.type.oid, call.result.typmod)}`;
    case "domain": {
      const name = typeReference(call.result.domain ?? 0);
      return `${style.isPretty === true ? first : `(${first})`}::${name}`;
    }
    case "function":
      return deparseFunction(call, args, style);
    default:
      return unreachable(call.syntax);
  }
}

function operatorText({ name, argTypes }: ScalarFunction): string {
  return operatorReference(name, argTypes[0]);
}

function isAnyRow(oid: number): boolean {
  return oid === oids.record || oid === oids.recordArray;
}

function deparseChain(operators: readonly ScalarFunction[], args: readonly string[]): string {
  const [first = "", ...others] = args;
  const steps = operators.map((fn, at) => spaced(` ${operatorText(fn)}`, `${others[at] ?? ""})`));
  return "(".repeat(steps.length) + first + steps.join("");
}

const valueFunctions = new Set([
  "CURRENT_TIMESTAMP",
  "CURRENT_DATE",
  "CURRENT_TIME",
  "LOCALTIMESTAMP",
  "LOCALTIME",
  "CURRENT_USER",
  "CURRENT_ROLE",
  "USER",
  "SESSION_USER",
  "CURRENT_CATALOG",
  "CURRENT_SCHEMA",
]);

function deparseFunction(call: Call, args: readonly string[], style: DeparseStyle): string {
  const { name } = call.fn;
  if (valueFunctions.has(name.replace(/\(\d\)$/, ""))) return name;
  if (call.fn.variadic) {
    const last = lastOfVariadic(call, args.at(-1) ?? "");
    return `${quoteIdentifier(name)}(${listed([...args.slice(0, -1), last])})`;
  }
  // To deparse the arguments once more would double the work at each level of nested calls.
  const written = writtenArguments(call.args);
  const show = (arg: Expression): string => args[written.indexOf(arg)] ?? deparse(arg, style);
  if (call.hasSqlSyntax === true) {
    const text = callInWords(call, {
      argument: show,
      // Beside words, PostgreSQL trusts no precedence.
      operand: (arg) => asOperand(show(arg), arg, { ...call, syntax: "cast" }, style),
    });
    if (text !== undefined) return text;
  }
  return `${functionReference(call.fn)}(${listed(call.named === undefined ? args : namedArguments(call, show))})`;
}

let builtIn: FunctionRegistry | undefined;

/** An array in the last place may be one argument, or hold all the remaining ones. */
function lastOfVariadic({ fn, args }: Call, text: string): string {
  if (fn.spreadsLast === true) return spaced("VARIADIC", text);
  builtIn ??= builtinFunctionRegistry();
  const declared = builtIn.functions(fn.name).find((one) => one.variadic);
  if (declared === undefined || declared.argTypes.at(-1) === oids.any) return text;
  const last = args.at(-1);
  const [item] = last?.kind === "array" ? last.items : [];
  const isList = item !== undefined && !isArrayType(item.result.type.oid);
  return isList ? text.slice("ARRAY[".length, -1) : spaced("VARIADIC", text);
}

/** Those without a name come first. */
function namedArguments(
  { args, named = [] }: Call,
  show: (arg: Expression) => string,
): readonly string[] {
  const unnamed = args.filter((_, at) => !named.some((one) => one.at === at));
  return [
    ...writtenArguments(unnamed).map(show),
    ...named.flatMap(({ name, at }) => {
      const arg = args[at];
      return arg === undefined ? [] : [`${quoteIdentifier(name)} => ${show(arg)}`];
    }),
  ];
}

/** Before a cast that says the type. */
function bareConstant(value: Datum, oid: number): string {
  const text = deparseConstant(value, typeRef(oid), storedStyle);
  const type = `::${formatUnambiguousType(oid, -1)}`;
  return text.endsWith(type) ? text.slice(0, -type.length) : text;
}

function deparseConstant(value: Datum, type: TypeRef, style: DeparseStyle): string {
  const oid = type.type.oid;
  // An interval is read with its fields and digits, which its text no longer needs.
  const typeName = formatUnambiguousType(oid, oid === oids.interval ? -1 : type.typmod);
  if (value === null) return oid === oids.unknown ? "NULL" : `NULL::${typeName}`;
  if (typeof value === "boolean" && oid === oids.bool) return value ? "true" : "false";
  if (oid === oids.unknown) return plainLiteral(String(value));
  const text = formatText(oid, value, literalContext);
  const isInteger = oid === oids.int4 || (style.bareIntegers && type.type.category === "N");
  if (isInteger && /^\d+$/.test(text)) return text;
  if (oid === oids.numeric && /^\d*\.\d+$/.test(text) && type.typmod === -1) return text;
  return `${plainLiteral(text)}::${typeName}`;
}

/** Nobody reads a plan's name for more than so many nodes, and writing it would take longer than binding them. */
const labelNodesMax = 1_000;

/** What plans call the result of an aggregate. */
export function aggregateLabel(name: string, call: AggregateCall): string {
  let nodes = 0;
  const isLong = call.args.some((arg) => someExpression(arg, () => ++nodes > labelNodesMax));
  return isLong ? `${name}(…)` : deparseAggregate(name, call);
}

/** `count(*)`, `sum(DISTINCT x) FILTER (WHERE …)`. */
export function deparseAggregate(
  name: string,
  call: AggregateCall,
  style: DeparseStyle = storedStyle,
  sortKeys = (keys: readonly SortKey[]) => keys.map((key) => deparseSortKey(key, style)).join(", "),
): string {
  const isOrderedSet = call.fn.orderedSet !== undefined;
  const written = isOrderedSet ? call.args.slice(0, -call.orderBy.length) : call.args;
  const args = written.map((arg) => deparse(arg, style)).join(", ");
  const orderBy = call.orderBy.length === 0 ? "" : ` ORDER BY ${sortKeys(call.orderBy)}`;
  const filter = call.filter === undefined ? "" : ` FILTER (WHERE ${deparse(call.filter, style)})`;
  if (isOrderedSet) return `${name}(${args}) WITHIN GROUP (${orderBy.trimStart()})${filter}`;
  const inner = call.args.length === 0 ? "*" : `${call.distinct ? "DISTINCT " : ""}${args}`;
  return `${name}(${inner}${orderBy})${filter}`;
}

export function deparseSortKey(key: SortKey, style: DeparseStyle): string {
  const direction = key.descending ? " DESC" : "";
  const nulls =
    key.nullsFirst === key.descending ? "" : key.nullsFirst ? " NULLS FIRST" : " NULLS LAST";
  return `${deparse(key.expression, style)}${direction}${nulls}`;
}

/** A backslash stands for itself: standard_conforming_strings is always on. */
function plainLiteral(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}
