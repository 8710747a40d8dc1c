import type { GateId } from "@holo-fusion/rollout/gate";
import { Link } from "../shell/link.tsx";
import type { GateRow } from "./gate-rows.ts";

interface Remedy {
  readonly text: string;
  readonly href?: string;
}

const topology: Remedy = { text: "See the nodes", href: "/topology?view=table" };
const shards: Remedy = { text: "See the shards that are ill", href: "/shards?problem=any" };

/** Where what a gate asks for is brought about. */
const remedies: Readonly<Partial<Record<GateId, Remedy>>> = {
  P1: topology,
  P2: shards,
  P3: { text: "See the load", href: "/metrics" },
  P4: { text: "See the knobs in use", href: "/knobs" },
  P5: { text: "Take a backup, and restore it once: docs/operations/backup.md" },
  P6: { text: "See the releases", href: "/upgrades" },
  P7: { text: "See what is under way", href: "/operations" },
  P8: { text: "See the open problems", href: "/" },
  P9: { text: "See the agents", href: "/upgrades" },
  N1: shards,
  V1: topology,
  V2: shards,
  V5: topology,
  V6: { text: "See the disks", href: "/metrics/storage" },
  C1: shards,
  C2: { text: "See the latencies", href: "/metrics" },
  C3: { text: "See the conflicts", href: "/conflicts" },
};

/** The way to what would make a gate green; nothing for one that is. */
export function GateRemedy({ row: { gate, verdict } }: { row: GateRow }) {
  const remedy = remedies[gate.id];
  if (remedy === undefined || (verdict?.result !== "fail" && verdict?.result !== "inconclusive")) {
    return null;
  }
  return remedy.href === undefined ? (
    <span>{remedy.text}.</span>
  ) : (
    <Link href={remedy.href} className="underline underline-offset-2">
      {remedy.text}
    </Link>
  );
}
