import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";

const mayInstall = () => process.getuid?.() === 0 && existsSync("/usr/bin/apt-get");

async function aptInstall(packages) {
  const options = { env: { ...process.env, DEBIAN_FRONTEND: "noninteractive" }, stdio: "ignore" };
  await once(spawn("apt-get", ["update", "-qq"], options), "exit");
  await once(spawn("apt-get", ["install", "-y", "-qq", ...packages], options), "exit");
}

/** Path of Chromium, installed when that is allowed here; undefined when there is none. */
export async function findChromium() {
  const find = () => {
    const given = process.env.HOLO_CHROMIUM;
    // First the one without windows: the others also draw those, which nobody sees, before any page.
    const known = [
      "/usr/bin/chromium-headless-shell",
      "/usr/bin/chromium",
      "/usr/bin/chromium-browser",
      "/usr/bin/google-chrome",
    ];
    return [...(given ? [given] : []), ...known].find((path) => existsSync(path));
  };
  const found = find();
  if (found !== undefined || !mayInstall()) return found;
  console.log("Installing Debian's Chromium for the browser tests");
  await aptInstall(["chromium-headless-shell"]);
  return find();
}

/** The folder of PostgreSQL's server programs, installed when that is allowed here. */
export async function findPostgres() {
  const find = () => {
    const versions = "/usr/lib/postgresql";
    if (!existsSync(versions)) return undefined;
    return readdirSync(versions)
      .sort((a, b) => Number(b) - Number(a))
      .map((version) => join(versions, version, "bin"))
      .find((bin) => existsSync(join(bin, "initdb")));
  };
  const found = find();
  if (found !== undefined || !mayInstall()) return found;
  console.log("Installing Debian's PostgreSQL as the oracle of the SQL tests");
  await aptInstall(["postgresql", "postgresql-client"]);
  return find();
}
