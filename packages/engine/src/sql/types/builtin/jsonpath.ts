import { SqlError } from "#base/errors.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { parsePath } from "#sql/types/jsonpath/parser.ts";
import { formatPath } from "#sql/types/jsonpath/tree.ts";
import { defineType } from "#sql/types/sql-type.ts";
import { decodeText } from "#sql/types/utf8.ts";
import { textCodec } from "./string-forms.ts";

/** What the binary form begins with. */
const binaryVersion = 1;

function canonical(text: string): string {
  return formatPath(parsePath(text));
}

export const jsonpathType = defineType<string>({
  sinceClusterVersion: 3,
  oid: oids.jsonpath,
  arrayOid: 4073,
  name: "jsonpath",
  length: -1,
  byValue: false,
  category: "U",
  alignment: "i",
  storage: "x",
  text: { parse: canonical, formatter: () => String, dependsOn: "nothing" },
  binary: {
    read: (reader) => {
      const version = reader.uint8();
      if (version !== binaryVersion) {
        throw new SqlError("internal_error", `unsupported jsonpath version number: ${version}`);
      }
      return canonical(decodeText(reader.rest()));
    },
    write: (datum) => Buffer.concat([Uint8Array.of(binaryVersion), Buffer.from(datum, "utf8")]),
    texts: "behindVersion",
  },
  order: undefined,
  hash: undefined,
  key: undefined,
  value: textCodec,
  column: "text",
});
