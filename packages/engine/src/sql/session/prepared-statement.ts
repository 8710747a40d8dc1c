import type { OutputColumn } from "#sql/bind/query-plan.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import type { PlannedQuery } from "./planned-query.ts";
import type { SharedStatement } from "./shared-plans.ts";

/** A statement under a name, with its parameter types decided. */
export interface PreparedStatement {
  readonly name: string;
  /** Undefined: a text without a statement. With `shared`, it is that of another text of the shape. */
  readonly parsed: ParsedStatement | undefined;
  /** Its first plan is that of its shape, which takes its constants as parameters. Later plans do not look at those. */
  readonly shared?: SharedStatement | undefined;
  readonly text: string;
  readonly parameterTypeOids: readonly number[];
  /** Undefined when the statement returns no rows. Never changes: clients were told. */
  readonly columns: readonly OutputColumn[] | undefined;
  /** The newest plan of a query; others are bound each time. */
  planned: PlannedQuery | undefined;
  /** Under which `planned` was made. Under another, the same names may be those of other tables. */
  searchPath: string;
  /** The catalog has changed, and the statement does not mean any longer what the client was told. */
  isOutdated: boolean;
  readonly kind: "query" | "utility" | "empty";
  readonly preparedAt: bigint;
  /** By PREPARE rather than by the protocol. */
  readonly isFromSql: boolean;
}
