/**
 * Tests the error code table.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode, errorName, isKnownError, isRetriable } from '../src/error-codes.ts';

test('error codes cover -1 to 136 without gaps, and map to their names', () => {
  const codes = Object.values(ErrorCode).sort((a, b) => a - b);
  assert.deepEqual(
    codes,
    Array.from({ length: 138 }, (_, i) => i - 1),
  );
  for (const [name, code] of Object.entries(ErrorCode)) assert.equal(errorName(code), name);
  assert.equal(errorName(137), 'UNKNOWN_SERVER_ERROR');
  assert.equal(isKnownError(137), false);
});

test('error codes are retriable as in Kafka', () => {
  assert.equal(isRetriable(ErrorCode.NOT_LEADER_OR_FOLLOWER), true);
  assert.equal(isRetriable(ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND), true);
  assert.equal(isRetriable(ErrorCode.CONCURRENT_TRANSACTIONS), true);
  assert.equal(isRetriable(ErrorCode.UNKNOWN_TOPIC_ID), true);
  assert.equal(isRetriable(ErrorCode.REBALANCE_IN_PROGRESS), false);
  assert.equal(isRetriable(ErrorCode.OFFSET_OUT_OF_RANGE), false);
  assert.equal(isRetriable(ErrorCode.INVALID_PRODUCER_EPOCH), false);
  assert.equal(isRetriable(ErrorCode.NONE), false);
  assert.equal(isRetriable(9_999), false);
});
