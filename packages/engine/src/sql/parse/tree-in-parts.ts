import type { Node, ParseResult, SelectStmt } from "libpg-query";
import type { Steps } from "#base/steps.ts";
import { treeOfAnyText } from "./grammar-job.ts";
import { parseTree, treeSteps, type GrammarResult } from "./grammar.ts";
import { findStretches, type Link, type Stretch } from "./chain-stretches.ts";

/** The grammar takes a few milliseconds for so many characters. */
const stretchLengthMin = 4_096;

/** How the terms of a chain become a statement of their own, and what takes their place in the rest of the text. */
const forms: Readonly<Record<Link, { head: string; tail: string; standIn: string }>> = {
  or: { head: "SELECT 1 OR ", tail: "", standIn: " $1" },
  and: { head: "SELECT 1 AND ", tail: "", standIn: " $1" },
  when: { head: "SELECT CASE WHEN ", tail: "\nEND", standIn: " $1 THEN 1" },
  ",": { head: "SELECT 1 IN (", tail: "\n)", standIn: " $1" },
  select: { head: "SELECT 1, ", tail: "", standIn: " $1" },
  values: { head: "VALUES (1), ", tail: "", standIn: "($1)" },
  with: { head: "WITH a AS (SELECT), ", tail: "\nSELECT", standIn: " a AS (SELECT)" },
  union: { head: "SELECT UNION ", tail: "", standIn: " SELECT $1" },
};

/** The field of a query that has the terms of such a list. */
const listFields = { select: "targetList", values: "valuesLists", with: "withClause" } as const;

/** The fields of a tree that hold places in the text, in bytes; -1 is no place. */
export const placeFields: ReadonlySet<string> = new Set([
  "location",
  "name_location",
  "list_start",
  "list_end",
  "rexpr_list_start",
  "rexpr_list_end",
]);

interface Terms {
  readonly link: Link;
  /** Of a UNION there is one: its queries, behind one more that stands for all before them. */
  readonly nodes: readonly Node[];
}

/**
 * The same as `treeSteps`, error or tree. The grammar works in one go, at five microseconds for each term of a chain,
 * so it gets the stretches of long chains one by one, and then the text with blanks in their place.
 */
export function* treeInParts(text: string, lengthMin = stretchLengthMin): Steps<GrammarResult> {
  if (text.length < 2 * lengthMin) return yield* treeSteps(text);
  const termsByPlace = new Map<number, Terms>();
  const rest: string[] = [];
  /** Characters that the rest has more than the text, in front of each stand-in's end. */
  const surpluses: {
    readonly restStart: number;
    readonly restEnd: number;
    readonly characters: number;
  }[] = [];
  let [copied, bytes, characters, takenLength] = [0, 0, 0, 0];
  for (const stretch of yield* findStretches(text, lengthMin)) {
    const between = text.slice(copied, stretch.start);
    const own = text.slice(stretch.start, stretch.end);
    const startByte = bytes + Buffer.byteLength(between);
    const { link } = stretch;
    const nodes =
      own.length < forms[link].standIn.length + 1 ? undefined : termsOf(text, stretch, startByte);
    yield;
    // What is wrong with these terms, the grammar will say in their place.
    if (nodes === undefined) continue;
    const ownBytes = Buffer.byteLength(own);
    rest.push(between, forms[link].standIn.padEnd(ownBytes));
    takenLength += own.length;
    termsByPlace.set(startByte + 1, { link, nodes });
    [copied, bytes] = [stretch.end, startByte + ownBytes];
    characters += characterCount(between) + ownBytes;
    surpluses.push({
      restStart: characters - ownBytes,
      restEnd: characters,
      characters: ownBytes - characterCount(own),
    });
  }
  if (termsByPlace.size === 0) return yield* treeOfAnyText(text);
  const result = yield* treeOfAnyText(
    [...rest, text.slice(copied)].join(""),
    text.length - takenLength,
  );
  if (result.error === undefined) {
    yield;
    return (yield* graft(result.tree, termsByPlace)) ? result : yield* treeOfAnyText(text);
  }
  const { message, position } = result.error;
  if (position === undefined) return result;
  // The error may be a stand-in's.
  const isInStandIn = surpluses.some(
    ({ restStart, restEnd }) => position > restStart && position <= restEnd + 1,
  );
  if (isInStandIn || message.includes('"$1"')) return yield* treeOfAnyText(text);
  const before = surpluses.filter(({ restEnd }) => restEnd < position);
  const surplus = before.reduce((sum, each) => sum + each.characters, 0);
  return { error: { message, position: position - surplus } };
}

