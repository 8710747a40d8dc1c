import { SqlError } from "#base/errors.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { formatType } from "#sql/types/type.ts";

/** A client may number parameters this far, as in PostgreSQL. */
const parameterIndexMax = 65_535;

const orUnknown = (oid: number): number => (oid === 0 ? oids.unknown : oid);

/**
 * Types of $1, $2 …: given by the client, or decided by the first place that needs one.
 */
export class ParameterTypes {
  readonly #given: readonly number[];
  #oids: number[];
  /** The first mention of each parameter that stayed without a type, by the parameter's number. */
  readonly #open = new Map<number, number | undefined>();

  constructor(given: readonly number[]) {
    this.#given = given;
    this.#oids = given.map(orUnknown);
  }

  /** Forgets what has been decided. */
  restart(): void {
    this.#oids = this.#given.map(orUnknown);
    this.#open.clear();
  }

  /** The type so far; unknown until decided. Mentions count even when nothing decides. */
  typeOf(index: number, position: number | undefined): number {
    if (index < 1 || index > parameterIndexMax) {
      throw new SqlError("undefined_parameter", `there is no parameter $${index}`, { position });
    }
    while (this.#oids.length < index) this.#oids.push(oids.unknown);
    return this.#oids[index - 1] ?? oids.unknown;
  }

  /** Decides the type of a parameter that has none yet; answers the type it has afterwards. */
  decide(index: number, oid: number, position: number | undefined): number {
    const current = this.typeOf(index, position);
    if (current === oids.unknown) {
      this.#oids[index - 1] = oid;
      return oid;
    }
    if (current !== oid) {
      throw new SqlError(
        "ambiguous_parameter",
        `inconsistent types deduced for parameter $${index}`,
        { detail: `${formatType(current)} versus ${formatType(oid)}`, position },
      );
    }
    return current;
  }

  /** Some places need no type: IS NULL, arguments of any type. Another mention has to decide, and to come first. */
  leaveOpen(index: number, position: number | undefined): void {
    if (!this.#open.has(index)) this.#open.set(index, position);
  }

  /** All types, in order; 42P08 when one was decided too late for an earlier mention, 42P18 when never. */
  settled(): readonly number[] {
    for (const [index, position] of this.#open) {
      if (this.#oids[index - 1] === oids.unknown) continue;
      throw new SqlError(
        "ambiguous_parameter",
        `could not determine data type of parameter $${index}`,
        { position },
      );
    }
    const undecided = this.#oids.indexOf(oids.unknown);
    if (undecided !== -1) {
      throw new SqlError(
        "indeterminate_datatype",
        `could not determine data type of parameter $${undecided + 1}`,
      );
    }
    return this.#oids;
  }
}
