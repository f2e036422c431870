/** Tests the limits on the number of elements in a request and on the size of a response. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  apiDefinitions,
  apis,
  decodeBody,
  ElementBudget,
  encodeBody,
  errorOnlyResponse,
  LargeNumbersError,
  MessageLimitError,
  Reader,
  repeatedNameElements,
  responseFrameSteps,
} from '../src/index.ts';
import { interpretRead } from '../src/interpret.ts';

test('array elements and string bytes count against the limit of a request', () => {
  const bytes = encodeBody(apis.deleteGroups.request, 2, { groupsNames: ['a', 'b', 'c'.repeat(640)] });
  assert.equal(decodeBody(apis.deleteGroups.request, 2, new Reader(bytes, 0, 13)).groupsNames.length, 3);
  assert.throws(() => decodeBody(apis.deleteGroups.request, 2, new Reader(bytes, 0, 12)), MessageLimitError);
});

const numbersFrom = (first: number, length: number): number[] => Array.from({ length }, (_, i) => first + i);
const producersRequest = (partitionIndexes: number[]): Uint8Array =>
  encodeBody(apis.describeProducers.request, 0, { topics: [{ name: 'a', partitionIndexes }] });

for (const read of [decodeBody, interpretRead]) {
  test(`${read.name} rejects a request with more than 1,000 different large or negative partition numbers`, () => {
    const decode = (numbers: number[]) =>
      read(apis.describeProducers.request, 0, new Reader(producersRequest(numbers), 0, 9_999));
    const large = numbersFrom(2 ** 20, 1_000);
    decode([...large, ...large, -1, ...numbersFrom(2 ** 20 - 2_000, 2_000)]);
    assert.throws(() => decode([...large, -2]), /more than 1000 different partition numbers.*such as -2: name only/);
    const partitions = numbersFrom(2 ** 20, 1_001).map((partitionIndex) => ({ partitionIndex, offset: 0 }));
    const bytes = encodeBody(apis.deleteRecords.request, 2, { topics: [{ name: 'a', partitions }], timeoutMs: 0 });
    assert.throws(() => read(apis.deleteRecords.request, 2, new Reader(bytes, 0, 9_999)), LargeNumbersError);
    // Responses and stored records are read without a request limit.
    read(apis.deleteRecords.request, 2, new Reader(bytes));
  });
}

test('sizes and offsets do not count as large numbers', () => {
  const partitions = numbersFrom(2 ** 20, 2_000).map((large) => ({ partition: 0, fetchOffset: large, partitionMaxBytes: large }));
  const bytes = encodeBody(apis.fetch.request, 12, { maxWaitMs: 0, minBytes: 0, topics: [{ topic: 'a', partitions }] });
  assert.equal(decodeBody(apis.fetch.request, 12, new Reader(bytes, 0, 9_999)).topics[0]?.partitions.length, 2_000);
});

test('the embedded messages of a group share the limit on large numbers', () => {
  const budget = new ElementBudget(9_999);
  const decode = (first: number) =>
    budget.decode(producersRequest(numbersFrom(first, 600)), (reader) => decodeBody(apis.describeProducers.request, 0, reader));
  decode(2 ** 21);
  assert.throws(() => decode(2 ** 22), LargeNumbersError);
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
