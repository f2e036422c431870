/** Tests the parser for `deliver-at` timestamps against `Date.parse`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseTimestamp } from '../src/timestamp.ts';

test('valid timestamps have the value that Date.parse gives', () => {
  const texts = [
    '2030-01-31T08:00Z',
    '2028-02-29T23:59:59.5+05:30',
    '2030-12-31T24:00:00Z',
    '2030-06-01T00:00:00.123456789-08:00',
  ];
  assert.deepEqual(texts.map(parseTimestamp), texts.map(Date.parse));
  assert.equal(parseTimestamp('2030-06-01T00:00:00,25+0100'), Date.parse('2030-05-31T23:00:00.250Z'));
});

test('dates and times that do not exist are rejected', () => {
  for (const text of ['2030-02-29T08:00Z', '2030-04-31T08:00Z', '2030-13-01T08:00Z', '2030-01-00T08:00Z']) {
    assert.equal(parseTimestamp(text), null, text);
  }
  for (const time of ['24:01Z', '08:60Z', '08:00:60Z', '08:00+24:00', '08:00']) {
    assert.equal(parseTimestamp(`2030-01-01T${time}`), null, time);
  }
});
