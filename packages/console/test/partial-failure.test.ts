/** Tests the error for a change that was applied to only some partitions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KafkaError } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { expectAllApplied } from '../src/partial-failure.ts';

test('a partial failure names the partitions that were changed and those that were not', () => {
  const applied = { name: 'a-0', error: undefined };
  const failed = { name: 'b-0', error: new KafkaError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, 'denied') };
  expectAllApplied([applied], 'partitions were reset');
  assert.throws(() => expectAllApplied([failed], 'partitions were reset'), failed.error);
  assert.throws(
    () => expectAllApplied([applied, failed], 'partitions were reset'),
    /1 of 2 partitions were reset \(a-0\), but not b-0: .*denied/,
  );
});
