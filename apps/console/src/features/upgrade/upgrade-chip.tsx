"use client";

import { Chip } from "@holo-fusion/ui/chip";
import { useClusterView } from "../live/live.tsx";
import { Link } from "../shell/link.tsx";
import { UpgradeMark } from "./upgrade-mark.tsx";

/** On a phone, where the navigation with its mark is closed, the present upgrade is in the header. */
export function UpgradeChip({ path }: { path: string }) {
  const { upgrade } = useClusterView();
  if (upgrade === undefined || path.startsWith("/upgrades")) return null;
  return (
    <Link href={`/upgrades/${upgrade.run}`} className="no-underline small:hidden">
      <Chip>
        <UpgradeMark />
      </Chip>
    </Link>
  );
}
