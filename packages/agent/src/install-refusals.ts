/** Why an archive was not installed, with what would help, for whoever has sent it. */
import type { ReleaseProblem } from "@holo-fusion/release/check-release";
import { EffectFailed } from "@holo-fusion/rollout/ports";

const fromItsSource = "Fetch or build the release again, and send that archive.";

export function remedyFor(problem: ReleaseProblem["kind"]): string {
  switch (problem) {
    case "signatureMissing":
      return "Send a signed release: npm run release -- --sign KEY makes one.";
    case "signatureInvalid":
      return "Send the release that was signed for this cluster, or start the agent with the public key of this one (--trusted-key).";
    case "otherPlatform":
      return "Build it on a machine like this one.";
    case "nodeTooOld":
      return "Install a newer Node.js there, restart the agent with it, and send the release again.";
    case "unknownFormat":
      return "Upgrade to a release in between first: its agent can read this one.";
    case "manifestMissing":
    case "manifestUnreadable":
    case "fileMissing":
    case "fileChanged":
    case "fileAdded":
      return fromItsSource;
  }
}

/** Tar could make nothing of it: it is no archive, or not the whole of one. */
export function notUnpacked(error: unknown): EffectFailed {
  return new EffectFailed(`the archive is no release: ${messageOf(error)}`, {
    cause: error,
    remedy: `npm run release writes one, holo-fusion-X.Y.Z-PLATFORM.tar.gz. ${fromItsSource}`,
  });
}

/** Undefined when the disk was not what stood in the way. */
export function noRoom(error: unknown): EffectFailed | undefined {
  const isFull = /ENOSPC|EDQUOT|No space left on device|Disk quota exceeded/.test(messageOf(error));
  if (!isFull) return undefined;
  return new EffectFailed("the disk has no room for the release", {
    cause: error,
    remedy: "Free space there, or remove releases that are no longer needed.",
  });
}

const messageOf = (error: unknown) => (error instanceof Error ? error.message : String(error));
