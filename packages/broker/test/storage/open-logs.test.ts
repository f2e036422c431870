/** Tests startup with a failed disk among the log directories (KIP-112). */
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { defaultLogConfig, MemoryFs, type LogManager } from '@jackdaw/log';
import { loadConfig } from '../../src/load-config.ts';
import { systemPlatform } from '../../src/platform/system-platform.ts';
import { openLogs } from '../../src/storage/open-logs.ts';

const [one, two] = [resolve('/one'), resolve('/two')];

function open(fs: MemoryFs, errors: object[] = []): Promise<LogManager> {
  const loaded = loadConfig({ env: {}, sets: [`log.dirs=${one},${two}`, `metadata.log.dir=${two}`] });
  if (!loaded.ok) assert.fail(loaded.errors.join('\n'));
  const ignore = (): void => undefined;
  return openLogs(loaded.config, {
    platform: { ...systemPlatform, fs },
    log: {
      info: ignore,
      warn: ignore,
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
