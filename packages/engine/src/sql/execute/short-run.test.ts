import { expect, test } from "vitest";
import { openSpillingSession } from "#testing/spilling-session.ts";
import { runText } from "#testing/sql-client.ts";

test("aggregates over a few rows share the statement's memory, and give it back after each run", async () => {
  const { session } = await openSpillingSession();
  const of = (letters: string) => {
    const lengths = [...letters].map(
      (letter) => `length(string_agg(repeat('${letter}', 30000 + g), ''))`,
    );
    return `SELECT (SELECT ${lengths.join(" + ")} FROM generate_series(o, o + 9) g) FROM generate_series(1, 8) o`;
  };
  expect((await runText(session, of("a"))).error).toBeUndefined();
  expect((await runText(session, of("abcdefgh"))).error).toMatchObject({ code: "53200" });
});
