/** Tests startup with a failed disk among the log directories (KIP-112), and what it reports about a disk that returns. */
import assert from 'node:assert/strict';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { ManualClock, Prng } from '@jackdaw/base';
import { defaultLogConfig, MemoryFs, type Fs, type LogManager } from '@jackdaw/log';
import { encodeBatch } from '@jackdaw/protocol';
import { loadConfig } from '../../../src/load-config.ts';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';
import { openLogs } from '../../../src/core/storage/open-logs.ts';
import { RecentDamage } from '../../../src/core/storage/recent-damage.ts';
import { saveLastRegistration } from '../../../src/core/quorum/last-registration.ts';

const [one, two] = [resolve('/one'), resolve('/two')];

function open(
  fs: Fs,
  errors: object[] = [],
  { logDirs = [one, two], warnings = [] as object[], sets = [] as string[], damage = new RecentDamage(new ManualClock()) } = {},
): Promise<LogManager> {
  const loaded = loadConfig({ env: {}, sets: [`log.dirs=${logDirs.join(',')}`, `metadata.log.dir=${two}`, ...sets] });
  if (!loaded.ok) assert.fail(loaded.errors.join('\n'));
  const ignore = (): void => undefined;
  return openLogs(loaded.config, {
    platform: { ...systemPlatform, fs },
    log: {
      info: ignore,
      warn: (fields) => void warnings.push(fields),
      warnRateLimited: ignore,
      error: (_error, _message, fields = {}) => void errors.push(fields),
    },
    damage,
    onDurable: ignore,
    onCorrupt: ignore,
    onSynced: ignore,
    onOffline: ignore,
  });
}

/** Returns the disks of a stopped broker that has orders-0 in the first directory and orders-1 in the second. */
async function usedDisks(): Promise<{ fs: MemoryFs; clusterId: string }> {
  const fs = new MemoryFs();
  const manager = await open(fs);
  for (const partition of [0, 1]) {
    await manager.getOrCreate({ topicName: 'orders', topicId: 'AAAAAAAAAAAAAAAAAAAAZA', partition }, defaultLogConfig);
  }
  await manager.shutdown({ brokerEpoch: 1 });
  return { fs, clusterId: manager.clusterId };
}

test('B9: a broker whose first disk has failed starts with the cluster id and the logs of the second', async () => {
  const { fs, clusterId } = await usedDisks();
  fs.deadPaths.add(one);
  const errors: object[] = [];
  const manager = await open(fs, errors);
  assert.deepEqual([manager.clusterId, Array.from(manager.logs(), ({ name }) => name)], [clusterId, ['orders-1']]);
  assert.deepEqual(errors, [{ directory: one }]);
  await manager.shutdown({ brokerEpoch: 1 });
});

test('a broker whose metadata disk has failed does not start, and the error names the directory', async () => {
  const { fs } = await usedDisks();
  fs.deadPaths.add(two);
  await assert.rejects(open(fs), { name: 'StorageError', message: /two/ });
});

/** Appends records to orders-0, and stops the broker. */
async function write(manager: LogManager, { count, leaderEpoch }: { count: number; leaderEpoch: number }): Promise<void> {
  const key = { topicName: 'orders', topicId: 'AAAAAAAAAAAAAAAAAAAAZA', partition: 0 };
  const records = Array.from({ length: count }, () => ({ key: null, value: Buffer.from('value') }));
  (await manager.getOrCreate(key, defaultLogConfig)).appendAsFollower(encodeBatch({ records, leaderEpoch }));
  await manager.shutdown({ brokerEpoch: 1 });
}

