import { hashSync } from "bcryptjs";
import { expect, test } from "vitest";
import { BcryptThread } from "./bcrypt-thread.ts";

const salt = (rounds: string) => `$2a$${rounds}$abcdefghijklmnopqrstuu`;

test("each gets its own hash, whoever fails or gives up before it", async () => {
  const thread = new BcryptThread();
  const { signal } = new AbortController();
  const [running, queued] = [new AbortController(), new AbortController()];
  const first = thread.hash("first", salt("04"), signal);
  // 31 rounds would take days.
  const others = Promise.allSettled([
    thread.hash("running", salt("31"), running.signal),
    thread.hash("queued", salt("31"), queued.signal),
    thread.hash("broken", "no salt", signal),
    thread.hash("last", salt("04"), signal),
  ]);
  expect(await first).toBe(hashSync("first", salt("04")));
  queued.abort("left the queue");
  running.abort("cancelled");
  expect(await others).toMatchObject([
    { reason: "cancelled" },
    { reason: "left the queue" },
    { status: "rejected" },
    { value: hashSync("last", salt("04")) },
  ]);
});
