import { expect, test } from "vitest";
import { makeVerifier, ScramExchange } from "./scram.ts";

const plain = "SCRAM-SHA-256";
const bound = "SCRAM-SHA-256-PLUS";
const verifier = await makeVerifier("pencil", { salt: new Uint8Array(16) });
const certificateHash = Buffer.alloc(32, 1);

test.each([
  [plain, "n", certificateHash, "goes on"],
  [plain, "y", undefined, "goes on"],
  [plain, "y", certificateHash, "intercepted"],
  [plain, "p=tls-server-end-point", certificateHash, "malformed"],
  [plain, "p=tls-server-end-point", undefined, "malformed"],
  [bound, "p=tls-server-end-point", certificateHash, "goes on"],
  [bound, "p=tls-unique", certificateHash, "malformed"],
  [bound, "n", certificateHash, "malformed"],
  [bound, "y", certificateHash, "malformed"],
])("%s with the flag %s, case %#", (mechanism, flag, binding, outcome) => {
  const first = new ScramExchange(verifier, "s", binding).first(mechanism, `${flag},,n=,r=c`);
  expect("kind" in first ? first.kind : "goes on").toBe(outcome);
});

test.each([
  ["the node's", certificateHash, "refused"],
  ["another", Buffer.alloc(32, 2), "intercepted"],
  ["no", Buffer.alloc(0), "intercepted"],
])("a wrong proof that is bound to %s certificate", (_, seen, kind) => {
  const header = "p=tls-server-end-point,,";
  const exchange = new ScramExchange(verifier, "s", certificateHash);
  exchange.first(bound, `${header}n=,r=c`);
  const binding = Buffer.concat([Buffer.from(header), seen]).toString("base64");
  const proof = Buffer.alloc(32).toString("base64");
  expect(exchange.final(`c=${binding},r=cs,p=${proof}`).kind).toBe(kind);
});
