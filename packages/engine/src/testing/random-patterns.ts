import { SimRandom } from "#runtime/sim/sim-random.ts";

const datePatterns =
  `YYYY-MM-DD|DD-MM-YYYY|MM-DD-YY|DD-Mon-YYYY|DD-MONTH-YY|DD-Month-YYYY|FMMonth FMDDth, YYYY|Day-Month-DD-YYYY|Dy, DD Mon YYYY|YYYY-DDD|IYYY-IW-ID|IYYY-"W"IW|IYYY-IDDD|YYYY-WW|YYYY"Q"Q|J|YYYY-MM-W|DD-RM-YYYY|YYYY-MM-DD BC|FMMM-FMDD-YYYY|CC-YY|Y,YYY-mm`.split(
    "|",
  );
const timePatterns =
  "HH24:MI:SS|HH24MISS|HH:MI AM|HH12:MI:SS a.m.|FMHH12:MIam|HH24:MI:SS.MS|HH24:MI:SS.US|HH24:MI:SS.FF3|SSSS|hh24".split(
    "|",
  );
const zonePatterns = ["", "", "TZH:TZM", " TZH", " TZHTZM", '"Z"', "Z"];

/** What becomes of a text on its way through other programs and people's hands. */
const changes = [
  "t",
  "t",
  "t",
  "trim(t)",
  "' ' || t",
  "t || '1'",
  "left(t, -1)",
  "replace(t, ' ', '')",
  "replace(t, ',', '')",
  "regexp_replace(t, '[-/]', ' ')",
  String.raw`regexp_replace(t, '^(\D*)0', '\1')`,
];

/** Queries that write numbers and times with a pattern, and that read such texts again. */
export class RandomPatterns {
  readonly #random: SimRandom;

  constructor(seed: number) {
    this.#random = new SimRandom(seed);
  }

  setup(): readonly string[] {
    return [`SET TIME ZONE '${this.#pick(["America/St_Johns", "Asia/Kolkata"])}'`];
  }

  next(): string {
    const kind = this.#pick(["to_char", "to_number", "to_date", "to_timestamp", "to_timestamp"]);
    if (kind === "to_char") {
      const value = `${this.#number()}::${this.#pick(["numeric", "float8", "int"])}`;
      return `SELECT to_char(${value}, '${this.#pick(["", "FM"])}${this.#numberPattern()}')`;
    }
    const isNumber = kind === "to_number";
    const pattern = isNumber ? this.#numberPattern() : this.#timePattern();
    const written = `to_char(${isNumber ? this.#number() : this.#moment()}, '${pattern}')`;
    return `SELECT t, ${kind}(${this.#pick(changes)}, '${pattern}') FROM ${written} t`;
  }

  #number(): string {
    const whole = this.#pick([0, 1, 12, 485, 1_234, this.#random.integer(1_000_000)]);
    return `(${this.#pick(["", "-"])}${whole}${this.#pick(["", ".5", ".08", ".125", ".999"])})`;
  }

  #numberPattern(): string {
    const sign = this.#pick(["S", "MI", "SG", "PL", "", "", "", ""]);
    const groups = Array.from({ length: 1 + this.#random.integer(3) }, () =>
      this.#pick(["9", "99", "999", "0", "990", "000"]),
    );
    return [
      sign,
      this.#pick(["", "", "L", "$", '"no "']),
      groups.join(this.#pick([",", "G", "", " ", "-"])),
      this.#pick(["", "", ".9", "D00", ".099"]),
      sign === "" ? this.#pick(["", "S", "MI", "PR", "PL", "SG", "th", "%", ' "kg"', "L"]) : "",
    ].join("");
  }

  #moment(): string {
    const below = (bound: number) => this.#random.integer(bound);
    const date = `${this.#pick([1970, 1999, 2024, 2100])}-${1 + below(12)}-${1 + below(28)}`;
    return `timestamptz '${date} ${below(24)}:${below(60)}:${below(60)}.${below(1_000_000)}'`;
  }

  #timePattern(): string {
    const date = this.#pick(datePatterns).replaceAll("-", this.#pick(["-", "/", ".", " ", ""]));
    const between = this.#pick([" ", '"T"', ' "at" ', "_", ""]);
    const time = `${between}${this.#pick(timePatterns)}${this.#pick(zonePatterns)}`;
    return `${this.#pick(["", "", "", "FX"])}${date}${this.#pick(["", time, time])}`;
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.integer(items.length)] as Item;
  }
}
