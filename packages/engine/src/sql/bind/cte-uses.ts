import type { CommonTableExpr, Node, RangeVar, SelectStmt, WithClause } from "#sql/parse/ast.ts";

/** Places where more rows may give fewer, in the words of PostgreSQL's errors. */
type Enclosure = "a subquery" | "an outer join" | "INTERSECT" | "EXCEPT";

/** A name in FROM that may mean a WITH query around the tree. */
export interface NameUse {
  readonly relation: RangeVar;
  readonly within: Enclosure | undefined;
}

/** The first `count` queries of a WITH clause within the tree are in sight, and hide others of their names. */
interface Hiding {
  readonly places: ReadonlyMap<string | undefined, number>;
  readonly count: number;
  readonly outer: Hiding | undefined;
}

interface Visit {
  readonly value: unknown;
  readonly within: Enclosure | undefined;
  readonly hiding: Hiding | undefined;
}

export function ctesOf(clause: WithClause | undefined): readonly CommonTableExpr[] {
  return (clause?.ctes ?? []).flatMap((node) =>
    "CommonTableExpr" in node ? [node.CommonTableExpr] : [],
  );
}

/** The names without a schema that a syntax tree reads and does not define itself, in the order of the text. */
export function nameUses(tree: unknown): readonly NameUse[] {
  const uses: NameUse[] = [];
  // Long chains of operators nest too deep for a recursion.
  const ahead: Visit[] = [{ value: tree, within: undefined, hiding: undefined }];
  for (let visit = ahead.pop(); visit !== undefined; visit = ahead.pop()) {
    const { value, within } = visit;
    if (typeof value !== "object" || value === null) continue;
    const node = value as Node;
    if ("RangeVar" in node) {
      const { schemaname, relname } = node.RangeVar;
      if (schemaname === undefined && !isHidden(relname, visit.hiding)) {
        uses.push({ relation: node.RangeVar, within });
      }
      continue;
    }
    let { hiding } = visit;
    const { withClause } = value as SelectStmt;
    if (withClause !== undefined) {
      const ctes = ctesOf(withClause);
      const places = new Map(ctes.map(({ ctename }, at) => [ctename, at]));
      hiding = { places, count: ctes.length, outer: hiding };
      for (const [at, { ctequery }] of ctes.entries()) {
        const seen = withClause.recursive === true ? hiding : { ...hiding, count: at };
        ahead.push({ value: ctequery, within, hiding: seen });
      }
    }
    for (const key in value) {
      const inner = (value as Readonly<Record<string, unknown>>)[key];
      if (typeof inner !== "object" || skipped.has(key)) continue;
      const enclosure = key === "subselect" ? "a subquery" : (within ?? enclosureOf(value, key));
      ahead.push({ value: inner, within: enclosure, hiding });
    }
  }
  return uses.sort((one, other) => (one.relation.location ?? 0) - (other.relation.location ?? 0));
}

/** FOR UPDATE OF names aliases, and the others cannot contain a query. */
const skipped: ReadonlySet<string> = new Set([
  "withClause",
  "lockingClause",
  "A_Const",
  "ColumnRef",
]);

function isHidden(name: string | undefined, innermost: Hiding | undefined): boolean {
  for (let hiding = innermost; hiding !== undefined; hiding = hiding.outer) {
    if ((hiding.places.get(name) ?? Infinity) < hiding.count) return true;
  }
  return false;
}

/** What it means for a part to be that side of a join or of a set operation. */
function enclosureOf(
  { jointype, op, all }: { readonly jointype?: string } & Pick<SelectStmt, "op" | "all">,
  side: string,
): Enclosure | undefined {
  if (side !== "larg" && side !== "rarg") return undefined;
  const padding = side === "larg" ? "JOIN_RIGHT" : "JOIN_LEFT";
  if (jointype === "JOIN_FULL" || jointype === padding) return "an outer join";
  if (op === "SETOP_INTERSECT" && all === true) return "INTERSECT";
  return op === "SETOP_EXCEPT" && (all === true || side === "rarg") ? "EXCEPT" : undefined;
}
