import { lowerAscii } from "#base/ascii-case.ts";
import { truncateIdentifier } from "#sql/types/object-names.ts";

/** The parts of a name as a statement has it: what is not quoted is in lower case. */
export function splitName(name: string): string[] {
  const parts = name.match(/"(?:[^"]|"")*"|[^."]+/g) ?? [];
  return parts.map((part) =>
    truncateIdentifier(
      part.startsWith('"') ? part.slice(1, -1).replaceAll('""', '"') : lowerAscii(part),
    ),
  );
}
