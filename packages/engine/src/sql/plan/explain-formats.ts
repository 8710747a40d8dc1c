/** A plan for programs to read. Its keys are those of PostgreSQL, such as `Node Type`. */
export interface ExplainGroup {
  readonly [key: string]: Scalar | ExplainGroup | readonly string[] | readonly ExplainGroup[];
}

type Scalar = string | number | boolean;
type Value = ExplainGroup[string];

/** The text of a document in each format. All hold a list of one query. */
export const documentFormats = {
  json: (query: ExplainGroup): string => JSON.stringify([query], undefined, 2),
  xml: (query: ExplainGroup): string =>
    [
      '<explain xmlns="http://www.postgresql.org/2009/explain">',
      ...indented(xmlLines("Query", query)),
      "</explain>",
    ].join("\n"),
  yaml: (query: ExplainGroup): string => yamlItem(query).join("\n"),
} as const;

function isList(value: Value): value is readonly string[] | readonly ExplainGroup[] {
  return Array.isArray(value);
}

function indented(lines: readonly string[]): readonly string[] {
  return lines.map((line) => `  ${line}`);
}

const xmlEntities: Readonly<Record<string, string>> = {
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
  "\r": "&#x0d;",
};

function xmlLines(key: string, value: Value): readonly string[] {
  const tag = key.replaceAll(/[^\w.-]/g, "-");
  if (typeof value !== "object") {
    const text = String(value).replaceAll(/[&<>\r]/g, (found) => xmlEntities[found] ?? found);
    return [`<${tag}>${text}</${tag}>`];
  }
  // The groups in a list are named by its singular: each of Plans is a Plan.
  const inner = isList(value)
    ? value.flatMap((item) => xmlLines(typeof item === "string" ? "Item" : key.slice(0, -1), item))
    : Object.entries(value).flatMap(([name, field]) => xmlLines(name, field));
  return [`<${tag}>`, ...indented(inner), `</${tag}>`];
}

function yamlItem(item: string | ExplainGroup): readonly string[] {
  const [first = "", ...rest] = typeof item === "string" ? [JSON.stringify(item)] : yamlLines(item);
  return [`- ${first}`, ...indented(rest)];
}

/** Strings are quoted as in JSON, which is YAML too. */
function yamlLines(group: ExplainGroup): readonly string[] {
  return Object.entries(group).flatMap(([key, value]) => {
    if (typeof value !== "object") return [`${key}: ${JSON.stringify(value)}`];
    return [`${key}: `, ...indented(isList(value) ? value.flatMap(yamlItem) : yamlLines(value))];
  });
}
