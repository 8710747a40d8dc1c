import type { IndexDescriptor } from "#catalog/descriptor.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { ScanPlan, TermSearch } from "#sql/bind/query-plan.ts";
import { variesWithin } from "#sql/bind/volatility.ts";
import { oids } from "#sql/types/builtin-types.ts";
import {
  isLongArray,
  termClass,
  type TermClass,
  type TermOperator,
} from "#sql/types/index-terms.ts";
import { getType } from "#sql/types/type.ts";
import { conjunctsOf } from "./conjuncts.ts";
import { readsOnly } from "./expression-facts.ts";
import { hasAllRows } from "./index-conditions.ts";
import { keyParts, type KeyParts } from "./key-parts.ts";

/** The same condition with its sides exchanged. */
const commuted: Readonly<Partial<Record<string, TermOperator>>> = {
  "@>": "<@",
  "<@": "@>",
  "&&": "&&",
  "=": "=",
  "@@": "@@",
  "%": "%",
  "<%": "%>",
  "<<%": "%>>",
};

/** Reads the scan through the GIN index that answers most of its conditions; undefined: none answers any. */
export function searchTerms(scan: ScanPlan): ScanPlan | undefined {
  let best: { readonly index: IndexDescriptor; readonly terms: readonly TermSearch[] } | undefined;
  for (const index of scan.table.secondaryIndexes) {
    if (index.method !== "gin") continue;
    const terms = searchesOf(scan, index);
    if (terms.length === 0 || !hasAllRows(scan, index)) continue;
    // Of two indexes that answer the same, the smaller one is meant for it.
    const lead = terms.length - (best?.terms.length ?? 0);
    const isSmaller = index.columnIds.length < (best?.index.columnIds.length ?? 0);
    if (lead > 0 || (lead === 0 && isSmaller)) best = { index, terms };
  }
  // The filter keeps the conditions: rows that have the terms may not satisfy them.
  return (
    best && { ...scan, indexId: best.index.id, constraint: { equalities: [], terms: best.terms } }
  );
}

function searchesOf(scan: ScanPlan, index: IndexDescriptor): readonly TermSearch[] {
  const parts = keyParts(scan, index);
  return conjunctsOf(scan.filter).flatMap((condition) => {
    if (condition.kind !== "call" || condition.syntax !== "operator") return [];
    const [left, right] = condition.args;
    if (left === undefined || right === undefined) return [];
    const { name } = condition.fn;
    const search =
      searchOf(left, name, right, { index, parts }) ??
      searchOf(right, commuted[name] ?? "", left, { index, parts });
    return search === undefined ? [] : [{ ...search, condition }];
  });
}

function searchOf(
  indexed: Expression,
  operator: string,
  value: Expression,
  { index, parts }: { readonly index: IndexDescriptor; readonly parts: KeyParts },
): Omit<TermSearch, "condition"> | undefined {
  const id = parts.idOf(indexed);
  const column = id === undefined ? -1 : index.columnIds.indexOf(id);
  const typeOid = id === undefined ? undefined : parts.typeOf(id);
  if (column === -1 || typeOid === undefined) return undefined;
  const terms = termClass(typeOid, index.columnOrders?.[column]?.operatorClass);
  if (!isAnswered(operator, terms)) return undefined;
  if (!readsOnly(value, () => false) || variesWithin(value)) return undefined;
  if (!hasSameTerms(typeOid, value.result.type.oid)) return undefined;
  if (value.kind === "constant" && value.value !== null && !isLongArray(value.value)) {
    // A condition that nearly all rows satisfy is no way to find them.
    const wanted = terms.wantedBy(operator, value.value);
    if (wanted.mode === "all" && wanted.terms.size === 0) return undefined;
  }
  return { column, operator, value };
}

function isAnswered(operator: string, { operators }: TermClass): operator is TermOperator {
  return operators.some((one) => one === operator);
}

/** Whether equal elements of both arrays are one term. What is asked of jsonb and its like has types of its own. */
function hasSameTerms(indexedOid: number, valueOid: number): boolean {
  if (getType(indexedOid).category === "U") return true;
  const elementOf = (typeOid: number): number => {
    const { elementOid } = getType(typeOid);
    return elementOid === oids.varchar ? oids.text : elementOid;
  };
  return elementOf(indexedOid) === elementOf(valueOid);
}
