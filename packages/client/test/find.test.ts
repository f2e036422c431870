/** Tests how keys and times are matched, which record of a key is current, and where librdkafka puts a key. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyIdentityOf } from '../src/find/key-set.ts';
import { LatestIndex, TooManyKeysError } from '../src/find/latest-index.ts';
import { RecordSelector } from '../src/find/record-selector.ts';
import { keyPartitioners } from '../src/key-partitioners.ts';

const encoded = Uint8Array.of(0, 0, 0, 0, 7, 2, 0x61);

function matchesKey(requested: string, key: Uint8Array | string | null, json?: string) {
  const record = { topic: 't', key: typeof key === 'string' ? Buffer.from(key) : key, value: null, headers: [] };
  return new RecordSelector({ key: requested }).matchesKey(record, json === undefined ? null : Buffer.from(json));
}

test('a plain key matches byte for byte', () => {
  assert.equal(matchesKey('zoë', 'zoë'), true);
  assert.equal(matchesKey('', ''), true);
  for (const key of ['Zoë', 'zoë ', '"zoë"', null]) assert.equal(matchesKey('zoë', key), false);
  assert.equal(matchesKey('', null), false);
  assert.equal(matchesKey('"a"', 'a'), false);
  assert.equal(matchesKey('{"a":1}', '{"a": 1}'), false);
});

test('a key with a schema matches by its value, with every digit of its numbers', () => {
  for (const requested of ['zoë', '"zoë"']) assert.equal(matchesKey(requested, encoded, '"zoë"'), true);
  assert.equal(matchesKey('42', encoded, '42'), true);
  const json = '{"region":"eu","id":9007199254740993}';
  assert.equal(matchesKey('{ "id": 9007199254740993, "region": "eu" }', encoded, json), true);
  assert.equal(matchesKey('{"region":"eu","id":9007199254740992}', encoded, json), false);
  assert.equal(matchesKey('{"region":', encoded, json), false);
  assert.equal(
    keyIdentityOf(encoded, Buffer.from('{"a":1,"b":2}')),
    keyIdentityOf(Uint8Array.of(), Buffer.from('{"b":2,"a":1}')),
  );
});

test('a key that could not be decoded is not reported as a mismatch', () => {
  assert.deepEqual(matchesKey('a', encoded), { reason: 'the key is binary, or could not be decoded with schema 7' });
});

test('a time range includes its start and excludes its end, and must not be empty', () => {
  const selector = new RecordSelector({ sinceMs: 10, untilMs: 20 });
  assert.deepEqual(
    [9, 10, 19, 20].map((timestamp) => selector.matchesTime(timestamp)),
    [false, true, true, false],
  );
  assert.throws(() => new RecordSelector({ sinceMs: 20, untilMs: 20 }), /the time range is empty/);
  assert.equal(RecordSelector.of({}), null);
});

test('the current record is the last in its partition, and the newest of those across partitions', () => {
  let seed = 1;
  const below = (limit: number): number => (seed = (seed * 48_271) % 2_147_483_647) % limit;
  const index = new LatestIndex(20_000);
  const lastRecords = new Map<string, Map<number, { partition: number; offset: number; timestamp: number; isValue: boolean }>>();
  for (let offset = 0; offset < 20_000; offset++) {
    const [key, partition, isValue] = [`key-${below(6_000)}`, below(3), below(5) > 0];
    // The timestamps are distinct, and unrelated to the offsets.
    const timestamp = below(1_000) * 100_000 + offset;
    index.add(key, partition, { offset, timestamp, value: isValue ? encoded : null });
    lastRecords.getOrInsert(key, new Map()).set(partition, { partition, offset, timestamp, isValue });
  }
  const byKey = Array.from(lastRecords.values(), (last) => [...last.values()].sort((a, b) => b.timestamp - a.timestamp));
  const current = byKey.flatMap(([newest]) => (newest?.isValue === true ? [newest] : [])).sort((a, b) => a.offset - b.offset);
  const { offsets, splitKeyCount } = index.finish(3);
  assert.deepEqual(
    offsets.map((ofPartition) => [...ofPartition]),
    [0, 1, 2].map((number) => current.filter(({ partition }) => partition === number).map(({ offset }) => offset)),
  );
  assert.equal(splitKeyCount, byKey.filter((last) => last.length > 1 && last.some(({ isValue }) => isValue)).length);
});

test('of two partitions with the same timestamp, the one with the tombstone is current', () => {
  const index = new LatestIndex(10);
  index.add('a', 0, { offset: 0, timestamp: 5, value: null });
  index.add('a', 1, { offset: 0, timestamp: 5, value: encoded });
  assert.deepEqual(
    index.finish(2).offsets.map(({ length }) => length),
    [0, 0],
  );
});

test('a full index accepts updates, and rejects a new key', () => {
  const index = new LatestIndex(2);
  const add = (key: string): void => index.add(key, 0, { offset: 0, timestamp: 0, value: encoded });
  for (const key of ['a', 'b', 'a', 'b']) add(key);
  assert.throws(() => add('c'), TooManyKeysError);
});

test("librdkafka's partitioner takes the unsigned CRC-32, and leaves an empty key to the sticky partitioner", () => {
  // The CRC-32 of this text is the algorithm's check value, which has its highest bit set.
  assert.equal(keyPartitioners.librdkafka(Buffer.from('123456789'), 1_000), 0xcbf43926 % 1_000);
  assert.equal(keyPartitioners.librdkafka(new Uint8Array(0), 6), null);
});
