/** Tests the timestamp parser against `Date.parse`, and with the text that programming languages print. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseTimestamp } from '../src/index.ts';

test('ISO 8601 timestamps have the value that Date.parse gives', () => {
  const texts = [
    '2030-01-31T08:00Z',
    '2028-02-29T23:59:59.5+05:30',
    '2030-12-31T24:00:00Z',
    '2030-06-01T00:00:00.123456789-08:00',
    '0001-01-01T00:00:00Z',
  ];
  for (const text of texts) assert.equal(parseTimestamp(text), Date.parse(text), text);
  assert.equal(parseTimestamp('2030-06-01T00:00:00,25+0100'), Date.parse('2030-05-31T23:00:00.250Z'));
});

test('timestamps are accepted as languages print them', () => {
  const texts = [
    '2030-01-31 09:00:00+01:00',
    '2030-01-31 09:00:00+01',
    '2030-01-31t08:00:00z',
    '20300131T080000Z',
    '2030-01-31 08:00:00 UTC',
    '2030-01-31 09:00:00 +0100',
    '2030-01-31 09:00:00.0000000 +01:00',
    '2030-01-31 08:00:00 +0000 UTC',
    '2030-01-31 09:00:00.000012 +0100 CET m=+3600.000012345',
    '2030-01-31 05:00:00 -0300 -03',
    '2030-01-31T09:00+01:00[Europe/Paris]',
    '2030-01-31T08:00Z[UTC][u-ca=iso8601]',
    'Thu, 31 Jan 2030 08:00:00 GMT',
    'Thu Jan 31 2030 09:00:00 GMT+0100 (Central European Standard Time)',
    'Thu Jan 31 08:00:00 UTC 2030',
  ];
  for (const text of texts) assert.equal(parseTimestamp(text), Date.UTC(2030, 0, 31, 8), text);
});

test('an ambiguous or impossible timestamp is rejected with its cause', () => {
  const rejected: [RegExp, ...string[]][] = [
    [/has no time zone/, '2030-01-31', '2030-01-31T08:00', '2030-01-31 08:00:00.5', 'Thu Jan 31 08:00:00 2030'],
    [/but no UTC offset/, '2030-01-31T08:00[Europe/Paris]', '2030-01-31 08:00 Europe/Paris', 'Thu Jan 31 08:00:00 CST 2030'],
    [/date that does not exist/, '2030-02-29T08:00Z', '2030-04-31T08:00Z', '2030-13-01T08:00Z', '2030-01-00T08:00Z'],
    [/time of day that does not exist/, '2030-01-01T24:01Z', '2030-01-01T08:60Z', '2030-01-01T08:00:60Z'],
    [/offset that does not exist/, '2030-01-01T08:00+24:00'],
    [/not a valid timestamp/, '', 'tomorrow', '01/02/2030 08:00Z', '2030-01-31 08:00 PM', '2030-01-31 08:00 UTC+1'],
    [/not a valid timestamp/, '2030-01-31 08:00 UTC +01', '2030-01-31 08:00 +01 +02'],
  ];
  for (const [cause, ...texts] of rejected) for (const text of texts) assert.match(String(parseTimestamp(text)), cause, text);
});

test('a time without a zone can be read as UTC', () => {
  assert.equal(parseTimestamp('2030-01-31 08:00', { isUtcByDefault: true }), Date.UTC(2030, 0, 31, 8));
  assert.equal(parseTimestamp('2030-01-31', { isUtcByDefault: true }), Date.UTC(2030, 0, 31));
});
