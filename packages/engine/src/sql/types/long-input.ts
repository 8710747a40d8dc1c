import type { Steps } from "#base/steps.ts";
import { oids } from "./builtin-types.ts";
import type { Datum } from "./datum.ts";
import { withDomainsInEach, withDomainsInSteps } from "./domain-parts.ts";
import type { InputContext } from "./format-settings.ts";
import { parseOnThread } from "./input-job.ts";
import { parseText } from "./text-format.ts";
import { longValueMin } from "./text-steps.ts";
import { readBinary, readBinaryInSteps } from "./type-parts.ts";
import { getType, hasFields } from "./type.ts";

/** Shorter values are read in one go. */
export const longInputMin = 65_536;

/** Whether reading may take long. The domain of a field can make a long value of a short one. */
export function mayBeLongInput(typeOid: number, length: number): boolean {
  return length >= longInputMin || hasFields(typeOid);
}

/**
 * As parseText; documents and arrays that are long are read in steps, and so are the domains in a row checked. Other long texts
 * are read by a thread.
 */
export function* parseTextInSteps(
  typeOid: number,
  text: string,
  context: InputContext,
): Steps<Datum> {
  if (!mayBeLongInput(typeOid, text.length)) return parseText(typeOid, -1, text, context);
  const type = getType(typeOid);
  const steps = type.text.parseInSteps?.(text, context);
  const datum = steps && (yield* hasFields(typeOid) ? withDomainsInEach(steps, context) : steps);
  if (datum !== undefined) return datum;
  // These take no longer than the copy for a thread would.
  const isCopied = type.category === "S" || typeOid === oids.bytea;
  if (text.length >= longValueMin && !isCopied && !hasFields(typeOid)) {
    const read = yield* parseOnThread(typeOid, text, context.format);
    if (read !== undefined) return read;
  }
  return yield* withDomainsInSteps(() => parseText(typeOid, -1, text, context), context);
}

/** The same for the binary form. */
export function* parseBinaryInSteps(
  typeOid: number,
  bytes: Uint8Array,
  context: InputContext,
): Steps<Datum> {
  const type = getType(typeOid);
  if (!mayBeLongInput(typeOid, bytes.length)) return readBinary(type, bytes, context);
  return yield* withDomainsInEach(readBinaryInSteps(type, bytes, context), context);
}
