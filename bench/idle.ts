import { parseArgs } from "node:util";
import { cpuSeconds, readyMs, residentMb, sleep } from "./observe.ts";
import { execute, root } from "./process.ts";
import { table } from "./statistics.ts";
import { startHoloFusion } from "./targets.ts";

const usage = `Usage: npm run bench -- idle [options]

What three nodes cost while nobody asks them anything: resident memory and processor time of
each, and how long a stopped cluster takes from start to ready on the data it had. Linux only.

  --seconds N   length of the observation (default 20)
  --settle N    seconds to wait before it (default 10)
  --enforce     exit 1 above 200 MB, 2 % of a core, or 2 s to ready
`;

/** Observes an idle cluster; resolves to the exit code. */
export async function idle(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seconds: { type: "string", default: "20" },
      settle: { type: "string", default: "10" },
      enforce: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) {
    process.stdout.write(usage);
    return 0;
  }
  const seconds = Number(values.seconds);
  const cluster = await startHoloFusion(26_000);
  try {
    await sleep(Number(values.settle) * 1000);
    const pids = [...cluster.pids()];
    const before = pids.map(([, pid]) => cpuSeconds(pid));
    await sleep(seconds * 1000);
    const rows = pids.map(([node, pid], index) => ({
      node,
      cpu: (cpuSeconds(pid) - (before[index] ?? 0)) / seconds,
      mb: residentMb(pid),
    }));
    await execute("bash", [`${root}/scripts/stop_cluster.sh`, "--keep"], {
      env: cluster.environment,
    });
    const startedAt = performance.now();
    const [, ...ready] = await Promise.all([
      execute("bash", [`${root}/scripts/start_cluster.sh`, "--resume"], {
        env: cluster.environment,
      }),
      ...cluster.healthPorts.map((port) => readyMs(port, startedAt)),
    ]);
    console.log(
      table([
        ["node", "resident MB", "CPU % of a core", "ready after ms"],
        ...rows.map((row, index) => [
          String(row.node),
          row.mb.toFixed(0),
          (row.cpu * 100).toFixed(2),
          (ready[index] ?? 0).toFixed(0),
        ]),
      ]),
    );
    const breaches =
      rows.filter((row) => row.mb > 200 || row.cpu > 0.02).length +
      ready.filter((ms) => ms > 2_000).length;
    return values.enforce && breaches > 0 ? 1 : 0;
  } finally {
    await cluster.stop();
  }
}
