import type { AgentApi, InstalledRelease } from "@holo-fusion/admin-api/agent";
import { AgentCallFailed, AgentRefused } from "@holo-fusion/admin-api/agent-client";
import { VirtualClock } from "@holo-fusion/rollout/testing/virtual-clock";
import { setImmediate } from "node:timers/promises";
import { beforeEach, expect, test, vi } from "vitest";
import { partBytesMax } from "../../cluster/release-delivery.ts";
import type { AuditEntry } from "../store/audit-log.ts";
import type { HeardAgent } from "./agent-watch.ts";
import type { ClusterLinks, Member, NodeLinks } from "./cluster-links.ts";

// The marker package refuses to load outside a server bundle, which a test is not.
vi.mock("server-only", () => ({}));
const { Releases } = await import("./releases.ts");
const { receivePart } = await import("./receive-part.ts");

const person = (role: "viewer" | "operator" | "admin") => ({
  id: role,
  email: `${role}@example.com`,
  name: role,
  role,
});
const admin = person("admin");
const caller = {
  headers: new Headers(),
  ipAddress: "127.0.0.1",
  userAgent: undefined,
  isLocal: true,
};
const release: InstalledRelease = { version: "1.5.0", files: "whole", signature: "valid" };
const archive = new Uint8Array(2_500_000).fill(7);
archive.set([0x1f, 0x8b]);
const request = { file: "holo-fusion-1.5.0.tar.gz", bytes: archive.length };

/** What an agent does with an archive. */
type Install = AgentApi["install"];

/** Reads all of it, and counts what it got. */
function reader(got: Uint8Array[]): Install {
  return async (parts) => {
    for await (const part of parts) got.push(part);
    return release;
  };
}

let clock: VirtualClock;
let audit: AuditEntry[];
let agents: Map<number, Partial<AgentApi>>;
let heard: HeardAgent[];
let got: Uint8Array[][];
let neededBy: string | undefined;
let releases: InstanceType<typeof Releases>;

beforeEach(() => {
  clock = new VirtualClock(async () => {
    await setImmediate();
  });
  audit = [];
  heard = [];
  neededBy = undefined;
  got = [[], [], []];
  agents = new Map(got.map((one, index) => [index + 1, { install: reader(one) }]));
  releases = new Releases({
    links: {
      of: ({ node }: Member) => ({ agent: agents.get(node) }) as unknown as NodeLinks,
    } as unknown as ClusterLinks,
    members: () => [...agents.keys()].map((node) => ({ node, address: "" })),
    agents: () => heard,
    neededBy: () => neededBy,
    auditLog: { record: async (entry) => void audit.push(entry) },
    clock,
    log: () => undefined,
    onChange: () => undefined,
  });
});

async function begin(nodes?: readonly number[]): Promise<string> {
  const answer = await releases.begin({ ...request, nodes }, admin, caller);
  if (answer.kind !== "begun") throw new Error(JSON.stringify(answer));
  return answer.id;
}

/** As a browser does. */
async function send(delivery: string, bytes = archive): Promise<void> {
  for (let at = 0; at < bytes.length; at += partBytesMax) {
    const part = { delivery, at, bytes: bytes.subarray(at, at + partBytesMax) };
    if ((await releases.take(part, admin)).kind !== "taken") return;
  }
}

const states = () => releases.delivery()?.nodes.map(({ state }) => state);
const settled = () => vi.waitFor(() => expect(releases.delivery()?.endedAtMs).toBeDefined());
const outcomes = () => audit.map(({ outcome, detail }) => `${detail?.["kind"]} ${outcome}`);

test("every agent gets every byte once, and says what it made of it", async () => {
  await send(await begin());
  await settled();
  expect(got.map((parts) => Buffer.compare(Buffer.concat(parts), archive))).toEqual([0, 0, 0]);
  expect(releases.delivery()?.nodes[2]).toEqual({ node: 3, state: "installed", release });
  expect(outcomes()).toEqual(["send started", "send done"]);
  expect(audit.at(-1)?.detail?.["result"]).toContain("1.5.0 is on nodes");
});

test("no part is taken before every agent has the one before, and a repeated part is not sent twice", async () => {
  let goOn = () => {};
  agents.set(2, {
    install: async (parts) => {
      await new Promise<void>((resolve) => (goOn = resolve));
      return reader(got[1] ?? [])(parts);
    },
  });
  const delivery = await begin();
  const first = { delivery, at: 0, bytes: archive.subarray(0, 1000) };
  let isTaken = false;
  const taking = releases.take(first, admin).then((answer) => {
    isTaken = true;
    return answer;
  });
  const repeated = releases.take(first, admin);
  await setImmediate();
  expect(isTaken).toBe(false);
  goOn();
  expect(await taking).toEqual({ kind: "taken", receivedBytes: 1000 });
  expect(await repeated).toEqual({ kind: "taken", receivedBytes: 1000 });
  expect(got[0]?.length).toBe(1);
});

