/** Tests that a job's integers keep their digits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { parseJson } from '../src/bigint-json.ts';
import { encodeData } from '../src/job-record.ts';

test('only an integer that a number would change becomes a bigint', () => {
  const text = '[9007199254740993, -9007199254740993,9007199254740992,1000000000000000000000,1e21,0.12345678901234567,7]';
  assert.deepEqual(parseJson(text), [9007199254740993n, -9007199254740993n, 2 ** 53, 10n ** 21n, 1e21, 0.12345678901234566, 7]);
  assert.equal(parseJson('9007199254740993'), 9007199254740993n);
  assert.deepEqual(parseJson('{"a\\" 9007199254740993":[" 9007199254740993"],"b":9007199254740993}'), {
    'a" 9007199254740993': [' 9007199254740993'],
    b: 9007199254740993n,
  });
  assert.throws(() => parseJson('[9007199254740993 1]'), SyntaxError);
});

test('consecutive 64-bit ids keep their values and their digits', () => {
  for (let id = 1234567890123456000n; id < 1234567890123458000n; id++) {
    const parsed = parseJson(encodeData(id)) as bigint | number;
    assert.deepEqual([BigInt(parsed), String(parsed)], [id, String(id)]);
  }
});

test('a large number, such as a time in nanoseconds, arrives as the same number', () => {
  const nanos = 1_799_438_042_488 * 1e6;
  assert.deepEqual(parseJson(encodeData([nanos, -nanos, 2 ** 53, 2 ** 63])), [nanos, -nanos, 2 ** 53, 2 ** 63]);
  assert.equal(encodeData([2 ** 53, 1e18]), '[9007199254740992,1000000000000000000]');
});

test('a bigint is stored as an integer, and arrives with the same digits beside any other data', async () => {
  const property = fc.property(fc.bigInt(), fc.jsonValue(), (id, other) => {
    const text = encodeData({ id, other });
    assert.ok(text.startsWith(`{"id":${id},`));
    const parsed = parseJson(text) as { id: bigint | number; other: unknown };
    assert.equal(BigInt(parsed.id), id);
    assert.deepEqual(parsed.other, JSON.parse(JSON.stringify(other)));
    assert.equal(encodeData(parseJson(text)), text);
  });
  await fc.assert(property, { seed: 1 });
});
