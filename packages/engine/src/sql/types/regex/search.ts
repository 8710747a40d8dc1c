// oxlint-disable typescript/no-non-null-assertion -- every index is in bounds, and the loop sees each character of a text
import { patienceLeft, spendPatience } from "#sql/types/patience.ts";
import type { Preference } from "./preference.ts";
import { tooComplex, type Choice, type Program, type Step } from "./program.ts";

/** Where each group begins and ends, the whole match first; undefined for one that took no part. */
export type GroupBounds = readonly (readonly [number, number] | undefined)[];

/** Steps that a search may take whatever its text is: some 30 ms. */
const stepsMin = 1_500_000;
/** Further ones for each character, and for each character and element of the pattern. */
const stepsEach = 200;
const stepsEachElement = 4;
/** However long the pattern is, at most a second's worth and a few for each character. */
const stepsCeiling = 20_000_000;
const stepsCeilingEach = 12;
/** With more choices × places than this, the steps alone bound a search. */
const triedBitsMax = 2 ** 29;

const unset = -1;

/**
 * Finds the matches of a program in one text by backtracking. What follows a choice at a place does not
 * depend on the way there, so it is tried once: the time is at most the text's length times the program's. That does not
 * hold for backreferences, nor for lookarounds that succeed. These end with 2201B when they take too many steps, and so does
 * a long pattern that is tried to its end at each place of a long text.
 */
export class Search {
  readonly #program: Program;
  readonly #text: string;
  readonly #registers: number[];
  /** A bit for each place and choice that has led to no match, or is being tried. */
  readonly #tried: Uint8Array | undefined;
  /** What to go back to, in pairs: a step and its place, or a register and what it held. */
  readonly #trail: (Step | number)[] = [];
  #stepsLeft: number;
  /** Repetitions take as little as they can, whatever the pattern says. */
  #isModest = false;
  /** No match that ends behind this place is wanted. */
  #endMax = Infinity;