test("a node that refuses it or is away gets it in a second attempt, and the others are left alone", async () => {
  const remedy = "Send a signed release.";
  agents.set(1, {
    install: () =>
      Promise.reject(
        new AgentRefused("", { kind: "failed", detail: "the release is not signed", remedy }),
      ),
  });
  agents.set(2, { install: () => Promise.reject(new AgentCallFailed("agent b:1: is away")) });
  await send(await begin());
  await settled();
  expect(releases.delivery()?.nodes).toMatchObject([
    { state: "failed", obstacle: { reason: "The release is not signed.", remedy } },
    { state: "failed", obstacle: { reason: "Agent b:1: is away." } },
    { state: "installed" },
  ]);
  expect(audit.at(-1)).toMatchObject({ outcome: "failed" });

  agents.set(1, { install: reader([]) });
  agents.set(2, { install: reader([]) });
  await send(await begin([1, 2]));
  await settled();
  expect(states()).toEqual(["installed", "installed", "installed"]);
  expect(Buffer.concat(got[2] ?? []).length).toBe(archive.length);
});

test("an agent that takes nothing does not hold up the others; a browser that goes away ends it for all", async () => {
  agents.set(1, { install: () => new Promise(() => {}) });
  const delivery = await begin();
  const taking = releases.take({ delivery, at: 0, bytes: archive.subarray(0, 9) }, admin);
  await clock.pass(31_000);
  expect(await taking).toMatchObject({ kind: "taken" });
  expect(states()).toEqual(["failed", "receiving", "receiving"]);
  await clock.pass(61_000);
  expect(states()).toEqual(["failed", "failed", "failed"]);
  expect(releases.delivery()?.nodes[1]).toMatchObject({
    obstacle: { reason: "The browser has sent nothing for 60 s." },
  });
  expect(await releases.take({ delivery, at: 9, bytes: archive }, admin)).toEqual({ kind: "over" });
});

test("a stop, a text and an archive that has changed meanwhile end in an error at every agent", async () => {
  const ends: unknown[] = [];
  agents = new Map([
    [
      1,
      {
        install: async (parts) => {
          try {
            return await reader([])(parts);
          } catch (error) {
            ends.push(error);
            throw error;
          }
        },
      },
    ],
  ]);
  await releases.cancel(await begin(), admin);
  await send(await begin(), new Uint8Array(archive.length));
  const delivery = await begin();
  await releases.take({ delivery, at: 5, bytes: archive.subarray(5) }, admin);
  await settled();
  expect(ends.map(String)).toEqual([
    "Error: admin@example.com has stopped it.",
    "Error: holo-fusion-1.5.0.tar.gz is no release: it is no .tar.gz archive.",
    "Error: The archive has changed while it was sent.",
  ]);
});

test("what cannot arrive is refused before it is sent, with what would help", async () => {
  const refusalOf = async (changes: Partial<typeof request>, by = admin) => {
    const answer = await releases.begin({ ...request, ...changes }, by, caller);
    return answer.kind === "refused" ? answer.obstacle.kind : answer.kind;
  };
  expect(await refusalOf({}, person("viewer"))).toBe("role");
  expect(await refusalOf({}, person("operator"))).toBe("role");
  expect(await refusalOf({ bytes: 0 })).toBe("emptyArchive");
  expect(await refusalOf({ bytes: 3e9 })).toBe("archiveTooLarge");
  heard = [{ node: 2, view: { diskFreeBytes: 4e6 } as HeardAgent["view"] & object }];
  expect(await refusalOf({})).toBe("diskTooFull");
  heard = [];
  expect(await refusalOf({})).toBe("begun");
  expect(await refusalOf({})).toBe("otherDelivery");
  expect(outcomes().filter((outcome) => outcome === "send refused")).toHaveLength(6);
});

test("a release is taken away everywhere but where it is needed", async () => {
  const forget = vi.fn(async () => undefined);
  const refusal = { kind: "failed", detail: "1.4.0 is the current release" } as const;
  agents = new Map<number, Partial<AgentApi>>([
    [1, { forget }],
    [2, { forget: () => Promise.reject(new AgentRefused("", refusal)) }],
  ]);
  expect(await releases.forget("1.4.0", person("viewer"), caller)).toMatchObject({
    kind: "refused",
  });
  neededBy = "run-1";
  expect(await releases.forget("1.4.0", admin, caller)).toMatchObject({ kind: "refused" });
  expect(forget).not.toHaveBeenCalled();
  neededBy = undefined;
  expect(await releases.forget("1.4.0", admin, caller)).toMatchObject({
    kind: "kept",
    nodes: [{ node: 2, obstacle: { reason: "1.4.0 is the current release." } }],
  });
  agents.delete(2);
  expect(await releases.forget("1.4.0", admin, caller)).toEqual({ kind: "forgotten" });
});

test.each([
  ["another site", 403, admin, { origin: "https://evil.example", "content-length": "1" }],
  ["nobody", 401, undefined, { "content-length": "1" }],
  ["a viewer", 403, person("viewer"), { "content-length": "1" }],
  ["a part without a length", 411, admin, {}],
  ["a part that is too long", 413, admin, { "content-length": "1000001" }],
])("%s is refused with %d before anything is read", async (_who, status, by, headers) => {
  const take = vi.fn();
  const part = new Request("http://console/api/releases/1?at=0", {
    method: "POST",
    headers: { host: "console", ...headers },
    body: new Uint8Array(1),
  });
  const answer = await receivePart(part, "1", {
    findPerson: async () => by,
    releases: { take },
  });
  expect(answer.status).toBe(status);
  expect(part.bodyUsed).toBe(false);
  expect(take).not.toHaveBeenCalled();
});
