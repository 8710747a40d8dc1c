import { SimDisk } from "#runtime/sim/sim-disk.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import type { SimTime } from "#runtime/sim/sim-time.ts";
import { SpillSpace } from "#runtime/spill-space.ts";

export interface SimSpill {
  readonly space: SpillSpace;
  readonly disk: SimDisk;
  /** Tests may change it. */
  readonly knobs: { spillBytesMax: number };
}

/** Temporary files on a simulated disk of their own. Time has to pass for it. */
export async function openSimSpill(time: SimTime): Promise<SimSpill> {
  const disk = new SimDisk(time, new SimRandom(1, "temporary files"));
  const knobs = { spillBytesMax: 2 ** 30, diskReserveBytes: 0 };
  const space = await SpillSpace.open({ disk: disk.attach(), knobs, freeBytes: () => 2 ** 40 });
  return { space, disk, knobs };
}
