/** Whether a release's folder holds what was built, by whom it should have been built. */
import { createHash, type KeyObject } from "node:crypto";
import { join } from "node:path";
import { listFiles, measureFile, readIfThere } from "./files.ts";
import { ManifestError, manifestName, parseManifest, type ReleaseManifest } from "./manifest.ts";
import { isSignedBy, signatureName } from "./signature.ts";
import { compareVersions } from "./version.ts";

export interface ReleaseProblem {
  readonly kind:
    | "manifestMissing"
    | "manifestUnreadable"
    | "unknownFormat"
    | "signatureMissing"
    | "signatureInvalid"
    | "otherPlatform"
    | "nodeTooOld"
    | "fileMissing"
    | "fileChanged"
    | "fileAdded";
  /** A sentence for the operator. */
  readonly text: string;
}

export interface ReleaseCheck {
  /** Absent when there is none that can be read. */
  readonly manifest?: ReleaseManifest;
  /** SHA-256 of the manifest, which names that of every file: it stands for the whole release. */
  readonly manifestHash?: string;
  /** "missing" too when no key is trusted. */
  readonly signature: "valid" | "missing" | "invalid";
  /** Empty: the release can be used. */
  readonly problems: readonly ReleaseProblem[];
}

export interface CheckOptions {
  /** With any, the release must be signed by one of them. */
  readonly trustedKeys: readonly KeyObject[];
  /** Where it is meant to run. */
  readonly platform: string;
  /** That of the Node.js which is meant to run it. */
  readonly nodeVersion: string;
}

/** The platform of this process, as manifests name it. */
export const ownPlatform = `${process.platform}-${process.arch}`;

/** Names at most so many files of one kind: a half-unpacked release lacks thousands. */
const filesNamedMax = 5;

/** Reads every file of the release. */
export async function checkRelease(folder: string, options: CheckOptions): Promise<ReleaseCheck> {
  const bytes = await readIfThere(join(folder, manifestName));
  if (bytes === undefined) {
    const text = `${folder} has no ${manifestName}, so it holds no release`;
    return { signature: "missing", problems: [{ kind: "manifestMissing", text }] };
  }
  const signature = await checkSignature(folder, bytes, options.trustedKeys);
  const problems = [...signatureProblems(signature, options.trustedKeys)];
  let manifest: ReleaseManifest;
  try {
    manifest = parseManifest(bytes.toString());
  } catch (error) {
    if (!(error instanceof ManifestError)) throw error;
    const kind = error.kind === "unknownFormat" ? error.kind : "manifestUnreadable";
    return {
      signature,
      problems: [...problems, { kind, text: `${manifestName}: ${error.message}` }],
    };
  }
  if (manifest.platform !== options.platform) {
    const text = `the release is built for ${manifest.platform}, and this machine is ${options.platform}`;
    problems.push({ kind: "otherPlatform", text });
  }
  if (compareVersions(options.nodeVersion, manifest.nodeVersionMin) < 0) {
    const text = `the release needs Node.js ${manifest.nodeVersionMin} or newer, and this machine runs ${options.nodeVersion}`;
    problems.push({ kind: "nodeTooOld", text });
  }
  problems.push(...(await fileProblems(folder, manifest)));
  const manifestHash = createHash("sha256").update(bytes).digest("hex");
  return { manifest, manifestHash, signature, problems };
}

async function checkSignature(
  folder: string,
  manifest: Uint8Array,
  keys: readonly KeyObject[],
): Promise<ReleaseCheck["signature"]> {
  const signature = await readIfThere(join(folder, signatureName));
  if (signature === undefined || keys.length === 0) return "missing";
  return isSignedBy(manifest, signature.toString(), keys) ? "valid" : "invalid";
}

function signatureProblems(
  signature: ReleaseCheck["signature"],
  keys: readonly KeyObject[],
): readonly ReleaseProblem[] {
  if (signature === "valid" || keys.length === 0) return [];
  return signature === "missing"
    ? [
        {
          kind: "signatureMissing",
          text: `the release is not signed: ${signatureName} is missing; build it with --sign`,
        },
      ]
    : [
        {
          kind: "signatureInvalid",
          text: `${signatureName} was made with a key that is not trusted here, or ${manifestName} was changed afterwards`,
        },
      ];
}

async function fileProblems(
  folder: string,
  manifest: ReleaseManifest,
): Promise<readonly ReleaseProblem[]> {
  const wanted = new Set(manifest.files.map(({ path }) => path));
  const found = await listFiles(folder);
  const regular = new Set(found.flatMap(({ path, isRegular }) => (isRegular ? [path] : [])));
  const irregular = new Set(found.flatMap(({ path, isRegular }) => (isRegular ? [] : [path])));

  const missing: string[] = [];
  const changed: string[] = [];
  for (const file of manifest.files) {
    if (irregular.has(file.path)) changed.push(file.path);
    else if (!regular.has(file.path)) missing.push(file.path);
    else {
      const { bytes, sha256 } = await measureFile(folder, file.path);
      if (bytes !== file.bytes || sha256 !== file.sha256) changed.push(file.path);
    }
  }
  // Node.js may load any file that lies in the right place, so none may come from elsewhere.
  const added = found.flatMap(({ path }) => (wanted.has(path) ? [] : [path]));
  return [
    ...told("fileChanged", changed, "not as built"),
    ...told("fileMissing", missing, "missing"),
    ...told("fileAdded", added, "not part of the release"),
  ];
}

function told(
  kind: ReleaseProblem["kind"],
  paths: readonly string[],
  what: string,
): readonly ReleaseProblem[] {
  if (paths.length === 0) return [];
  const named = paths.slice(0, filesNamedMax).join(", ");
  const more = paths.length > filesNamedMax ? ` and ${paths.length - filesNamedMax} more` : "";
  return [{ kind, text: `${named}${more} ${paths.length === 1 ? "is" : "are"} ${what}` }];
}
