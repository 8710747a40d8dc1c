import { SourceText } from "#sql/parse/source-text.ts";
import type { BindCatalog } from "./bind-catalog.ts";
import { binders } from "./binders.ts";
import { Environment } from "./environment.ts";
import type { LongWork } from "./long-work.ts";

/** For what has no text of its own, so that errors have no position. */
export function withoutText(catalog: BindCatalog, longWork?: LongWork): Environment {
  return new Environment({
    catalog,
    source: new SourceText(""),
    parameterTypeOids: [],
    binders,
    longWork,
  });
}
