import { notSupported } from "#base/errors.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { defineType } from "#sql/types/sql-type.ts";
import { textCodec, textHash, textOrder } from "./string-forms.ts";

/** What one role may do with an object. The system catalog alone has it. */
export const aclitem = defineType<string>({
  oid: oids.aclitem,
  arrayOid: oids.aclitemArray,
  name: "aclitem",
  length: 12,
  byValue: false,
  category: "U",
  alignment: "i",
  storage: "p",
  ioPrefix: "aclitem",
  text: {
    parse: () => {
      throw notSupported("input of type aclitem");
    },
    formatter: () => String,
    dependsOn: "nothing",
  },
  binary: undefined,
  order: { ...textOrder, operators: "none" },
  hash: textHash,
  key: undefined,
  value: textCodec,
  column: "nested",
});
