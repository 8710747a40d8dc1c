import type { FormatSettings } from "./format-settings.ts";
import type { EvalContext } from "./function.ts";

/** By their names, as SHOW gives them. */
export type ShownSettings = ReadonlyMap<string, string | undefined>;

/** For a call away from its session, of which it has only the formats and some settings. A function that asks for more fails. */
export class SessionlessContext implements EvalContext {
  readonly format: FormatSettings;
  /** A function has asked for more. It may have caught the error, and its result is not to be trusted. */
  wasAsked = false;
  readonly #shown: ShownSettings | undefined;

  readonly #refuse = (): never => {
    this.wasAsked = true;
    throw new Error("a function needs the statement's session");
  };
  readonly clockMicros = this.#refuse;
  readonly random = this.#refuse;
  readonly seedRandom = this.#refuse;
  readonly randomBytes = this.#refuse;
  readonly requireDomain = this.#refuse;

  constructor(format: FormatSettings, shown?: ShownSettings) {
    this.format = format;
    this.#shown = shown;
  }

  get catalog(): never {
    return this.#refuse();
  }

  get session(): never {
    return this.#refuse();
  }

  get settings(): NonNullable<EvalContext["settings"]> {
    const shown = this.#shown ?? this.#refuse();
    return {
      show: (name) => (shown.has(name) ? shown.get(name) : this.#refuse()),
      set: this.#refuse,
    };
  }

  get transactionTimestamp(): never {
    return this.#refuse();
  }

  get statementTimestamp(): never {
    return this.#refuse();
  }
}
