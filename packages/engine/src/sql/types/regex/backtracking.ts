import { visitRegExpAST, type AST } from "@eslint-community/regexpp";

/** Ways of matching that JavaScript's engine may have to try in one text: a millisecond or so. */
const waysMax = 250_000;
/** So many for each character are fine, however long the text is. A long list of alternatives may have one for each. */
const waysEachMax = 64;
/** At each place of a text, all of a pattern may be compared. So many comparisons take about a second. */
const comparisonsMax = 1_000_000_000;

/** In a text of n characters, at most factor × n ^ degree. */
interface Ways {
  readonly factor: number;
  readonly degree: number;
}

const oneWay: Ways = { factor: 1, degree: 0 };
const anyLength: Ways = { factor: 1, degree: 1 };
const countless: Ways = { factor: Infinity, degree: 0 };

/** The longest text in which backtracking over the pattern surely ends soon; -1 if there is none. */
export function safeLengthMax(pattern: AST.Pattern): number {
  const { alternatives, raw } = pattern;
  const { factor, degree } = either(alternatives.map(waysOfWhole));
  if (factor > waysMax) return -1;
  if (degree === 0) return Infinity;
  if (degree === 1 && factor <= waysEachMax + raw.length) {
    return Math.floor(comparisonsMax / (factor + characterElements(pattern)));
  }
  return Math.floor((waysMax / factor) ** (1 / degree)) - 1;
}

/** What JavaScript's engine may compare for each character of a text that is not too long for it, beyond `waysMax` in all. */
export function comparisonsEach(pattern: AST.Pattern): number {
  const { factor, degree } = either(pattern.alternatives.map(waysOfWhole));
  return degree === 1 ? factor + characterElements(pattern) : 0;
}

function characterElements(pattern: AST.Pattern): number {
  let count = 0;
  const note = ({ parent }: AST.Node): void => {
    if (parent?.type === "Alternative" || parent?.type === "Quantifier") count++;
  };
  visitRegExpAST(pattern, {
    onCharacterEnter: note,
    onCharacterClassEnter: note,
    onCharacterSetEnter: note,
  });
  return count;
}

/** It is tried at every place unless it begins with ^. What it ends with never has to give characters back. */
function waysOfWhole({ elements }: AST.Alternative): Ways {
  const [first, last] = [elements[0], elements.at(-1)];
  const isAnchored = first?.type === "Assertion" && first.kind === "start";
  const ways = elements.map((element) =>
    element === last && element.type === "Quantifier" && isCharacter(element.element)
      ? { factor: Math.max(1, element.min), degree: 0 }
      : waysOf(element),
  );
  return inTurn([isAnchored ? oneWay : anyLength, ...ways]);
}

function waysOf(element: AST.Element): Ways {
  if ("alternatives" in element) {
    return either(element.alternatives.map(({ elements }) => inTurn(elements.map(waysOf))));
  }
  // To compare it takes as many steps as it has characters.
  if (element.type === "Backreference") return anyLength;
  if (element.type !== "Quantifier") return oneWay;
  const { factor, degree } = waysOf(element.element);
  if (element.max <= 1) return { factor: factor + 1, degree };
  if (factor > 1 || degree > 0) return countless;
  return element.max === Infinity ? anyLength : { factor: element.max + 1, degree: 0 };
}

function isCharacter({ type }: AST.Element): boolean {
  return type === "Character" || type === "CharacterClass" || type === "CharacterSet";
}

function either(all: readonly Ways[]): Ways {
  return all.reduce((a, b) => ({
    factor: a.factor + b.factor,
    degree: Math.max(a.degree, b.degree),
  }));
}

function inTurn(all: readonly Ways[]): Ways {
  return all.reduce(
    (a, b) => ({ factor: a.factor * b.factor, degree: a.degree + b.degree }),
    oneWay,
  );
}
