/** Tests that a console keeps a share group's progress while its state moves to another broker. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Slices } from '@jackdaw/base';
import type { ConsoleBroker } from '../../../src/web/console/console-broker.ts';
import { ShareProgressReporter } from '../../../src/web/console/share-stats.ts';

test('the positions of a shard that has moved are withdrawn only after the handover', async () => {
  const shardOf = (partition: number) => ({
    positions: () => [{ groupId: 'g', topicId: 'id', partition, startOffset: 7, deliveryCompleteCount: 0 }],
  });
  const shards = [shardOf(0), shardOf(1)];
  const image = { topicsById: new Map([['id', { name: 'jobs' }]]) };
  let nowMs = 0;
  const broker = {
    groups: { shards: () => [] },
    shareStates: { shards: () => shards },
    features: { shares: { partitions: { configOf: () => ({ autoOffsetReset: 'latest' }) } } },
    image: () => image,
    clock: { monotonicMs: () => nowMs },
  };
  const reporter = new ShareProgressReporter();
  const report = async () => {
    const changed = await reporter.changed(broker as unknown as ConsoleBroker, { isOver: false } as Slices);
    return changed.map(({ topics }) => topics[0]?.partitions);
  };
  assert.deepEqual(await report(), [[0, 1]]);
  shards.pop();
  assert.deepEqual(await report(), []);
  nowMs = 10_000;
  assert.deepEqual(await report(), [[0]]);
});
