/** Of all patterns in one memo. What is made of a pattern takes up to some hundred bytes for each of its characters. */
const charactersMax = 250_000;
const patternsMax = 1_024;

/** What a pure function has made of patterns. It is emptied when full, and always keeps the last one, however long that is. */
export class PatternMemo<Made> {
  readonly #make: (pattern: string) => Made;
  readonly #made = new Map<string, Made>();
  #characters = 0;

  constructor(make: (pattern: string) => Made) {
    this.#make = make;
  }

  get(pattern: string): Made {
    const known = this.#made.get(pattern);
    if (known !== undefined) return known;
    const made = this.#make(pattern);
    if (this.#made.size >= patternsMax || this.#characters + pattern.length > charactersMax) {
      this.#made.clear();
      this.#characters = 0;
    }
    this.#made.set(pattern, made);
    this.#characters += pattern.length;
    return made;
  }
}
