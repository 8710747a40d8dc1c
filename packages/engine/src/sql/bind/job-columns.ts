import { oids } from "#sql/types/builtin-types.ts";
import type { OutputColumn } from "./query-plan.ts";
import { outputColumn, typeRef } from "./type-ref.ts";

/** What SHOW JOBS answers: one row a job, those that are over first. */
export const jobColumns: readonly OutputColumn[] = (
  [
    ["job_id", oids.int8],
    ["kind", oids.text],
    ["description", oids.text],
    ["status", oids.text],
    ["rows_done", oids.int8],
    ["rows_total", oids.int8],
    ["rows_per_second", oids.int8],
    ["seconds_left", oids.int8],
    ["user_name", oids.text],
    ["application_name", oids.text],
    ["node_id", oids.int8],
    ["started_at", oids.timestamptz],
    ["finished_at", oids.timestamptz],
    ["error", oids.text],
  ] as const
).map(([name, oid]) => outputColumn(typeRef(oid), name));
