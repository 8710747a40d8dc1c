import type { Steps } from "#base/steps.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { checkJson, checkJsonInSteps } from "#sql/types/json-text.ts";
import { defineType } from "#sql/types/sql-type.ts";
import { decodeText } from "#sql/types/utf8.ts";
import { asWritten, textBinary, textCodec } from "./string-forms.ts";

/** A document as it was written. */
function checked(text: string): string {
  checkJson(text);
  return text;
}

function* checkedInSteps(text: string): Steps<string> {
  yield* checkJsonInSteps(text);
  return text;
}

export const json = defineType<string>({
  oid: oids.json,
  arrayOid: oids.jsonArray,
  name: "json",
  length: -1,
  byValue: false,
  category: "U",
  alignment: "i",
  storage: "x",
  text: { ...asWritten, parse: checked, parseInSteps: checkedInSteps },
  binary: {
    ...textBinary,
    read: (reader) => checked(decodeText(reader.rest())),
    readInSteps: (reader) => checkedInSteps(decodeText(reader.rest())),
  },
  order: undefined,
  hash: undefined,
  key: undefined,
  value: textCodec,
  column: "text",
});
