/** Tests the limit on producers per partition, with a client that uses a new producer id for each batch. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { PartitionDirectory } from '../../src/files/partition-directory.ts';
import { ProducerState } from '../../src/producers/producer-state.ts';
import { batchOf, startMs } from '../support.ts';

test('F3: beyond the limit the least recently active producers are evicted, except those in a transaction', () => {
  const directory = new PartitionDirectory(new MemoryFs(), '/data/topic-0');
  const state = new ProducerState({ directory, expirationMs: () => 86_400_000, maxProducers: 100 });
  for (let producerId = 1; producerId <= 1_000; producerId++) {
    const isTransactional = producerId === 1;
    const sent = { producerId, producerEpoch: 0, baseSequence: 0, baseOffset: producerId, timestamp: startMs + producerId };
    state.replayBatch(batchOf(['x'], { ...sent, isTransactional }), 0);
  }
  const known = state.activeProducers().map(({ producerId }) => producerId);
  assert.ok(known.length > 90 && known.length <= 100, String(known.length));
  assert.ok(known.includes(1), 'the transaction is open');
  assert.ok(known.includes(1_000) && known.includes(950) && !known.includes(800), known.join(' '));
});
