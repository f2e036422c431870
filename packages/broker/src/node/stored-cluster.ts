/** Reads a node's stored metadata for the checks that run before its storage is opened. */
import { join } from 'node:path';
import { isLockedByRunningProcess, StorageError } from '@jackdaw/log';
import { quorumDirectory } from '../core/quorum/missing-metadata.ts';
import type { KnownCluster } from '../core/quorum/older-nodes.ts';
import { RaftStore } from '../core/quorum/raft-store.ts';
import { latestStoredImage, latestStoredVoters } from '../core/quorum/stored-image.ts';
import type { NodeEnvironment } from './environment.ts';

/** Returns null if the node has no readable metadata, if it is already running, or if `skipFile` is in the quorum's directory. */
export async function readStoredCluster(environment: NodeEnvironment, skipFile?: string): Promise<KnownCluster | null> {
  try {
    return await read(environment, skipFile);
  } catch (error) {
    // A failed disk or a corrupt database is reported when the storage is opened.
    if (error instanceof StorageError) return null;
    throw error;
  }
}

async function read({ config, platform }: NodeEnvironment, skipFile: string | undefined): Promise<KnownCluster | null> {
  const { fs, processes, random } = platform;
  const directory = quorumDirectory(config);
  if (skipFile !== undefined && fs.stat(join(directory, skipFile)) !== null) return null;
  if (fs.stat(join(directory, 'CURRENT')) === null) return null;
  if (config.logDirs.some((path) => isLockedByRunningProcess(fs, path, processes))) return null;
  const database = await platform.openDatabase(directory);
  try {
    if (await RaftStore.isUnused(database)) return null;
    const { storage } = await RaftStore.open(database, random);
    return { config, image: latestStoredImage(storage), voters: latestStoredVoters(storage) };
  } finally {
    await database.close();
  }
}
