/**
 * Tests parsing and formatting of durations, timestamps, numbers, sizes and key=value pairs.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UsageError } from '../../src/failure.ts';
import {
  formatBytes,
  formatDuration,
  parseDuration,
  parseInteger,
  parseLong,
  parsePairs,
  parseTimestamp,
} from '../../src/input/quantities.ts';

test('durations are parsed with units or as plain milliseconds', () => {
  assert.deepEqual(
    ['30s', '500ms', '1h30m', '2d', '250'].map((text) => parseDuration(text, '--x')),
    [30_000, 500, 5_400_000, 172_800_000, 250],
  );
  for (const text of ['', '5x', 's', '1h30', '-5s']) assert.throws(() => parseDuration(text, '--x'), UsageError, text);
});

test('ISO-8601 durations are parsed as in kafka-consumer-groups', () => {
  assert.deepEqual(
    ['PT1H30M', 'P2DT3H', 'PT0.5S', '90m'].map((text) => parseDuration(text, '--x')),
    [5_400_000, 183_600_000, 500, 5_400_000],
  );
  for (const text of ['P', 'PT', 'P1Y']) assert.throws(() => parseDuration(text, '--x'), UsageError, text);
});

test('a time without a zone is UTC', () => {
  const expected = Date.UTC(2026, 10, 22, 8, 0, 0);
  const texts = [
    '2026-11-22T08:00:00',
    '2026-11-22 08:00',
    '2026-11-22T08:00:00.000Z',
    '2026-11-22T10:00:00+02:00',
    '2026-11-22T10:00:00+0200',
    String(expected),
  ];
  for (const text of texts) assert.equal(parseTimestamp(text, '--x'), expected, text);
  assert.throws(() => parseTimestamp('yesterday', '--x'), /--x: 'yesterday' is not a valid timestamp/);
  assert.throws(() => parseTimestamp('2026-02-30', '--x'), /has a date that does not exist/);
});

test('integers are validated against their range, and errors name the option', () => {
  assert.equal(parseInteger('-3', '--shift-by'), -3);
  assert.throws(() => parseInteger('3.5', '--partitions'), /--partitions: "3.5" is not a whole number/);
  assert.throws(() => parseInteger('0', '--partitions', { min: 1, max: 9 }), /outside 1\.\.9/);
});

test('a value in a key=value pair may contain "=" or be empty', () => {
  assert.deepEqual(
    [...parsePairs(['a=b=c', 'd='], '--config')],
    [
      ['a', 'b=c'],
      ['d', ''],
    ],
  );
  assert.throws(() => parsePairs(['nonsense'], '--config'), /--config: "nonsense" is not key=value/);
});

test('sizes and durations are formatted with readable units', () => {
  assert.deepEqual([0, 1023, 1536, 1024 ** 3 * 12].map(formatBytes), ['0 B', '1023 B', '1.5 KiB', '12 GiB']);
  assert.deepEqual([5, 1500, 60_000, 93_784_000, 3_600_000].map(formatDuration), ['5ms', '1s', '1m', '1d2h', '1h']);
});

test("Java's largest long is accepted as the largest number, and anything beyond it is rejected", () => {
  assert.equal(parseLong('9223372036854775807', 'max.block.ms'), Number.MAX_SAFE_INTEGER);
  assert.equal(parseDuration('9223372036854775807', '--timeout'), Number.MAX_SAFE_INTEGER);
  assert.equal(parseLong('-1', '--timeout-ms'), -1);
  assert.throws(() => parseLong('9223372036854775808', 'max.block.ms'), UsageError);
  assert.throws(() => parseLong('-1', 'max.block.ms', { min: 0 }), UsageError);
});
