import { visitRegExpAST, type AST } from "@eslint-community/regexpp";
import type { SqlError } from "#base/errors.ts";
import { invalidRegex } from "./translation.ts";

/**
 * A pattern as a graph of steps. Registers hold places in the text: group n has 2n and 2n + 1, and those behind the groups
 * say where a round of a repetition began.
 */
export interface Program {
  readonly first: Step;
  /** The whole match is one of them. */
  readonly groupCount: number;
  readonly registerCount: number;
  readonly choiceCount: number;
  readonly stepCount: number;
  /** Elements as they are written: counts do not multiply them. */
  readonly elementCount: number;
  /** What is left to match then depends on what was matched before. */
  readonly hasBackreferences: boolean;
  readonly ignoresCase: boolean;
}

export type Step =
  | { readonly kind: "match" }
  | { readonly kind: "start" | "end"; readonly next: Step }
  | Choice
  | (Moving & { readonly kind: "character"; readonly set: CharacterSet })
  | (Moving & { readonly kind: "backreference"; readonly group: number })
  /** `advanced` fails where the text is still at the place that `save` has put into the register. */
  | {
      readonly kind: "save" | "forget" | "advanced";
      readonly register: number;
      readonly next: Step;
    }
  | { readonly kind: "look"; readonly body: Step; readonly negate: boolean; readonly next: Step };

interface Moving {
  /** In a lookbehind. */
  readonly isBackward: boolean;
  readonly next: Step;
}

/** `other` is tried when `next` leads to no match. A loop leads back to its choice, so both are set last. */
export interface Choice {
  readonly kind: "choice";
  /** It has the numbers behind this one too: one for each of `rounds` that may have taken no character yet. */
  readonly id: number;
  /** The registers of the rounds that it stands in, the innermost first. */
  readonly rounds: readonly number[];
  /** `next` is one more round of a repetition. */
  readonly isGreedy: boolean;
  /** It is between alternatives, and no loop: `next` is the first of them, and `other` the rest. */
  readonly isAlternative: boolean;
  next: Step;
  other: Step;
}

/** Each repetition with a count is written out. */
export const stepsMax = 200_000;

const matched: Step = { kind: "match" };

export function tooComplex(): SqlError {
  return invalidRegex("regular expression is too complex");
}

/** A character, a class or a bracket. JavaScript's engine knows which characters it has, and is asked once about common ones. */
export class CharacterSet {
  readonly #native: RegExp;
  /** By code point: 0 if it was not asked about, 1 if it is none of them, 2 if it is. */
  readonly #known = new Uint8Array(256);

  constructor(source: string, ignoresCase: boolean) {
    this.#native = new RegExp(source, ignoresCase ? "iu" : "u");
  }

  has(codePoint: number): boolean {
    const known = this.#known[codePoint];
    if (known !== undefined && known !== 0) return known === 2;
    const isIn = this.#native.test(String.fromCodePoint(codePoint));
    if (known === 0) this.#known[codePoint] = isIn ? 2 : 1;
    return isIn;
  }
}

/** Errors: 2201B for a pattern whose counts multiply to too many steps. */
export function compileProgram(pattern: AST.Pattern, ignoresCase: boolean): Program {
  return new ProgramBuilder(pattern, ignoresCase).build();
}

/** Builds from the end to the beginning: each method gets the step that follows. */
class ProgramBuilder {
  readonly #pattern: AST.Pattern;
  readonly #ignoresCase: boolean;
  /** From 1, by their opening brackets. */
  readonly #groups = new Map<AST.CapturingGroup, number>();
  readonly #sets = new Map<string, CharacterSet>();
  readonly #elements = new Set<AST.Element>();
  #registerCount: number;
  #rounds: readonly number[] = [];
  #choiceCount = 0;
  #stepCount = 0;
  #hasBackreferences = false;

  constructor(pattern: AST.Pattern, ignoresCase: boolean) {
    this.#pattern = pattern;
    this.#ignoresCase = ignoresCase;
    for (const group of groupsIn(pattern)) this.#groups.set(group, this.#groups.size + 1);
    this.#registerCount = 2 * (this.#groups.size + 1);
  }

  build(): Program {
    const end: Step = { kind: "save", register: 1, next: matched };
    return {
      first: this.#alternatives(this.#pattern, end, false),
      groupCount: this.#groups.size + 1,
      registerCount: this.#registerCount,
      choiceCount: this.#choiceCount,
      stepCount: this.#stepCount,
      elementCount: this.#elements.size,
      hasBackreferences: this.#hasBackreferences,
      ignoresCase: this.#ignoresCase,
    };
  }

