"use client";

import { Chip } from "@holo-fusion/ui/chip";
import { Shape } from "@holo-fusion/ui/shape";
import { changesInForce } from "../../cluster/knobs.ts";
import { formatAmount, formatDuration } from "../../format/format.ts";
import { useKnobChanges } from "../knobs/use-knobs.ts";
import { useLive } from "../live/live.tsx";
import { Link } from "../shell/link.tsx";

/** How many knobs are held and when the next one ends, on every page; nothing when none is. */
export function OverridesChip() {
  const { nowMs } = useLive();
  const { data } = useKnobChanges();
  const held = changesInForce(data?.changes ?? [], nowMs);
  if (held.length === 0) return null;
  const ends = held.flatMap(({ expiresAtMs }) => expiresAtMs ?? []);
  return (
    <Link href="/switches" className="hidden no-underline medium:block">
      <Chip tone={ends.length < held.length ? "warn" : "none"}>
        <Shape kind="clock" />
        {formatAmount(held.length, "override")}
        {ends.length > 0 && (
          <span className="font-normal">{formatDuration(Math.min(...ends) - nowMs)} left</span>
        )}
      </Chip>
    </Link>
  );
}
