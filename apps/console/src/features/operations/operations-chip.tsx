"use client";

import { isUnderWay } from "@holo-fusion/admin-api/operation";
import { Chip } from "@holo-fusion/ui/chip";
import { Shape } from "@holo-fusion/ui/shape";
import { formatCount } from "../../format/format.ts";
import { Link } from "../shell/link.tsx";
import { useOperations } from "./use-operations.ts";

/** How much is under way and whether any of it is stuck, on every page; nothing when nothing is. */
export function OperationsChip() {
  const { data } = useOperations();
  const underWay = data?.operations.filter(isUnderWay) ?? [];
  const stuck = underWay.filter((operation) => operation.state === "stuck").length;
  if (underWay.length === 0) return null;
  return (
    <Link href="/operations" className="hidden no-underline medium:block">
      <Chip tone={stuck > 0 ? "warn" : "none"}>
        <Shape kind={stuck > 0 ? "stuck" : "running"} />
        {formatCount(underWay.length)} running
        {stuck > 0 && <span className="font-normal">{formatCount(stuck)} stuck</span>}
      </Chip>
    </Link>
  );
}
