import { oids } from "#sql/types/builtin-types.ts";
import type { VirtualTableDescriptor } from "./virtual-table.ts";

/**
 * A sequence of numbers. Its numbers are in a record of their own (`sql/execute/sequences/sequence-state.ts`), so that
 * nodes can take some without a schema change.
 *
 * - `min` ≤ `start` ≤ `max`, and `increment` is not 0. These are int8s in decimal: JSON has no integers of that size.
 * - `id` is its oid in pg_class.
 */
export interface SequenceDescriptor {
  readonly id: number;
  readonly schemaId: number;
  /** Denormalised for messages. */
  readonly schemaName: string;
  readonly name: string;
  readonly owner: string;
  readonly comment: string | undefined;
  /** int2, int4 or int8. */
  readonly typeOid: number;
  readonly start: string;
  readonly increment: string;
  readonly min: string;
  readonly max: string;
  /** As declared with CACHE; nodes take more at a time where numbers go fast. */
  readonly cache: string;
  readonly cycle: boolean;
  readonly ownedBy: SequenceOwner | undefined;
  /** How often its numbers have begun anew. Blocks that nodes took before count no more. */
  readonly restarts: number;
}

/** The column that the sequence numbers, and goes with. */
export interface SequenceOwner {
  readonly tableId: number;
  readonly columnId: number;
  /** It is part of an identity column, and can only be changed with it. */
  readonly isIdentity: boolean;
}

const counting = [
  "typeOid",
  "start",
  "increment",
  "min",
  "max",
  "cache",
  "cycle",
  "restarts",
] as const;

/** Whether two versions of a sequence differ at most in name, schema, owner and comment. */
export function countsAlike(one: SequenceDescriptor, other: SequenceDescriptor): boolean {
  return counting.every((rule) => one[rule] === other[rule]);
}

/** What SELECT … FROM a sequence shows, in its one row. */
export function sequenceRelation({
  id,
  schemaName,
  name,
}: SequenceDescriptor): VirtualTableDescriptor {
  const column = (columnName: string, oid: number) => ({
    name: columnName,
    type: { oid, typmod: -1 },
    notNull: true,
  });
  const columns = [
    column("last_value", oids.int8),
    column("log_cnt", oids.int8),
    column("is_called", oids.bool),
  ];
  return { id, schemaName, name, isView: false, columns };
}
