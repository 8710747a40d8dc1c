import { expect, test } from "vitest";
import { ConnectionTurns } from "./connection-turns.ts";

test("a turn's first connection is served at once, and the others together at its end", () => {
  const due: (() => void)[] = [];
  const turns = new ConnectionTurns({ soon: (run) => void due.push(run) });
  const events: string[] = [];
  const arrive = (name: string): void => {
    turns.handle(() => {
      events.push(`handle ${name}`);
      turns.send(() => events.push(`send ${name}`));
    });
  };
  for (let turn = 0; turn < 2; turn++) {
    for (const name of "abc") arrive(name);
    expect(events.splice(0)).toEqual(["handle a"]);
    due.pop()?.();
    expect(events.splice(0)).toEqual(["send a", "handle b", "handle c", "send b", "send c"]);
    expect(due).toEqual([]);
  }
});

test("a client gets its answers before the turn's end only while it is alone", () => {
  const due: (() => void)[] = [];
  const turns = new ConnectionTurns({ soon: (run) => void due.push(run) });
  let sentCount = 0;
  const connect = () => {
    const handler = (): void => {
      turns.send(() => sentCount++);
      turns.handled(handler);
    };
    return handler;
  };
  const [one, other] = [connect(), connect()];
  const wereEarly = [one, one, one, other, one].map((handler, turn) => {
    turns.handle(handler);
    const isEarly = sentCount > turn;
    due.pop()?.();
    return isEarly;
  });
  expect(wereEarly).toEqual([false, true, true, false, false]);
  expect(sentCount).toBe(5);
});