  constructor(program: Program, text: string) {
    this.#program = program;
    this.#text = text;
    this.#registers = new Array<number>(program.registerCount).fill(unset);
    const bits = program.choiceCount * (text.length + 1);
    const remembers = !program.hasBackreferences && bits <= triedBitsMax;
    this.#tried = remembers ? new Uint8Array((bits >>> 3) + 1) : undefined;
    this.#stepsLeft = Math.min(
      stepsMin + (stepsEach + stepsEachElement * program.elementCount) * text.length,
      stepsCeiling + stepsCeilingEach * text.length,
      patienceLeft(),
    );
  }

  /** The match that begins first from a place on. The place is not before the end of the match that was found last. */
  find(from: number, preference: Preference): GroupBounds | undefined {
    const { first } = this.#program;
    const text = this.#text;
    const last = first.kind === "start" ? 0 : text.length;
    // That finds a short match soon, and only those that are no longer have to be tried.
    this.#isModest = preference === "shortest";
    for (let at = from; at <= last; at += (text.codePointAt(at) ?? 0) > 0xffff ? 2 : 1) {
      if (this.#run(first, at, 0)) return this.#bestFrom(at, preference);
    }
    return undefined;
  }

  /** A match has just been found. Of those that are equally long, the first one gives its groups. */
  #bestFrom(start: number, preference: Preference): GroupBounds {
    const { first, groupCount } = this.#program;
    const registers = this.#registers;
    const firstEnd = registers[1]!;
    if (preference === "shortest") {
      this.#forget(start, firstEnd);
      [this.#isModest, this.#endMax] = [false, firstEnd];
      this.#run(first, start, 0);
    }
    let best: GroupBounds = [];
    let end = unset;
    do {
      if (end !== unset && preference === "longest" && registers[1]! <= end) continue;
      registers[0] = start;
      end = registers[1]!;
      best = Array.from({ length: groupCount }, (_, group) => this.#boundsOf(group));
      if (preference === "shortest") this.#endMax = end - 1;
      else if (preference === "first" || end === this.#text.length) break;
    } while (this.#run(first, unset, 0));
    this.#endMax = Infinity;
    this.#forget(end, Math.max(end, firstEnd));
    return best;
  }

  /** Begins anew. The choices from one place to another may have led to a match, so they count as untried. */
  #forget(from: number, to: number): void {
    const { choiceCount } = this.#program;
    for (let bit = from * choiceCount; bit < (to + 1) * choiceCount; bit++) this.#untry(bit);
    this.#stepsLeft -= choiceCount;
    this.#trail.length = 0;
    this.#registers.fill(unset);
  }

  /**
   * Whether the steps lead to a match; from `unset`, whether another way does than the last. If not, it has gone back until the
   * trail is `floor` long. In a lookaround, `marks` gets the bits that are set.
   */
  #run(first: Step, from: number, floor: number, marks?: number[]): boolean {
    const text = this.#text;
    const registers = this.#registers;
    const trail = this.#trail;
    const endMax = marks === undefined ? this.#endMax : Infinity;
    let step = first;
    let at = from;
    for (;;) {
      while (at === unset || at > endMax) {
        if (trail.length === floor) return false;
        const place = trail.pop() as number;
        const back = trail.pop()!;
        if (typeof back === "number") registers[back] = place;
        else {
          step = back;
          at = place;
        }
      }
      if (--this.#stepsLeft < 0) giveUp();
      switch (step.kind) {
        case "match":
          return true;
        case "character": {
          const { isBackward } = step;
          const code = isBackward ? codePointBefore(text, at) : text.codePointAt(at);
          if (code === undefined || !step.set.has(code)) at = unset;
          else at += (code > 0xffff ? 2 : 1) * (isBackward ? -1 : 1);
          break;
        }
        case "choice":
          if (!this.#isUntried(step, at, marks)) at = unset;
          else if (step.isAlternative && failsAtOnce(step.next, text.codePointAt(at))) {
            step = this.#nextAlternative(step, text.codePointAt(at));
            continue;
          } else if (step.isGreedy && this.#isModest) {
            trail.push(step.next, at);
            step = step.other;
            continue;
          } else trail.push(step.other, at);
          break;
        case "save":
        case "forget":
          trail.push(step.register, registers[step.register]!);
          registers[step.register] = step.kind === "save" ? at : unset;
          break;
        case "advanced":
          if (registers[step.register] === at) at = unset;
          break;
        case "start":
        case "end":
          if (at !== (step.kind === "start" ? 0 : text.length)) at = unset;
          break;
        case "backreference":
          at = this.#behindCopy(step.group, at, step.isBackward);
          break;
        case "look":
          if (this.#looks(step.body, at) === step.negate) at = unset;
          break;
      }
      step = step.next;
    }
  }

  /** Most words of a long list begin with another character. To pass one takes a fraction of a step. */
  #nextAlternative(failed: Choice, code: number | undefined): Step {
    let step = failed.other;
    let passed = 0;
    for (; step.kind === "choice" && step.isAlternative && failsAtOnce(step.next, code); passed++) {
      step = step.other;
    }
    this.#stepsLeft -= passed >>> 2;
    return step;
  }

  /** Once a lookaround has matched, its other ways are not tried. What its groups have taken stays. */
  #looks(body: Step, at: number): boolean {
    const trail = this.#trail;
    const marks: number[] = [];
    let kept = trail.length;
    if (!this.#run(body, at, kept, marks)) return false;
    for (const bit of marks) this.#untry(bit);
    for (let entry = kept; entry < trail.length; entry += 2) {
      if (typeof trail[entry] !== "number") continue;
      trail[kept++] = trail[entry]!;
      trail[kept++] = trail[entry + 1]!;
    }
    trail.length = kept;
    return true;
  }

  /** The place behind another copy of what a group has taken; `unset` if the text has none here. */
  #behindCopy(group: number, at: number, isBackward: boolean): number {
    const [start, end] = this.#boundsOf(group) ?? [0, 0];
    const behind = isBackward ? at - (end - start) : at + (end - start);
    if (behind < 0 || behind > this.#text.length) return unset;
    this.#stepsLeft -= (end - start) >>> 3;
    const original = this.#text.slice(start, end);
    const copy = this.#text.slice(Math.min(at, behind), Math.max(at, behind));
    const isSame =
      original === copy ||
      (this.#program.ignoresCase && original.toLowerCase() === copy.toLowerCase());
    return isSame ? behind : unset;
  }

  #boundsOf(group: number): readonly [number, number] | undefined {
    const [start, end] = [this.#registers[2 * group]!, this.#registers[2 * group + 1]!];
    return start === unset || end === unset ? undefined : [start, end];
  }

  /** From now on it counts as tried. */
  #isUntried({ id, rounds }: Choice, at: number, marks: number[] | undefined): boolean {
    const tried = this.#tried;
    if (tried === undefined) return true;
    let empty = 0;
    while (empty < rounds.length && this.#registers[rounds[empty]!] === at) empty++;
    const bit = at * this.#program.choiceCount + id + empty;
    const mask = 1 << (bit & 7);
    if ((tried[bit >>> 3]! & mask) !== 0) return false;
    tried[bit >>> 3]! |= mask;
    marks?.push(bit);
    return true;
  }

  #untry(bit: number): void {
    if (this.#tried !== undefined) this.#tried[bit >>> 3]! &= ~(1 << (bit & 7));
  }
}

/** Under `ifQuick` it is patience that has run out, since that has fewer steps than any search. */
function giveUp(): never {
  spendPatience(Infinity);
  throw tooComplex();
}

function failsAtOnce(step: Step, code: number | undefined): boolean {
  return (
    step.kind === "character" && !step.isBackward && (code === undefined || !step.set.has(code))
  );
}

function codePointBefore(text: string, at: number): number | undefined {
  const pair = text.codePointAt(at - 2);
  return pair !== undefined && pair > 0xffff ? pair : text.codePointAt(at - 1);
}
