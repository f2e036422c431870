/**
 * A platform whose syncs return without flushing the drive, for clusters whose data is deleted when they stop.
 *
 * A flush can take 20 ms on a Mac, and every `acks=all` write waits for one. The brokers still believe that they sync, so they
 * behave as in production. `jackdaw.durability=page-cache` would instead change how they elect leaders after a crash.
 */
import type { Platform } from '@jackdaw/broker';

export function withoutSyncs(platform: Platform): Platform {
  // As with a real sync, the event loop turns before the sync completes.
  const nextTurn = (): Promise<void> => new Promise((resolve) => platform.scheduler.defer(resolve));
  return {
    ...platform,
    fs: {
      ...platform.fs,
      dataSync: nextTurn,
      dataSyncNow: () => undefined,
      syncDirectory: (_path, turn) => (turn ?? Promise.resolve()).then(nextTurn),
      syncDirectoryNow: () => undefined,
    },
    openDatabase: async (...args) => {
      const database = await platform.openDatabase(...args);
      // Unsynced writes leave no sync mark, so a restarted broker would distrust its metadata. Only a crash of the machine could
      // lose those writes, and the cluster does not outlive one.
      return { ...database, mayHaveLostWrites: false, write: (operations) => database.write(operations, false) };
    },
  };
}