test('B16: a log that was replaced while its disk was left out is reported with both directories and their offsets', async () => {
  const { fs } = await usedDisks();
  await write(await open(fs), { count: 20, leaderEpoch: 0 });
  await write(await open(fs, [], { logDirs: [two] }), { count: 3, leaderEpoch: 1 });
  const warnings: object[] = [];
  await (await open(fs, [], { warnings })).shutdown({ brokerEpoch: 1 });
  const stray = fs.list(one).find((name) => name.endsWith('-stray')) ?? assert.fail();
  assert.deepEqual(warnings, [
    {
      topic: 'orders',
      partition: 0,
      kept: { directory: join(two, 'orders-0'), logStartOffset: 0, logEndOffset: 3 },
      stray: { directory: join(one, stray), logStartOffset: 0, logEndOffset: 20 },
    },
  ]);
});

test("a warning about a partition's corrupt file names the topic and the partition", async () => {
  const { fs } = await usedDisks();
  const file = join(two, 'orders-1', 'partition.metadata');
  fs.unlink(file);
  const warnings: object[] = [];
  await (await open(fs, [], { warnings })).shutdown({ brokerEpoch: 1 });
  assert.deepEqual(warnings, [{ topic: 'orders', partition: 1, file }]);
});

const compacting = { logDirs: [two], sets: ['log.cleanup.policy=compact'] };

/** Returns a disk on which the power failed as the topic's partition 0 rolled at offset 5, with its end only in the journal. */
async function cutAtRoll(topicName: string): Promise<MemoryFs> {
  const fs = new MemoryFs();
  const manager = await open(fs.mount(), [], compacting);
  const keys = [0, 1].map((partition) => ({ topicName, topicId: 'AAAAAAAAAAAAAAAAAAAAZA', partition }));
  const logs = await Promise.all(keys.map((key) => manager.getOrCreate(key, defaultLogConfig)));
  for (let baseOffset = 0; baseOffset < 5; baseOffset++) {
    for (const log of logs)
      log.appendAsFollower(encodeBatch({ records: [{ key: null, value: null }], baseOffset, leaderEpoch: 0 }));
    await manager.directories[0]?.flusher.whenIdle();
  }
  fs.crash('loseUnsynced', new Prng(1));
  fs.close(fs.open(join(two, `${topicName}-0`, '00000000000000000005.log'), 'write'));
  return fs;
}

test('B1: a power cut at a roll loses nothing if compaction is the default, in the offsets topic or any other', async () => {
  for (const topicName of ['orders', '__consumer_offsets']) {
    const fs = await cutAtRoll(topicName);
    if (topicName !== 'orders') saveLastRegistration(fs, [two], { incarnationIds: [], durability: 'fsync' });
    const manager = await open(fs.mount(), [], compacting);
    const log = manager.get(topicName, 0) ?? assert.fail();
    for (let fetchOffset = 0; fetchOffset < 5; fetchOffset++) {
      const read = await log.read({ fetchOffset, maxOffset: 5, maxBytes: 1, minOneBatch: true });
      assert.equal(read.kind === 'data' && read.nextOffset, fetchOffset + 1);
    }
    assert.equal(manager.damagedLogs, 0);
    assert.deepEqual([log.config.isCompact, log.config.isDelete], [false, false]);
    await manager.shutdown({ brokerEpoch: 1 });
  }
});

test('B22: a withheld partition is logged, and stays in the health report', async () => {
  // No Jackdaw broker has registered here, so recovery takes the gap in the offsets topic for the work of Kafka's log cleaner.
  const fs = await cutAtRoll('__consumer_offsets');
  const clock = new ManualClock();
  const damage = new RecentDamage(clock);
  const errors: object[] = [];
  const manager = await open(fs.mount(), errors, { logDirs: [two], damage });
  assert.deepEqual(errors, [{ directory: join(two, '__consumer_offsets-0') }]);
  clock.advance(7_200_000);
  const summaries = (isAllowed: boolean) =>
    damage.summaries({ mayName: () => isAllowed, isInSync: () => false }).map(({ outcome, names }) => [outcome, names]);
  assert.deepEqual([summaries(true), summaries(false)], [[['offline', ['__consumer_offsets-0']]], [['offline', []]]]);
  await manager.shutdown({ brokerEpoch: 1 });
});
