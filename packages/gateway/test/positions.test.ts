/** Tests encoding and parsing event stream positions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startIn } from '../src/events/event-query.ts';
import { offsetsIn, positionEncoder, positionText } from '../src/events/positions.ts';

const topic = { id: 'b1d5b2a4-6b5e-4c56-9f2e-0123456789ab', name: 'orders', partitions: new Map() };

test('a stream position survives encoding and decoding', () => {
  const offsets = new Map([
    [0, 12],
    [2, Number.MAX_SAFE_INTEGER],
  ]);
  const text = positionText(topic, offsets);
  assert.equal(text, '456789ab.12..9007199254740991');
  assert.deepEqual(offsetsIn(text, topic), offsets);
  assert.deepEqual(offsetsIn(positionText(topic, new Map()), topic), new Map());
});

test('a position encoder replaces the offset of one partition', () => {
  const offsets = new Map([
    [0, 12],
    [2, 7],
  ]);
  assert.deepEqual(
    [0, 1, 2, 4].map((partition) => positionEncoder(topic, offsets, partition)(99)),
    ['456789ab.99..7', '456789ab.12.99.7', '456789ab.12..99', '456789ab.12..7..99'],
  );
});

test('a position from an earlier topic of the same name restarts from the beginning', () => {
  const text = positionText({ ...topic, id: 'b1d5b2a4-6b5e-4c56-9f2e-ffffffffffff' }, new Map([[0, 12]]));
  assert.deepEqual(offsetsIn(text, topic), new Map());
});

test('a malformed position is rejected with status 400', () => {
  for (const text of ['12', 'x.1', '456789ab.-1', '456789ab.1e5', '456789ab.99999999999999999', '456789ab.1 ', '456789ab,1']) {
    assert.throws(() => offsetsIn(text, topic), { code: 400 }, text);
  }
});

test('a stream can start at earliest, latest or a timestamp', () => {
  assert.equal(startIn('earliest'), 'earliest');
  assert.deepEqual(startIn('2026-01-31T12:00:00Z'), { timestamp: Date.UTC(2026, 0, 31, 12) });
  assert.deepEqual(startIn('1730000000000'), { timestamp: 1_730_000_000_000 });
  for (const text of ['', 'yesterday', '-5']) assert.throws(() => startIn(text), { code: 400 }, text);
});