function characterCount(text: string): number {
  return text.length - (text.match(/[\ud800-\udbff]/g)?.length ?? 0);
}

/** With their places in the whole text. Undefined unless the stretch is terms of its chain and nothing else. */
function termsOf(text: string, stretch: Stretch, startByte: number): readonly Node[] | undefined {
  const { link, start, end } = stretch;
  const { head, tail } = forms[link];
  const query = onlyQueryOf(parseTree(head + text.slice(start, end) + tail).tree);
  const terms = query && termsIn(query, link);
  if (terms !== undefined) shiftPlaces(terms, startByte - head.length);
  return terms;
}

function onlyQueryOf(tree: ParseResult | undefined): SelectStmt | undefined {
  const [first, second] = tree?.stmts ?? [];
  // A statement has a length if a semicolon ends it.
  if (first?.stmt === undefined || first.stmt_len !== undefined || second !== undefined)
    return undefined;
  return "SelectStmt" in first.stmt ? first.stmt.SelectStmt : undefined;
}

/** What the query of a form has besides its head. */
function termsIn(query: SelectStmt, link: Link): readonly Node[] | undefined {
  const hasOnly = (...fields: readonly string[]): boolean =>
    Object.keys(query).every(
      (name) => name === "op" || name === "limitOption" || fields.includes(name),
    );
  if (link === "union") return hasOnly("all", "larg", "rarg") ? [{ SelectStmt: query }] : undefined;
  if (link === "select" || link === "values" || link === "with") {
    const fields = link === "with" ? query.withClause : query;
    return hasOnly(listFields[link]) ? listOf(fields ?? {}, link)?.slice(1) : undefined;
  }
  const [target, other] = query.targetList ?? [];
  if (target === undefined || other !== undefined || !hasOnly("targetList")) return undefined;
  const value =
    "ResTarget" in target && target.ResTarget.name === undefined ? target.ResTarget.val : undefined;
  const nodes = value && chainOf(value, link);
  return link === "or" || link === "and" ? nodes?.slice(1) : nodes;
}

/** A query, or its WITH clause. The sides of a UNION are not wrapped in a node, so these are known by their fields. */
type Lists = Pick<SelectStmt, "targetList" | "valuesLists"> & { readonly ctes?: Node[] };

function listOf(fields: Lists, link: Link): Node[] | undefined {
  if (link === "select") return fields.targetList;
  if (link === "values") return fields.valuesLists;
  return link === "with" ? fields.ctes : undefined;
}

/** The terms of a node, if it is a chain of that link. */
function chainOf(node: Node, link: Link): Node[] | undefined {
  if ("BoolExpr" in node) {
    const { boolop, args } = node.BoolExpr;
    return boolop === `${link.toUpperCase()}_EXPR` ? args : undefined;
  }
  if ("CaseExpr" in node) return link === "when" ? node.CaseExpr.args : undefined;
  if (link !== ",") return undefined;
  if ("A_ArrayExpr" in node) return node.A_ArrayExpr.elements;
  const list = "A_Expr" in node && node.A_Expr.kind === "AEXPR_IN" ? node.A_Expr.rexpr : undefined;
  return list !== undefined && "List" in list ? list.List.items : undefined;
}

