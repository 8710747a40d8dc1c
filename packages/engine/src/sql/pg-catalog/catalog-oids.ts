/** Oids of the catalogs that other catalogs refer to. */
export const catalogOids = {
  pgClass: 1259,
  pgConstraint: 2606,
  pgNamespace: 2615,
  pgType: 1247,
  pgOpclass: 2616,
  pgOpfamily: 2753,
  pgProc: 1255,
  pgRewrite: 2618,
  pgAttrdef: 2604,
  pgExtension: 3079,
  pgLanguage: 2612,
  pgDatabase: 1262,
} as const;

/** The query of a view is a rule to PostgreSQL, which has an oid of its own: this and that of the view together. */
export const firstRuleOid = 2_000_000_000;

/** So many oids are set aside for the defaults of each table. */
export const defaultOidsEach = 2_048;

/** A default is found by its table and column; its oid only has to be its own. */
export function defaultOid(
  table: { readonly id: number },
  column: { readonly id: number },
): number {
  return (table.id * defaultOidsEach + column.id) % 2 ** 32;
}
