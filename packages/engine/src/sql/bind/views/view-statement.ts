import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { ViewDescriptor } from "#catalog/view.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import type { SkippedObjects } from "#sql/bind/statement.ts";

/** Statements about views. */
export type ViewStatement =
  | CreateViewStatement
  | AlterViewStatement
  | DropViewStatement
  | RefreshViewStatement;

/** CREATE [OR REPLACE] VIEW. The schema exists, and the query is ready to be stored. */
export interface CreateViewStatement extends Pick<
  ViewDescriptor,
  "name" | "columns" | "query" | "checkOption" | "options"
> {
  readonly kind: "createView";
  readonly schema: string;
  /** The view that it takes the place of. */
  readonly replaced: ViewDescriptor | undefined;
  /** It is temporary only because what it reads is. */
  readonly becomesTemporary: boolean;
}

export interface AlterViewStatement extends SkippedObjects {
  readonly kind: "alterView";
  /** Undefined: IF EXISTS on a view that is not there. */
  readonly view: ViewDescriptor | undefined;
  readonly change: Partial<ViewDescriptor>;
  /** As in the command tag: a view can be altered as if it were a table. */
  readonly command: "ALTER VIEW" | "ALTER TABLE";
}

/** REFRESH MATERIALIZED VIEW. */
export interface RefreshViewStatement {
  readonly kind: "refreshView";
  readonly table: TableDescriptor;
  readonly plan: QueryPlan;
  readonly withData: boolean;
}

/** DROP VIEW, and DROP MATERIALIZED VIEW, whose rows are those of a table. */
export interface DropViewStatement extends SkippedObjects {
  readonly kind: "dropView";
  readonly views: readonly (
    | { readonly kind: "view"; readonly view: ViewDescriptor }
    | { readonly kind: "materialized view"; readonly view: TableDescriptor }
  )[];
  readonly isMaterialized: boolean;
  readonly cascade: boolean;
}
