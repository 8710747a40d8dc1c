import type { Datum } from "./datum.ts";
import type { InputContext } from "./format-settings.ts";
import { getType } from "./type.ts";
import { fitted } from "./typmod.ts";

/**
 * Reads a value's text form, as the type's input function does, and applies the modifier
 * (-1 for none). A text that is too long for varchar(n) is an error here, never cut. For many values of one type
 * use `textParser`.
 */
export function parseText(
  typeOid: number,
  typmod: number,
  text: string,
  context: InputContext,
): Datum {
  return fitted(typeOid, typmod, getType(typeOid).text.parse(text, context, typmod));
}

/** The same for all values of a column. */
export function textParser(
  typeOid: number,
  typmod: number,
  context: InputContext,
): (text: string) => Datum {
  const { text: form, modifier } = getType(typeOid);
  const fit = typmod < 0 ? undefined : modifier?.fit(typmod, false);
  return fit === undefined
    ? (text) => form.parse(text, context, typmod)
    : (text) => fit(form.parse(text, context, typmod));
}

/** Writes a value that is not null in text form. For many values of one type use `textFormatter`. */
export function formatText(typeOid: number, datum: Datum, context: InputContext): string {
  return textFormatter(typeOid, context)(datum);
}

/** The text form of one type under fixed settings, chosen once per column. Never called with null. */
export function textFormatter(typeOid: number, context: InputContext): (datum: Datum) => string {
  return getType(typeOid).text.formatter(context);
}
