/**
 * The quorum's generation, which counts how often it has been recovered (docs/decisions/0024-quorum-recovery.md).
 *
 * A recovery moves the metadata log to the next multiple of 10^12, so a log's position shows its generation. The generation
 * therefore needs no storage of its own, and reaches other nodes with the log.
 */
import { join } from 'node:path';
import type { RaftIndex } from '@jackdaw/base';
import type { Fs } from '@jackdaw/log';

/** A quorum that commits 1,000 entries per second would need 30 years to reach the next generation by itself. */
const entriesPerGeneration = 1e12;
/**
 * An empty file in the quorum's directory, written when this node learns that the quorum was recovered without it. It keeps
 * former voters from forming a quorum while they cannot reach the new one.
 */
const supersededFile = 'superseded';

/** Returns null for an empty log, which may join any generation. */
export function generationOf(lastIndex: RaftIndex): number | null {
  return lastIndex === 0 ? null : Math.floor(lastIndex / entriesPerGeneration);
}

/** Explains why a cluster may not continue an object in the store that a later generation has written. */
export function describeLaterGeneration(object: string, found: number, own: number): string {
  return (
    `${object} is from quorum generation ${found}, but this cluster is in generation ${own}; stop these nodes if a recovered ` +
    'quorum has replaced them, and otherwise run `jackdaw server recover-quorum` again'
  );
}

export function firstIndexOfNextGeneration(lastIndex: RaftIndex): RaftIndex {
  return (Math.floor(lastIndex / entriesPerGeneration) + 1) * entriesPerGeneration;
}

/** This node's metadata is from before a recovery. */
export class SupersededError extends Error {
  override readonly name = 'SupersededError';
  readonly remedy =
    'run `jackdaw server rejoin` with this configuration, and start the node again (docs/operate/disaster-recovery.md)';

  constructor() {
    super("the quorum has been recovered on another node, so this node's metadata is obsolete");
  }
}

/** Durably records that this node's metadata is from before a quorum recovery. Throws StorageError. */
export function markSuperseded(fs: Fs, quorumDirectory: string): void {
  fs.close(fs.open(join(quorumDirectory, supersededFile), 'write'));
  fs.syncDirectoryNow(quorumDirectory);
}

/** Whether this node has recorded that its metadata is from before a quorum recovery. Throws StorageError. */
export function isSuperseded(fs: Fs, quorumDirectory: string): boolean {
  return fs.stat(join(quorumDirectory, supersededFile)) !== null;
}
