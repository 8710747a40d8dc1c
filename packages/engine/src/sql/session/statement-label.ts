import { statementShape } from "#sql/parse/statement-shape.ts";

/** How each parsed statement was last described. Every write and lock asks for it. */
const labels = new WeakMap<
  object,
  { readonly application: string; readonly shape: string; readonly text: string }
>();

/** What others are told of a transaction that they meet. */
export function statementLabel(
  application: string,
  statement: { readonly text: string } | undefined,
): string {
  if (statement === undefined) return application;
  const known = labels.get(statement);
  if (known?.application === application) return known.text;
  const shape = known?.shape ?? statementShape(statement.text);
  const text = application === "" ? shape : `${application}: ${shape}`;
  labels.set(statement, { application, shape, text });
  return text;
}
