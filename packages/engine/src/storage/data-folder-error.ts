/**
 * The data folder cannot be used as it is: it belongs to another node or cluster, is in use by
 * another process, is of a format this release does not know, or is damaged. The message is one
 * line for the operator; the process stops.
 */
export class DataFolderError extends Error {
  override readonly name: string = "DataFolderError";
}

/** The disk has changed what was written. */
export class DamagedRecord extends DataFolderError {
  override readonly name = "DamagedRecord";
}

/** Another release has to be started on the folder. This one has written nothing to it. */
export class ReleaseMismatch extends DataFolderError {
  override readonly name = "ReleaseMismatch";
}
