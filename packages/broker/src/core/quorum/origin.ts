/**
 * The origin of a node's metadata: a restore point, or the first election of a new quorum (docs/decisions/0025-backup.md).
 *
 * Raft cannot tell the two apart, because a restored snapshot may have the index and the term of a new quorum's first entry. The
 * cluster id cannot either, because the operator copies it into the configuration of every node, whether restored or not.
 */
import { join } from 'node:path';
import { utf8Decode, utf8Encode } from '@jackdaw/base';
import { readSmallFile, replaceFileNow, type Fs } from '@jackdaw/log';
import { brokersAwaitingRestore, isNeverRestored, type MetadataImage } from '@jackdaw/metadata';
import type { RaftStatus } from '@jackdaw/raft';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';

/**
 * Where a node's metadata comes from: a restore, or the first election of a `new` quorum. An `empty` node has neither metadata
 * nor partitions. A node of `unknown` origin is accepted by every peer.
 */
export type Origin = 'restored' | 'new' | 'empty' | 'unknown';

export interface OriginEvidence {
  readonly log: Pick<RaftStatus, 'firstIndex' | 'lastIndex'>;
  readonly image: MetadataImage;
  /** Whether this node has the file that a restore leaves, or a restored peer has admitted it. */
  readonly isMarkedRestored: boolean;
  readonly hasLogs: boolean;
}

/** A file in the quorum's directory, with the options of the `jackdaw restore` that wrote it. Release 0.4.0 wrote none. */
const restoredFile = 'restored';
/** A file in the quorum's directory, with the options of the restore that this node has missed. */
const notRestoredFile = 'not-restored';

export function originOf({ log, image, isMarkedRestored, hasLogs }: OriginEvidence): Origin {
  // A restored log begins with a snapshot, so it never has entry 1.
  if ((log.firstIndex === 1 && log.lastIndex > 0) || isNeverRestored(image)) return 'new';
  if (isMarkedRestored || brokersAwaitingRestore(image).length > 0) return 'restored';
  return log.lastIndex === 0 && !hasLogs ? 'empty' : 'unknown';
}

/** This node has the id of a restored cluster, but not its data. */
export class NotRestoredError extends Error {
  override readonly name = 'NotRestoredError';
  readonly remedy: string;

  constructor({ nodeId, logDirs, metadataLogDir }: BrokerConfig, restoreOptions: string) {
    super(`node ${nodeId} was not restored when the other nodes of its cluster were last restored from a backup`);
    const command = restoreOptions === '' ? '`jackdaw restore` with the same options' : `\`jackdaw restore ${restoreOptions}\``;
    this.remedy =
      `move everything out of ${[...new Set([...logDirs, metadataLogDir])].join(' and ')}, run ${command} with this node's ` +
      'configuration, and start it again (docs/operate/backup.md). Keep the moved files if clients have written to this node';
  }
}

/** Records that this node was restored from a backup, and with which options. Throws StorageError. */
export function markRestored(fs: Fs, quorumDirectory: string, restoreOptions: string): void {
  writeText(fs, quorumDirectory, restoredFile, restoreOptions);
}

/** Returns null unless this node was restored. Throws StorageError. */
export function readRestoreOptions(fs: Fs, quorumDirectory: string): string | null {
  return readText(fs, join(quorumDirectory, restoredFile));
}

/**
 * Records that the cluster was restored without this node. After a restart, the record keeps such nodes from serving an empty
 * cluster while the restored ones are down. Throws StorageError.
 */
export function markNotRestored(fs: Fs, quorumDirectory: string, restoreOptions: string): void {
  writeText(fs, quorumDirectory, notRestoredFile, restoreOptions);
}

/** Returns null unless this node has learned that it was not restored. Throws StorageError. */
export function readMissedRestore(fs: Fs, quorumDirectory: string): string | null {
  return readText(fs, join(quorumDirectory, notRestoredFile));
}

/**
 * Returns the restore options, or '' if they contain unexpected characters. They may come from another node, and end up in a
 * command that is suggested to the operator.
 */
export function safeRestoreOptions(text: string): string {
  return /^[\w ,-]{1,2000}$/.test(text) ? text : '';
}

function writeText(fs: Fs, directory: string, name: string, text: string): void {
  replaceFileNow(fs, join(directory, name), utf8Encode(text));
}

function readText(fs: Fs, path: string): string | null {
  const bytes = readSmallFile(fs, path);
  return bytes && safeRestoreOptions(utf8Decode(bytes));
}
