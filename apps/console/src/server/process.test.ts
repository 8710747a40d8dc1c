import { afterEach, expect, test, vi } from "vitest";

// The marker package refuses to load outside a server bundle, which a test is not.
vi.mock("server-only", () => ({}));
const opened = { count: 0, closed: 0 };
vi.mock("./configuration.ts", () => ({ readConfiguration: () => ({ isEncrypted: true }) }));
vi.mock("./door/door.ts", () => ({
  findNextServer: () => undefined,
  openDoor: async () => ({ isLocal: true }),
}));
vi.mock("./console.ts", () => ({
  /** A store that takes its time to open. */
  getConsole: () => {
    opened.count++;
    return new Promise(() => {});
  },
  stopConsole: async () => {
    opened.closed++;
  },
}));
const { startProcess } = await import("./process.ts");

afterEach(() => {
  vi.restoreAllMocks();
  for (const signal of ["SIGTERM", "SIGINT"]) process.removeAllListeners(signal);
});

test("a console that is told to end while it starts ends", async () => {
  const exit = vi.spyOn(process, "exit").mockReturnValue(undefined as never);
  void startProcess();
  await vi.waitFor(() => expect(opened.count).toBe(1));
  process.emit("SIGTERM", "SIGTERM");
  process.emit("SIGINT", "SIGINT");
  await vi.waitFor(() => expect(exit).toHaveBeenCalledWith(0));
  expect(opened.closed).toBe(1);
});
