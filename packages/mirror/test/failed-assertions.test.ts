/** Tests that the copier does not treat a failed assertion as a problem of the mirror. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InvariantError } from '@jackdaw/base';
import { until } from '@jackdaw/harness';
import { batchOf, copyFrom, FakePartition } from './fake-source.ts';

test('a failed assertion during an append is not caught', async (context) => {
  const unhandled: unknown[] = [];
  process.removeAllListeners('unhandledRejection');
  process.on('unhandledRejection', (reason) => unhandled.push(reason));
  const error = new InvariantError('planted');
  const partition = new FakePartition();
  context.mock.method(partition, 'append', () => {
    throw error;
  });
  const source = { offsets: { earliest: 0, latest: 5 }, respond: () => ({ highWatermark: 5, records: batchOf(0, 4) }) };
  const { seen } = copyFrom(context, { source, partitions: [partition] });
  await until('the error', () => unhandled.length + seen.problems.length > 0);
  assert.deepEqual([unhandled[0], seen.problems], [error, []]);
});
