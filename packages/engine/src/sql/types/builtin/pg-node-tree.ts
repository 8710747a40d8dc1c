import { SqlError, notSupported } from "#base/errors.ts";
import { defineType } from "#sql/types/sql-type.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { textBinary, textCodec, textHash, textOrder } from "./string-forms.ts";

/** Expressions in the system catalog. */
export const pgNodeTree = defineType<string>({
  oid: oids.pgNodeTree,
  arrayOid: 0,
  name: "pg_node_tree",
  length: -1,
  byValue: false,
  category: "Z",
  alignment: "i",
  storage: "x",
  text: {
    parse: () => {
      throw new SqlError("feature_not_supported", "cannot accept a value of type pg_node_tree");
    },
    formatter: () => String,
    dependsOn: "nothing",
  },
  binary: {
    ...textBinary,
    read: () => {
      throw notSupported("binary input of type pg_node_tree");
    },
  },
  order: { ...textOrder, operators: "none", hasExtremes: false },
  hash: textHash,
  key: undefined,
  value: textCodec,
  column: "nested",
});
