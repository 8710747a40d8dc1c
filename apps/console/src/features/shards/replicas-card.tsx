import { Badge } from "@holo-fusion/ui/badge";
import { Card } from "@holo-fusion/ui/card";
import { classNames } from "@holo-fusion/ui/class-names";
import { Facts } from "@holo-fusion/ui/facts";
import type { ShardReplica, ShardDetail } from "../../cluster/shards.ts";
import { answers, type NodeView } from "../../cluster/view.ts";
import {
  capitalise,
  formatAmount,
  formatBytes,
  formatCount,
  formatPercent,
} from "../../format/format.ts";
import { Link } from "../shell/link.tsx";

const columns = ["", "small:grid-cols-2", "small:grid-cols-3"];
/** Positions move while nodes are asked one after the other. */
const caughtUpEntries = 64;

/** The replicas side by side: which leads, how far each is, on what machine. */
export function ReplicasCard({
  shard,
  nodes,
  className,
}: {
  shard: ShardDetail;
  nodes: readonly NodeView[];
  className: string;
}) {
  const voters = shard.replicas.filter((replica) => replica.role === "voter").length;
  const leaseholderFirst = shard.replicas.toSorted(
    (a, b) =>
      Number(b.nodeId === shard.row.leaseholder) - Number(a.nodeId === shard.row.leaseholder) ||
      a.nodeId - b.nodeId,
  );
  return (
    <Card
      title="Replicas"
      subtitle={`Raft term ${formatCount(shard.term)}, quorum ${String(Math.floor(voters / 2) + 1)} of ${String(voters)}`}
      className={className}
      flush
    >
      <ul
        className={classNames(
          "grid grid-cols-1 gap-px bg-line",
          columns[Math.min(shard.replicas.length, 3) - 1],
        )}
      >
        {leaseholderFirst.map((replica) => (
          <Replica
            key={replica.nodeId}
            replica={replica}
            isLeaseholder={replica.nodeId === shard.row.leaseholder}
            node={nodes.find((node) => node.nodeId === replica.nodeId)}
          />
        ))}
      </ul>
    </Card>
  );
}

function Replica({
  replica,
  isLeaseholder,
  node,
}: {
  replica: ShardReplica;
  isLeaseholder: boolean;
  node: NodeView | undefined;
}) {
  const isHeld = !replica.reported;
  const told = (text: string) =>
    isHeld ? <span className="text-ink-3">unknown, no report</span> : text;
  const zone = node?.locality["zone"];
  return (
    <li className={classNames("bg-surface px-4 py-3", isHeld && "hatch")}>
      <div className="mb-2 flex items-center gap-2">
        <Link
          href={`/topology?node=${String(replica.nodeId)}`}
          className="text-[15px] font-semibold text-ink"
        >
          n{replica.nodeId}
        </Link>
        <span className="text-small text-ink-2">{zone === undefined ? "" : `zone ${zone}`}</span>
        <span className="ml-auto">
          <ReplicaBadge replica={replica} />
        </span>
      </div>
      <Facts
        items={[
          ["Part", partOf(replica, isLeaseholder)],
          ["Applied", told(formatCount(replica.appliedIndex))],
          [
            "Behind",
            isLeaseholder || replica.behind === undefined
              ? isLeaseholder
                ? "leads"
                : told("unknown")
              : told(formatAmount(replica.behind, "entry", "entries")),
          ],
          [
            "Size",
            told(
              `${formatBytes(replica.sizeBytes)}, ${formatAmount(replica.recordCount, "record")}`,
            ),
          ],
          [
            "Host",
            node === undefined || !answers(node) ? (
              <span className="text-ink-3">unknown</span>
            ) : (
              `CPU ${formatPercent(replica.nodeCpuFraction)}`
            ),
          ],
        ]}
      />
    </li>
  );
}

function partOf(replica: ShardReplica, isLeaseholder: boolean): string {
  const raft = replica.raftState === "" ? "state unknown" : replica.raftState;
  const words = [
    isLeaseholder ? "leaseholder" : "",
    raft,
    replica.role === "voter" ? "voter" : replica.role,
  ];
  return capitalise([...new Set(words.filter((word) => word !== ""))].join(", "));
}

function ReplicaBadge({ replica }: { replica: ShardReplica }) {
  if (replica.liveness === "dead") {
    return (
      <Badge kind="crit" box>
        Node dead
      </Badge>
    );
  }
  if (!replica.reported) {
    return (
      <Badge kind="unknown" box>
        {replica.error === "" ? "No report" : replica.error}
      </Badge>
    );
  }
  if (replica.role === "learner") {
    return (
      <Badge kind="running" box>
        Learning
      </Badge>
    );
  }
  return (replica.behind ?? 0) > caughtUpEntries ? (
    <Badge kind="warn" box>
      Catching up
    </Badge>
  ) : (
    <Badge kind="ok" box>
      Caught up
    </Badge>
  );
}
