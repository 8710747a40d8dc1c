import * as fc from "fast-check";
import { beforeAll, expect, test } from "vitest";
import { allSteps } from "#base/steps.ts";
import { parseTree, scanTokens } from "./grammar.ts";
import { withoutLongGaps } from "./long-gaps.ts";
import { loadParser } from "./parser.ts";

beforeAll(loadParser);

const pieces = String.raw`' ' E' e' U&' N' \ \' " $$ $a$ $1 a a$ 1 + - -- /* */ é`.split(" ");
pieces.push("\n", "\n", "'\n'", " ", " ".repeat(260), `${"x".repeat(130)} `);

const tokensOf = (text: string) =>
  scanTokens(text)
    ?.filter(({ tokenName }) => !tokenName.endsWith("_COMMENT"))
    // The gaps between the parts of a string are in its token.
    .map((token) =>
      token.text.endsWith("'") ? parseTree(`SELECT ${token.text}`).tree : token.text,
    );

test("PostgreSQL's scanner finds the same tokens in a text without its long gaps", async () => {
  let shortened = 0;
  await fc.assert(
    fc.property(fc.array(fc.constantFrom(...pieces), { maxLength: 14, size: "max" }), (parts) => {
      const whole = parts.join("");
      // It does not let a string go on behind a comment: see continued-strings.ts. No statement has a string right behind another constant.
      const expected = /'\s*--|\d\$|\$a?\$[$e]/i.test(whole) ? undefined : tokensOf(whole);
      const { text, gaps } = allSteps(withoutLongGaps(whole));
      if (expected === undefined || gaps.length === 0) return;
      shortened++;
      expect(tokensOf(text)).toEqual(expected);
    }),
    { numRuns: 10_000 },
  );
  expect(shortened).toBeGreaterThan(100);
});
