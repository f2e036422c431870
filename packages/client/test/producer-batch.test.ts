/**
 * Tests the order in which a partition's batches are sent, especially during retries.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isValidCrc, readBatchHeader } from '@jackdaw/protocol';
import { PartitionQueue, ProducerBatch, toPending } from '../src/producer-batch.ts';

const identity = { producerId: 7, producerEpoch: 1 };
const encoding = { compression: 'none', codecs: undefined } as const;

function batchOf(queue: PartitionQueue, records: number): ProducerBatch {
  const batch = new ProducerBatch(queue, 0);
  for (let i = 0; i < records; i++) {
    batch.add(toPending({ value: `v${i}` }, 1000 + i, { resolve: () => undefined, reject: () => undefined }));
  }
  return batch;
}

test('sequence numbers advance by the record count, and a retried batch has the same bytes', () => {
  const queue = new PartitionQueue('t', 0);
  const first = batchOf(queue, 3);
  const second = batchOf(queue, 2);
  const bytes = first.bytes(identity, encoding);
  second.bytes(identity, encoding);
  assert.deepEqual([first.baseSequence, second.baseSequence, queue.nextSequence], [0, 3, 5]);
  assert.equal(first.bytes(identity, encoding), bytes);
  const header = readBatchHeader(bytes, 0);
  assert.deepEqual([header.producerId, header.producerEpoch, header.baseSequence, header.recordsCount], [7, 1, 0, 3]);
});

test('a renumbered batch keeps its records, and leaves the bytes of its earlier attempt alone', () => {
  const queue = new PartitionQueue('t', 0);
  const batch = batchOf(queue, 3);
  const first = batch.bytes(identity, encoding);
  batch.resetSequence();
  const second = batch.bytes({ producerId: 8, producerEpoch: 0 }, encoding);
  const numbers = [first, second].map((bytes) => readBatchHeader(bytes, 0)).map((one) => [one.producerId, one.baseSequence]);
  assert.deepEqual(numbers, [
    [7, 0],
    [8, 3],
  ]);
  assert.ok(isValidCrc(second, 0));
  const records = batch.records(undefined);
  assert.deepEqual(
    records.map(({ value, timestamp }) => `${Buffer.from(value ?? []).toString()}@${timestamp}`),
    ['v0@1000', 'v1@1001', 'v2@1002'],
  );
  assert.equal(batch.part(records).sizeBytes, batch.sizeBytes);
});

test('retried batches are queued in sequence order, ahead of unsent batches', () => {
  const queue = new PartitionQueue('t', 0);
  const batches = [batchOf(queue, 1), batchOf(queue, 1), batchOf(queue, 1)];
  for (const batch of batches.slice(0, 2)) {
    batch.bytes(identity, encoding);
    batch.attempts = 1;
  }
  queue.ready.push(batches[2] as ProducerBatch);
  queue.requeue(batches[1] as ProducerBatch);
  queue.requeue(batches[0] as ProducerBatch);
  assert.deepEqual(queue.ready, batches);
});

test('a retry waits until no batch is in flight, and no later batch overtakes it', () => {
  const queue = new PartitionQueue('t', 0);
  const [first, second, third] = [batchOf(queue, 1), batchOf(queue, 1), batchOf(queue, 1)];
  first.attempts = 1;
  second.attempts = 1;
  queue.inFlight.add(second);
  queue.requeue(first);
  queue.ready.push(third);
  assert.equal(queue.canSend, false, 'the second is still in flight');
  queue.inFlight.delete(second);
  assert.equal(queue.canSend, true);
  queue.ready.shift();
  first.attempts = 2;
  queue.inFlight.add(first);
  assert.equal(queue.canSend, false, 'the third must not overtake the repetition');
});
