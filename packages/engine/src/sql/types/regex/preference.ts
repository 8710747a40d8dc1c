import { visitRegExpAST, type AST } from "@eslint-community/regexpp";

/** Which of the matches that begin at one place counts. `first` is the one that backtracking meets first. */
export type Preference = "first" | "longest" | "shortest";

/**
 * PostgreSQL takes the longest match, unless the pattern's first repetition is one like `*?`: `Mr|Mrs` takes all of "Mrs".
 * For most patterns that is the first match anyway. With backreferences it would cost too much to look for another.
 */
export function preferenceOf(pattern: AST.Pattern): Preference {
  const isAnchored = pattern.alternatives.every(({ elements }) => {
    const last = elements.at(-1);
    return last?.type === "Assertion" && last.kind === "end";
  });
  const wanted = wantedBy(pattern);
  if (isAnchored || wanted === undefined) return "first";
  let [hasBackreferences, hasOtherWays] = [false, false];
  visitRegExpAST(pattern, {
    onBackreferenceEnter: () => {
      hasBackreferences = true;
    },
    onAlternativeEnter: (alternative) => {
      const { parent } = alternative;
      hasOtherWays ||= parent.type !== "Assertion" && parent.alternatives[0] !== alternative;
    },
    // Where only characters are repeated, and all in the same manner, no later way gets further than the first.
    onQuantifierEnter: ({ element, greedy, min, max }) => {
      hasOtherWays ||=
        min < max && ("alternatives" in element || greedy !== (wanted === "longest"));
    },
  });
  return hasOtherWays && !hasBackreferences ? wanted : "first";
}

/** Undefined where all matches have the same length. */
function wantedBy(node: AST.Pattern | AST.Element): Preference | undefined {
  if (node.type === "Quantifier") {
    if (/\{\d+\}\??$/.test(node.raw.slice(node.element.raw.length))) return wantedBy(node.element);
    if (node.max === 0) return undefined;
    return node.greedy ? "longest" : "shortest";
  }
  if (node.type === "Assertion" || !("alternatives" in node)) return undefined;
  if (node.alternatives.length > 1) return "longest";
  for (const element of node.alternatives[0]?.elements ?? []) {
    const wanted = wantedBy(element);
    if (wanted !== undefined) return wanted;
  }
  return undefined;
}
