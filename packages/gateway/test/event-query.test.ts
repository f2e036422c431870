/** Tests the limit on the partitions of an event stream. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TopicState } from '@jackdaw/http';
import { eventQueryOf } from '../src/events/event-query.ts';
import type { Call } from '../src/http/call.ts';

function queryOf(partitionCount: number, query = '') {
  const topic = { name: 'wide', partitions: new Map(Array.from({ length: partitionCount }, (_, i) => [i, {}])) };
  return eventQueryOf({ query: new URLSearchParams(query), request: { headers: {} } } as Call, topic as unknown as TopicState);
}

test('a stream of more than 2,000 partitions is rejected with the remedy, which works', () => {
  assert.equal(queryOf(2_000).partitions, null);
  assert.throws(() => queryOf(2_001), /2001 partitions, but the limit is 2000; select fewer, such as partition=0,1,2/);
  assert.deepEqual(queryOf(2_001, 'partition=0,1,2').partitions, [0, 1, 2]);
});
