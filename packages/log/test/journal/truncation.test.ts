/** Tests that a crash at any step of a truncation is not taken for damage, although the journal has the truncated records. */
import { Prng } from '@jackdaw/base';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StorageError } from '../../src/disk/fs.ts';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { defaultLogConfig } from '../../src/log-config.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { dying, keyOf, openSeveral } from '../directory-support.ts';
import { append, batchOfSize, logOf } from '../support.ts';

const directories = ['/data'];

/** Returns two logs in which offsets 0 to 2 are synced, and 3 to 5 are durable only through the journal. */
async function journaledLogs(fs: Parameters<typeof openSeveral>[0]) {
  const manager = await openSeveral(fs, { directories });
  fs.syncDirectoryNow('/');
  const log = await manager.getOrCreate(keyOf('t'), defaultLogConfig);
  const other = await manager.getOrCreate(keyOf('other'), defaultLogConfig);
  const directory = manager.directories[0] ?? assert.fail();
  for (let offset = 0; offset < 6; offset++) {
    if (offset === 2) log.roll(0);
    for (const one of [log, other]) append(one, batchOfSize(100));
    await directory.flusher.whenIdle();
  }
  await directory.journal.busy;
  assert.ok(log.current.durable.needsJournal);
  return { manager, directory, log, other };
}

const truncations = {
  'within a segment': (log: PartitionLog) => log.truncateTo(2),
  'over segments': (log: PartitionLog) => log.truncateTo(1),
  'of the whole log': (log: PartitionLog) => log.truncateFullyAndStartAt(0),
  'to a later start': (log: PartitionLog) => log.truncateFullyAndStartAt(50),
};

const moments = {
  'an idle journal': () => undefined,
  'a round in progress': ({ directory, log, other }: Awaited<ReturnType<typeof journaledLogs>>) => {
    for (const one of [log, other]) append(one, batchOfSize(100));
    assert.notEqual(directory.journal.begin([log, other]), null);
  },
  'a log that has just been settled': async ({ directory, log }: Awaited<ReturnType<typeof journaledLogs>>) => {
    const onSettled = directory.journal.beginSettling(log);
    await log.flush();
    onSettled();
  },
};

for (const [what, truncate] of Object.entries(truncations)) {
  test(`B23: a crash at any step of a truncation ${what} is no damage`, async () => {
    for (const [moment, prepare] of Object.entries(moments)) {
      for (const mode of ['processOnly', 'loseUnsynced'] as const) {
        for (let step = 0, isDone = false; !isDone; step++) {
          const disk = new MemoryFs();
          let stepsLeft = Infinity;
          const crash = (): void => disk.crash(mode, new Prng(step));
          const parts = await journaledLogs(dying(disk.mount(), () => stepsLeft-- === 0, crash));
          // An `await` would let the round finish.
          const preparing = prepare(parts);
          if (preparing instanceof Promise) await preparing;
          stepsLeft = step;
          try {
            truncate(parts.log);
          } catch (error) {
            if (!(error instanceof StorageError)) throw error;
          }
          isDone = stepsLeft >= 0;
          stepsLeft = Infinity;
          if (isDone) crash();
          const where = `${moment}, ${mode}, step ${step}`;
          const manager = await openSeveral(disk.mount(), { directories, onDamage: () => assert.fail(where) });
          assert.equal(manager.damagedLogs, 0, where);
          assert.ok(logOf(manager, 'other').logEndOffset >= 6, where);
        }
      }
    }
  });
}

test('B9: a log is not truncated if the journal fails to record that', async () => {
  const disk = new MemoryFs();
  let isFailing = false;
  const fail = (): never => {
    isFailing = false;
    throw new StorageError('io', '/data', 'the disk has failed');
  };
  const { directory, log } = await journaledLogs(dying(disk.mount(), () => isFailing, fail));
  const path = log.current.segments.active.path('.log');
  const sizeBytes = disk.stat(path)?.sizeBytes;
  isFailing = true;
  assert.throws(() => log.truncateTo(2), StorageError);
  assert.deepEqual([directory.isOffline, disk.stat(path)?.sizeBytes], [true, sizeBytes]);
});
