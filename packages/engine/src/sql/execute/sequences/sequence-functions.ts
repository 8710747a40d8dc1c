import { SqlError } from "#base/errors.ts";
import { namesOf } from "#catalog/relations.ts";
import type { SequenceDescriptor } from "#catalog/sequence.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { WaitingFunction } from "#sql/execute/waiting-functions.ts";

/** The functions of sequences, by name. Their first argument is a regclass. */
export const sequenceFunctions: readonly (readonly [string, WaitingFunction])[] = [
  [
    "nextval",
    ([oid], run) => {
      const sequence = sequenceOf(Number(oid), run);
      requireWritable(run, sequence, "nextval");
      return run.sequences.next(sequence, run);
    },
  ],
  ["currval", ([oid], run) => run.sequences.current(sequenceOf(Number(oid), run))],
  [
    "lastval",
    (_args, run) =>
      run.sequences.last((id) => run.catalog.snapshot.findSequenceById(id) !== undefined),
  ],
  [
    "setval",
    async ([oid, value, isCalled = true], run) => {
      const sequence = sequenceOf(Number(oid), run);
      requireWritable(run, sequence, "setval");
      await run.sequences.set(sequence, BigInt(String(value)), isCalled === true, run);
      return BigInt(String(value));
    },
  ],
  [
    "pg_sequence_last_value",
    async ([oid], run) => {
      const [state] = await run.sequences.read([sequenceOf(Number(oid), run)], run);
      return state?.isCalled === true ? state.last : null;
    },
  ],
];

function sequenceOf(oid: number, { catalog }: StatementRun): SequenceDescriptor {
  const relation = catalog.snapshot.findRelationById(oid);
  if (relation?.kind === "sequence") return relation.sequence;
  if (relation === undefined) {
    throw new SqlError("undefined_table", `could not open relation with OID ${oid}`);
  }
  throw new SqlError("wrong_object_type", `"${namesOf(relation).name}" is not a sequence`);
}

/** A read-only transaction may write temporary tables, and so number their rows. */
function requireWritable(run: StatementRun, sequence: SequenceDescriptor, name: string): void {
  if (!run.isReadOnly || run.catalog.snapshot.isTemporary(sequence)) return;
  throw new SqlError(
    "read_only_sql_transaction",
    `cannot execute ${name}() in a read-only transaction`,
  );
}
