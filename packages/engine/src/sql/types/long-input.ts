import type { Datum } from "./datum.ts";
import { withDomainsInEach, withDomainsInSteps } from "./domain-parts.ts";
import type { InputContext } from "./format-settings.ts";
import type { Steps } from "./steps.ts";
import { parseText } from "./text-format.ts";
import { getType, hasFields } from "./type.ts";

/** Shorter values are read in one go. */
export const longInputMin = 65_536;

/** Whether reading may take long. The domain of a field can make a long value of a short one. */
export function mayBeLongInput(typeOid: number, length: number): boolean {
  return length >= longInputMin || hasFields(typeOid);
}

/** As parseText; documents and arrays that are long are read in steps, and so are the domains in a row checked. */
export function* parseTextInSteps(
  typeOid: number,
  text: string,
  context: InputContext,
): Steps<Datum> {
  if (!mayBeLongInput(typeOid, text.length)) return parseText(typeOid, -1, text, context);
  const { parseInSteps } = getType(typeOid).text;
  const steps = parseInSteps?.(text, context);
  const datum = steps && (yield* hasFields(typeOid) ? withDomainsInEach(steps, context) : steps);
  if (datum !== undefined) return datum;
  return yield* withDomainsInSteps(() => parseText(typeOid, -1, text, context), context);
}
