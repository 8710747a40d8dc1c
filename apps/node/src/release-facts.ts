import {
  metadataVersionNewest,
  ownVersions,
  storageFormatAt,
} from "@holo-fusion/engine/base/cluster-version";

/** What a build from this source says in its manifest about the clusters that it can serve. */
export const releaseFacts = {
  nodeVersionMin: "26.0.0",
  clusterVersionMin: ownVersions.min,
  clusterVersionMax: ownVersions.max,
  metadataVersion: metadataVersionNewest,
  storageFormats: Array.from(
    { length: storageFormatAt(ownVersions.max) },
    (_, before) => before + 1,
  ),
  /** Add a release here when later ones cannot do without what it changes in the data. */
  requiredVersions: [],
} as const;
