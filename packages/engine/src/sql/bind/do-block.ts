import { SqlError } from "#base/errors.ts";
import type { DoStmt } from "#sql/parse/ast.ts";
import { parseCodeBlock, type CodeBlock } from "#sql/parse/code-block.ts";
import { nameParts } from "./environment.ts";

export interface DoStatement {
  readonly kind: "do";
  readonly block: CodeBlock;
}

export function bindDo({ args = [] }: DoStmt): DoStatement {
  const options = new Map<string, string>();
  for (const option of args) {
    if (!("DefElem" in option)) continue;
    const { defname = "", arg } = option.DefElem;
    if (options.has(defname))
      throw new SqlError("syntax_error", "conflicting or redundant options");
    options.set(defname, nameParts(arg && [arg])[0] ?? "");
  }
  const body = options.get("as");
  if (body === undefined) throw new SqlError("syntax_error", "no inline code specified");
  const language = options.get("language") ?? "plpgsql";
  if (language === "plpgsql") return { kind: "do", block: parseCodeBlock(body) };
  throw ["sql", "c", "internal"].includes(language)
    ? new SqlError(
        "feature_not_supported",
        `language "${language}" does not support inline code execution`,
      )
    : new SqlError("undefined_object", `language "${language}" does not exist`);
}
