/** Tests the REST error codes of Kafka errors. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KafkaError } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { restProblemOf } from '../src/http/rest-error.ts';

test('an exceeded quota is status 429, and other retriable errors are 50003', () => {
  const codes = [ErrorCode.THROTTLING_QUOTA_EXCEEDED, ErrorCode.NOT_ENOUGH_REPLICAS];
  assert.deepEqual(
    codes.map((code) => restProblemOf(new KafkaError(code))?.code),
    [429, 50003],
  );
});