  #alternatives(
    { alternatives }: { readonly alternatives: readonly AST.Alternative[] },
    next: Step,
    isBackward: boolean,
  ): Step {
    return alternatives
      .map(({ elements }) =>
        (isBackward ? elements : elements.toReversed()).reduce(
          (rest, element) => this.#element(element, rest, isBackward),
          next,
        ),
      )
      .reduceRight((other, first) => this.#choice(first, other, "alternative"));
  }

  #element(element: AST.Element, next: Step, isBackward: boolean): Step {
    this.#countStep();
    this.#elements.add(element);
    switch (element.type) {
      case "Group":
        return this.#alternatives(element, next, isBackward);
      case "CapturingGroup": {
        const start = this.#startRegister(element);
        const [enter, leave] = isBackward ? [start + 1, start] : [start, start + 1];
        const end: Step = { kind: "save", register: leave, next };
        return {
          kind: "save",
          register: enter,
          next: this.#alternatives(element, end, isBackward),
        };
      }
      case "Quantifier":
        return this.#repetition(element, next, isBackward);
      case "Backreference":
        this.#hasBackreferences = true;
        return { kind: "backreference", group: Number(element.ref), isBackward, next };
      case "Assertion": {
        // PostgreSQL's word boundaries are translated to lookarounds, so JavaScript's do not occur.
        if (!("alternatives" in element)) {
          return { kind: element.kind === "start" ? "start" : "end", next };
        }
        const isBehind = element.kind === "lookbehind";
        const body = this.#within([], () => this.#alternatives(element, matched, isBehind));
        return { kind: "look", body, negate: element.negate, next };
      }
      default:
        return { kind: "character", set: this.#setOf(element.raw), isBackward, next };
    }
  }

  #repetition(
    { element, min, max, greedy }: AST.Quantifier,
    next: Step,
    isBackward: boolean,
  ): Step {
    const isGroup = element.type === "Group" || element.type === "CapturingGroup";
    const groups = isGroup ? groupsIn(element) : [];
    /** Groups keep nothing from the round before. */
    const round = (rest: Step): Step =>
      groups.reduce<Step>(
        (inner, group) => {
          this.#countStep();
          return { kind: "forget", register: this.#startRegister(group), next: inner };
        },
        this.#element(element, rest, isBackward),
      );
    /** A round that is not required has to take a character, or the loop would not end. */
    const mayBeEmpty = isGroup || element.type === "Backreference";
    const register = mayBeEmpty ? this.#registerCount++ : 0;
    const optionalRound = (rest: Step | undefined): Step => {
      const choice = this.#choice(next, next, greedy ? "greedy" : "lazy");
      const after = rest ?? choice;
      const checked = (): Step => round({ kind: "advanced", register, next: after });
      choice[greedy ? "next" : "other"] = mayBeEmpty
        ? { kind: "save", register, next: this.#within([register, ...this.#rounds], checked) }
        : round(after);
      return choice;
    };
    let first = next;
    if (max === Infinity) first = optionalRound(undefined);
    else for (let count = min; count < max; count++) first = optionalRound(first);
    for (let count = 0; count < min; count++) first = round(first);
    return first;
  }

  #choice(next: Step, other: Step, of: "alternative" | "greedy" | "lazy"): Choice {
    const [id, rounds] = [this.#choiceCount, this.#rounds];
    this.#choiceCount += 1 + rounds.length;
    return {
      kind: "choice",
      id,
      rounds,
      isGreedy: of === "greedy",
      isAlternative: of === "alternative",
      next,
      other,
    };
  }

  #within(rounds: readonly number[], build: () => Step): Step {
    const around = this.#rounds;
    this.#rounds = rounds;
    const step = build();
    this.#rounds = around;
    return step;
  }

  #startRegister(group: AST.CapturingGroup): number {
    return 2 * (this.#groups.get(group) ?? 0);
  }

  #setOf(source: string): CharacterSet {
    const set = this.#sets.get(source) ?? new CharacterSet(source, this.#ignoresCase);
    this.#sets.set(source, set);
    return set;
  }

  #countStep(): void {
    if (++this.#stepCount > stepsMax) throw tooComplex();
  }
}

function groupsIn(node: AST.Node): readonly AST.CapturingGroup[] {
  const groups: AST.CapturingGroup[] = [];
  visitRegExpAST(node, { onCapturingGroupEnter: (group) => void groups.push(group) });
  return groups;
}
