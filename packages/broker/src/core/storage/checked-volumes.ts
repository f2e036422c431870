/**
 * Routes a node's disk access through its `VolumeGuard`. LevelDB creates and deletes its files without `Fs`, so the quorum's
 * directory is checked before each write.
 */
import { join } from 'node:path';
import { utf8Encode } from '@jackdaw/base';
import { isTransientError, writeFully, type Fs, type VolumeGuard } from '@jackdaw/log';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import type { Platform } from '../../runtime/platform/platform.ts';

/** A log directory's witness is its lock. A separate `metadata.log.dir` has no such lock, and gets this file in its database. */
const witnessFile = 'volume-witness';

export function withCheckedVolumes(platform: Platform, volumes: VolumeGuard, config: BrokerConfig): Platform {
  const openDatabase: Platform['openDatabase'] = async (directory, ...listeners) => {
    volumes.check(directory);
    const database = await platform.openDatabase(directory, ...listeners);
    try {
      if (!config.logDirs.includes(config.metadataLogDir)) watch(volumes, config.metadataLogDir, join(directory, witnessFile));
    } catch (error) {
      await database.close();
      throw error;
    }
    return {
      mayHaveLostWrites: database.mayHaveLostWrites === true,
      get: (key) => database.get(key),
      entries: (from, to) => database.entries(from, to),
      write: (operations, isSynced) => volumes.ifSame(directory, () => database.write(operations, isSynced)),
      close: () => database.close(),
    };
  };
  return { ...platform, fs: volumes.fs, openDatabase };
}

function watch(volumes: VolumeGuard, directory: string, witnessPath: string): void {
  try {
    createWitness(volumes.fs, witnessPath);
    volumes.watch(directory, witnessPath);
  } catch (error) {
    // A full disk must not keep the node from starting (B10). The next start creates the witness.
    if (!isTransientError(error)) throw error;
  }
}

function createWitness(fs: Fs, path: string): void {
  if ((fs.stat(path)?.sizeBytes ?? 0) > 0) return;
  const file = fs.open(path, 'write');
  try {
    writeFully(fs, file, [utf8Encode('\n')], 0);
  } finally {
    fs.close(file);
  }
}
