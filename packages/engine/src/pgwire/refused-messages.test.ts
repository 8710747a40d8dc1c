import { serialize } from "pg-protocol";
import { expect, test, vi } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { fields, startServer } from "#testing/scripted-server.ts";
import { PasswordAuthenticator } from "./authentication.ts";

test("a long message gets 53200 while the node has no room for it, and the connection goes on", async () => {
  const { connect, sessions } = startServer({ messageBytesMax: 2 ** 22 });
  const client = await connect();
  const bind = serialize.bind({ values: ["x".repeat(2 ** 21)] });
  const send = async (afterHead: () => void) => {
    await client.send(serialize.parse({ text: "select $1" }), bind.subarray(0, 100));
    afterHead();
    await client.send(bind.subarray(100, 200));
    await client.send(bind.subarray(200), serialize.execute(), serialize.sync());
    const messages = client.take();
    return [...fields(messages, "code"), ...fields(messages, "text")];
  };
  expect(await send(() => (sessions.hasRoom = false))).toEqual(["SELECT 1"]);
  expect(await send(() => (sessions.hasRoom = true))).toEqual(["53200"]);
  expect(await send(() => {})).toEqual(["SELECT 1"]);
});

test("a client that has not logged in may send no long message", async () => {
  const passwords = new Map([["ada", "sésame"]]);
  const { dial } = startServer({
    authenticator: new PasswordAuthenticator(simRuntime(2).random, {
      passwords,
      trustLoopback: false,
    }),
  });
  const client = dial();
  await client.send(serialize.startup({ user: "ada", database: "datafusion" }));
  await vi.waitFor(() => expect(client.takeNames()).toEqual(["authenticationSASL"]));
  await client.send(serialize.password("x".repeat(70_000)).subarray(0, 100));
  expect(fields(client.take(), "code")).toEqual(["08P01"]);
  expect(client.isClosed).toBe(true);
});

test("a statement that is too long gets 54000 and the connection goes on", async () => {
  const { connect } = startServer();
  const client = await connect();
  await client.send(serialize.query(`select '${"x".repeat(200_000)}'`), serialize.query("insert"));
  expect(fields(client.take(), "code")).toEqual(["54000"]);
  await client.send(
    serialize.parse({ text: "y".repeat(150_000) }),
    serialize.bind(),
    serialize.sync(),
    serialize.query("insert"),
  );
  const messages = client.take();
  expect(fields(messages, "code")).toEqual(["54000"]);
  expect(messages.map((message) => message.name).slice(-2)).toEqual([
    "commandComplete",
    "readyForQuery",
  ]);
});

test("frames that make no sense end the connection with 08P01", async () => {
  const { connect } = startServer();
  for (const bytes of [
    Buffer.from("Q\0\0\0\x03", "latin1"),
    Buffer.from("Q\xff\xff\xff\xff", "latin1"),
    Buffer.from("?\0\0\0\x04", "latin1"),
    Buffer.from("Q\0\0\0\x08abcd", "latin1"),
    Buffer.from("E\0\0\0\x05\0", "latin1"),
    Buffer.from("D\0\0\0\x06X\0", "latin1"),
    Buffer.from("S\0\0\0\x05\0", "latin1"),
    Buffer.from("p\0\0\0\x05\0", "latin1"),
  ]) {
    const client = await connect();
    await client.send(bytes);
    expect(client.take()).toMatchObject([{ severity: "FATAL", code: "08P01" }]);
    expect(client.isClosed).toBe(true);
  }
});

test("text that is not UTF-8 gets 22021 and the connection goes on", async () => {
  const { connect } = startServer();
  const client = await connect();
  await client.send(Buffer.from("Q\0\0\0\x07\xff\xfe\0", "latin1"), serialize.query("insert"));
  const messages = client.take();
  expect(fields(messages, "code")).toEqual(["22021"]);
  expect(messages.at(-1)?.name).toBe("readyForQuery");
});
