/** Tests that a recreated log does not inherit the checkpointed high watermark of an earlier log with the same name. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultLogConfig } from '../../src/log-config.ts';
import type { LogManager } from '../../src/manager/log-manager.ts';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { newUuid, openSeveral } from '../directory-support.ts';
import { append, batchOfSize, logOf } from '../support.ts';

function open(fs: MemoryFs): Promise<LogManager> {
  return openSeveral(fs, { directories: ['/first', '/second'] });
}

function highWatermarkOf(manager: LogManager): number {
  return manager.highWatermarkCheckpoint(logOf(manager, 'orders'));
}

function created(manager: LogManager, topicName: string): Promise<PartitionLog> {
  return manager.getOrCreate({ topicName, topicId: newUuid(), partition: 0 }, defaultLogConfig);
}

/** Restarts with `orders` (high watermark 17) and `b` in the first directory, and `a` and `c` in the second. */
async function restarted(fs: MemoryFs): Promise<LogManager> {
  const manager = await open(fs);
  const orders = await created(manager, 'orders');
  for (const topicName of ['a', 'b', 'c']) await created(manager, topicName);
  for (let i = 0; i < 20; i++) append(orders, batchOfSize(500));
  await orders.flush();
  await manager.checkpointHighWatermarks((log) => (log === orders ? 17 : 0));
  manager.abandon();
  const again = await open(fs);
  assert.equal(highWatermarkOf(again), 17);
  return again;
}

test('A20: a log recreated in the same directory does not inherit the old high watermark', async () => {
  const manager = await restarted(new MemoryFs());
  await manager.remove(logOf(manager, 'orders'));
  await manager.remove(logOf(manager, 'b'));
  assert.match((await created(manager, 'orders')).directory, /^\/first/);
  assert.equal(highWatermarkOf(manager), 0);
});

test('A20: a log recreated in another directory does not inherit the old high watermark, even after a crash', async () => {
  const fs = new MemoryFs();
  const manager = await restarted(fs);
  for (const topicName of ['orders', 'a', 'c']) await manager.remove(logOf(manager, topicName));
  const orders = await created(manager, 'orders');
  assert.match(orders.directory, /^\/second/);
  assert.equal(highWatermarkOf(manager), 0);
  for (let i = 0; i < 20; i++) append(orders, batchOfSize(500));
  manager.abandon();
  const again = await open(fs);
  assert.deepEqual([again.get('orders', 0)?.logEndOffset, highWatermarkOf(again)], [20, 0]);
});
