/** Tests startup with a failed disk among the log directories (KIP-112), and what it reports about a disk that returns. */
import assert from 'node:assert/strict';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { defaultLogConfig, MemoryFs, type LogManager } from '@jackdaw/log';
import { encodeBatch } from '@jackdaw/protocol';
import { loadConfig } from '../../../src/load-config.ts';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';
import { openLogs } from '../../../src/core/storage/open-logs.ts';

const [one, two] = [resolve('/one'), resolve('/two')];

function open(
  fs: MemoryFs,
  errors: object[] = [],
  { logDirs = [one, two], warnings = [] as object[] } = {},
): Promise<LogManager> {
  const loaded = loadConfig({ env: {}, sets: [`log.dirs=${logDirs.join(',')}`, `metadata.log.dir=${two}`] });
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
