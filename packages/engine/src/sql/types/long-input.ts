import type { Datum } from "./datum.ts";
import { withDomainsInSteps } from "./domain-parts.ts";
import type { InputContext } from "./format-settings.ts";
import type { Steps } from "./steps.ts";
import { parseText } from "./text-format.ts";
import { getType } from "./type.ts";

/** Shorter values are read in one go. */
export const longInputMin = 65_536;

/** As parseText; documents and arrays that are long are read in steps, and so are the domains in a long row checked. */
export function* parseTextInSteps(
  typeOid: number,
  text: string,
  context: InputContext,
): Steps<Datum> {
  if (text.length < longInputMin) return parseText(typeOid, -1, text, context);
  const { parseInSteps } = getType(typeOid).text;
  const datum = parseInSteps === undefined ? undefined : yield* parseInSteps(text, context);
  if (datum !== undefined) return datum;
  return yield* withDomainsInSteps(() => parseText(typeOid, -1, text, context), context);
}
