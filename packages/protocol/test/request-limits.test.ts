/** Tests the limits on the number of elements in a request and on the size of a response. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  apiDefinitions,
  apis,
  decodeBody,
  encodeBody,
  errorOnlyResponse,
  MessageLimitError,
  Reader,
  repeatedNameElements,
  responseFrameSteps,
} from '../src/index.ts';

test('array elements and string bytes count against the limit of a request', () => {
  const bytes = encodeBody(apis.deleteGroups.request, 2, { groupsNames: ['a', 'b', 'c'.repeat(640)] });
  assert.equal(decodeBody(apis.deleteGroups.request, 2, new Reader(bytes, 0, 13)).groupsNames.length, 3);
  assert.throws(() => decodeBody(apis.deleteGroups.request, 2, new Reader(bytes, 0, 12)), MessageLimitError);
});

test('a long name is charged for each element nested under it, but not for its siblings', () => {
  const topics = [
    { name: 'x'.repeat(512), partitions: [0, 1, 2] },
    { name: 'x'.repeat(249), partitions: [0, 1, 2] },
  ];
  assert.equal(repeatedNameElements({ topics }), 6);
});

test('an error-only response can be encoded in every version that has a top-level error code', () => {
  let count = 0;
  for (const { response, minVersion, maxVersion } of apiDefinitions.values()) {
    for (let version = minVersion; version <= maxVersion; version++) {
      const body = errorOnlyResponse(response, version, { errorCode: 42, errorMessage: 'too large' });
      if (body === null) continue;
      count++;
      assert.equal((decodeBody(response, version, encodeBody(response, version, body)) as { errorCode: number }).errorCode, 42);
    }
  }
  assert.ok(count > 100);
});

test('encoding stops when a response exceeds its limit', () => {
  const results = Array.from({ length: 1_000 }, () => ({ groupId: 'x'.repeat(1_000), errorCode: 0 }));
  const header = { apiKey: apis.deleteGroups.key, apiVersion: 2, correlationId: 1 };
  const frame = { schema: apis.deleteGroups.response, header, body: { throttleTimeMs: 0, results } };
  assert.ok([...responseFrameSteps(frame, 2_000_000)].length > 0);
  assert.throws(() => [...responseFrameSteps(frame, 500_000)], MessageLimitError);
});