function shiftPlaces(nodes: readonly Node[], bytes: number): void {
  const ahead: unknown[] = [...nodes];
  while (ahead.length > 0) {
    const fields = ahead.pop() as Record<string, unknown>;
    for (const name in fields) {
      const value = fields[name];
      if (typeof value === "object") ahead.push(value);
      else if (typeof value === "number" && value >= 0 && placeFields.has(name)) {
        fields[name] = value + bytes;
      }
    }
  }
}

const links: readonly Link[] = ["or", "and", "when", ",", "select", "values", "with"];

/** Puts the terms where their stand-ins are. False if one of those is no term of such a chain, or the grammar has copied it. */
function* graft(tree: ParseResult, termsByPlace: ReadonlyMap<number, Terms>): Steps<boolean> {
  const chains: { readonly link: Link; readonly nodes: Node[] }[] = [];
  const unions: SelectStmt[] = [];
  // Long chains of operators nest too deep for a recursion.
  const ahead: unknown[] = [tree.stmts];
  for (let count = 1; ahead.length > 0; count++) {
    if (count % 4_096 === 0) yield;
    const value = ahead.pop();
    if (typeof value !== "object" || value === null) continue;
    for (const link of links) {
      const nodes = chainOf(value as Node, link) ?? listOf(value, link);
      if (nodes !== undefined) chains.push({ link, nodes });
    }
    if ("rarg" in value && "op" in value && value.op === "SETOP_UNION")
      unions.push(value as SelectStmt);
    for (const inner of Object.values(value) as readonly unknown[]) ahead.push(inner);
  }
  const found = new Set<Terms>();
  for (const union of unions) {
    const [target] = union.rarg?.targetList ?? [];
    const terms = target && termsByPlace.get(standInPlace(target) - "SELECT ".length);
    const [queries] = terms?.link === "union" ? terms.nodes : [];
    if (terms === undefined || queries === undefined || !("SelectStmt" in queries)) continue;
    if (found.has(terms)) return false;
    if (graftUnion(union, queries.SelectStmt)) found.add(terms);
  }
  for (const { link, nodes } of chains) {
    for (const node of nodes.splice(0)) {
      const terms = termsByPlace.get(standInPlace(node));
      if (terms?.link !== link) {
        nodes.push(node);
        continue;
      }
      if (found.has(terms)) return false;
      found.add(terms);
      // The keyword of the first stands in front of the stretch.
      const [first] = terms.nodes;
      if (first !== undefined && "CaseWhen" in first && "CaseWhen" in node) {
        Object.assign(first.CaseWhen, { location: node.CaseWhen.location });
      }
      nodes.push(...terms.nodes);
    }
  }
  return found.size === termsByPlace.size;
}

/** Makes `before UNION stand-in` into `before UNION queries`. False if it is more than that. */
function graftUnion(union: SelectStmt, queries: SelectStmt): boolean {
  const { larg, rarg: _, op: __, limitOption: ___, ...clauses } = union;
  if (larg === undefined || Object.keys(clauses).length > 0) return false;
  let first = queries;
  while (first.larg?.larg !== undefined) first = first.larg;
  first.larg = larg;
  // The fields keep the order that the grammar gives them.
  for (const name of Object.keys(union)) Reflect.deleteProperty(union, name);
  Object.assign(union, queries);
  return true;
}

/** -1 for what cannot be one. */
function standInPlace(node: Node): number {
  if ("CommonTableExpr" in node) return node.CommonTableExpr.location ?? -1;
  let inner: Node | undefined = node;
  if ("CaseWhen" in node) inner = node.CaseWhen.expr;
  else if ("ResTarget" in node) inner = node.ResTarget.val;
  else if ("List" in node) inner = node.List.items?.[0];
  return inner !== undefined && "ParamRef" in inner ? (inner.ParamRef.location ?? -1) : -1;
}
