/** The works that `--only` names, or all; undefined, after a word about it, where it names one that is not there. */
export function chosenWorks<Work extends { readonly name: string }>(
  works: readonly Work[],
  { bench, only, usage }: { bench: string; only: readonly string[] | undefined; usage: string },
): readonly Work[] | undefined {
  const wanted = only?.flatMap((list) => list.split(","));
  const unknown = wanted?.find((name) => !works.some((work) => work.name === name));
  if (unknown !== undefined) {
    process.stderr.write(`bench: ${bench} has no ${unknown}\n${usage}`);
    return undefined;
  }
  return works.filter(({ name }) => wanted?.includes(name) !== false);
}
