/**
 * Tests that deleted records stay deleted after all brokers crash, and that a deleted topic's files are removed.
 */
import { deleteRecords, deleteTopics, listOffsets } from '@jackdaw/client';
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { startCluster } from '../src/index.ts';

const partitions = 12;
const keys = Array.from({ length: partitions }, (_, partition) => ({ topic: 'orders', partition }));

/** Returns a topic's partition directories anywhere under `directory`, including those marked for deletion. */
function directoriesOf(directory: string, topic: string): string[] {
  const paths = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  return paths.filter((path) => path.split('/').at(-1)?.startsWith(`${topic}-`));
}

test('B14: records deleted by DeleteRecords stay deleted on every replica after brokers are killed', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'jackdaw-deleted-records-'));
  const cluster = await startCluster({ brokers: 3, directory, topics: { orders: { partitions } } });
  try {
    const client = await cluster.client();
    for (const offset of [5, 8]) {
      await cluster.produce(
        'orders',
        Array.from({ length: partitions * 10 }, (_, i) => ({ partition: i % partitions, value: `value ${i}` })),
      );
      const results = await deleteRecords(
        client,
        keys.map((key) => ({ ...key, beforeOffset: offset })),
      );
      assert.deepEqual(new Set(results.map(({ logStartOffset }) => logStartOffset)), new Set([offset]));
      await Promise.all(cluster.brokers.map((broker) => broker.kill()));
      const checkpoints = readdirSync(directory, { recursive: true, encoding: 'utf8' })
        .filter((path) => path.endsWith('log-start-offset-checkpoint'))
        .map((path) => readFileSync(join(directory, path), 'utf8').match(/^orders .*/gm) ?? []);
      assert.equal(checkpoints.length, 3);
      for (const lines of checkpoints) {
        assert.deepEqual(
          lines.toSorted(),
          keys.map(({ partition }) => `orders ${partition} ${offset}`).toSorted(),
          'each replica has the new start on its disk',
        );
      }
      await Promise.all(cluster.brokers.map((broker) => broker.start()));
      await cluster.waitForIsr('orders', 3);
      const starts = await listOffsets(
        client,
        keys.map((key) => ({ ...key, at: 'earliest' as const })),
      );
      assert.deepEqual(new Set(starts.map((start) => start.offset)), new Set([offset]));
    }
    await client.close();
  } finally {
    await cluster.stop();
    await rm(directory, { recursive: true, force: true });
  }
});

test('a deleted topic is removed after log.segment.delete.delay.ms, without waiting for a retention check', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'jackdaw-deleted-topic-'));
  const config = { 'log.segment.delete.delay.ms': '500' };
  const cluster = await startCluster({ directory, config, topics: { orders: { partitions: 2 }, others: {} } });
  try {
    const client = await cluster.client();
    await cluster.produce('orders', [{ partition: 0, value: 'a record' }]);
    assert.equal(directoriesOf(directory, 'orders').length, 2);
    await deleteTopics(client, ['orders']);
    await cluster.waitFor('the directories to go', () => Promise.resolve(directoriesOf(directory, 'orders').length === 0));
    assert.equal(directoriesOf(directory, 'others').length, 1);
    await client.close();
  } finally {
    await cluster.stop();
    await rm(directory, { recursive: true, force: true });
  }
});
