import { expect, test } from "vitest";
import { runText, SqlClient } from "#testing/sql-client.ts";

test("a cascade whose value is rounded back to the lost key leaves no orphan", async () => {
  const session = await (await SqlClient.inMemory()).connect();
  const { error } = await runText(
    session,
    `CREATE TABLE parent (at timestamp PRIMARY KEY);
    CREATE TABLE child (at timestamp(0) REFERENCES parent ON UPDATE CASCADE);
    INSERT INTO parent VALUES ('2020-01-01'); INSERT INTO child TABLE parent;
    UPDATE parent SET at = at + '0.1 s'`,
  );
  expect(error?.code).toBe("23503");
  expect(error?.fields.table).toBe("child");
});
