import { wordsOfRefusal } from "@holo-fusion/rollout/refusal-words";
import type { PlanRefusal } from "@holo-fusion/rollout/refusal";
import { Badge } from "@holo-fusion/ui/badge";
import { buttonStyle } from "@holo-fusion/ui/button";
import { Card } from "@holo-fusion/ui/card";
import { Cell, HeaderCell, Row, RowHeader, Table } from "@holo-fusion/ui/table";
import { Tile } from "@holo-fusion/ui/tile";
import type { Release, UpgradeOverview } from "../../cluster/upgrade.ts";
import { formatAmount, formatBytes, formatNodes } from "../../format/format.ts";
import { Link } from "../shell/link.tsx";
import { versionsOf } from "./choose-verdict.ts";
import { ForgetRelease } from "./forget-release.tsx";

/** Every release on the nodes: whole or not, what it was checked for, and why the cluster may not go there. */
export function ReleasesCard({ overview }: { overview: UpgradeOverview }) {
  const { releases, nodes } = overview;
  const [running = ""] = versionsOf(overview);
  return (
    <Card title="Releases on the nodes" subtitle="the newest first" flush>
      {releases.length === 0 ? (
        <div className="px-4 py-3.5">
          <Tile
            state={{
              kind: "empty",
              title: "No agent tells of a release",
              next: "Each node needs its agent: holo-agent starts the node and keeps its releases.",
            }}
          />
        </div>
      ) : (
        <Table caption="Releases on the nodes, the newest first">
          <thead>
            <tr>
              <HeaderCell>Release</HeaderCell>
              <HeaderCell>Installed</HeaderCell>
              <HeaderCell>Signature</HeaderCell>
              <HeaderCell>Checks before the release</HeaderCell>
              <HeaderCell>Can the cluster go there?</HeaderCell>
            </tr>
          </thead>
          <tbody>
            {releases.map((release) => (
              <Row key={release.version} className="[&>*]:align-top">
                <RowHeader>
                  {release.version}
                  <span className="block text-small font-normal text-ink-2">
                    {factsWords(release)}
                  </span>
                </RowHeader>
                <Cell className="min-w-32">
                  on {release.nodes.length} of {formatAmount(nodes.length, "node")}
                  {release.missingNodes.length > 0 && (
                    <span className="block text-small text-ink-2">
                      not whole on {formatNodes(release.missingNodes)}
                    </span>
                  )}
                </Cell>
                <Cell>
                  <Badge kind={signatureShapes[release.signature]}>{release.signature}</Badge>
                </Cell>
                <Cell className="min-w-52">
                  <ReleaseGates release={release} />
                </Cell>
                <Cell className="min-w-60">
                  <Way release={release} running={running} />
                  {nodes.every(({ agent }) => agent?.current !== release.version) && (
                    <ForgetRelease release={release} />
                  )}
                </Cell>
              </Row>
            ))}
          </tbody>
        </Table>
      )}
    </Card>
  );
}

const signatureShapes = { valid: "ok", missing: "unknown", invalid: "crit" } as const;

function factsWords({ facts }: Release): string {
  if (facts === undefined) return "from a checkout";
  return [facts.commit.slice(0, 10), facts.builtAt?.slice(0, 10), formatBytes(facts.bytes)]
    .filter((part) => part !== undefined && part !== "")
    .join(" · ");
}

function ReleaseGates({ release: { facts } }: { release: Release }) {
  if (facts === undefined || facts.gates.length === 0) {
    return <span className="text-ink-2">none told</span>;
  }
  return (
    <ul className="grid gap-0.5">
      {facts.gates
        .toSorted((a, b) => Number(a.passed) - Number(b.passed))
        .map(({ name, passed, summary }) => (
          <li key={name}>
            <Badge kind={passed ? "ok" : "crit"}>{name}</Badge>{" "}
            <span className="text-small text-ink-2">{summary}</span>
          </li>
        ))}
    </ul>
  );
}

function Way({ release, running }: { release: Release; running: string }) {
  const refusal = refusalOf(release, running);
  if (refusal !== undefined) {
    const { reason, remedy } = wordsOfRefusal(refusal);
    return (
      <>
        {reason} <span className="text-ink-2">{remedy}</span>
      </>
    );
  }
  return (
    <Link href={`/upgrades/to/${release.version}`} className={buttonStyle({ size: "small" })}>
      Plan the upgrade<span className="sr-only"> to {release.version}</span>
    </Link>
  );
}

function refusalOf({ version, path, signature }: Release, from: string): PlanRefusal | undefined {
  switch (path.kind) {
    case "allowed":
      return signature === "invalid" ? { kind: "signatureInvalid", version } : undefined;
    case "same":
      return { kind: "sameVersion", version };
    case "older":
      return { kind: "olderVersion", from, to: version };
    case "skips":
      return { kind: "skipsVersion", from, to: version, through: path.through };
  }
}
