/** Tests the duration parser with the text that programming languages print. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { durationMs, parseDuration } from '../src/index.ts';

const [second, minute, hour, day] = [1_000, 60_000, 3_600_000, 86_400_000];

test('durations are accepted as languages print them', () => {
  const accepted: [number, ...string[]][] = [
    [0, '0', '0s', 'PT0S', 'P0D', '0:00:00'],
    [500, '500', ' 500ms ', 'PT0.5S', 'PT0,5S', '.5s', '0:00:00.500000', '00:00:00.5000000', '500000µs', '500 milliseconds'],
    [1_100, '1.1s', 'PT1.1S'],
    [30 * second, '30s', '30S', '30 sec'],
    [5 * minute, '5m', 'PT5M', 'pt5m', '5 min', '5 Minutes', '5m0s', '0:05:00', '00:05:00', '0 days 00:05:00'],
    [90 * minute, '1h30m', '1h30m0s', '1h 30m', '1.5h', 'PT1H30M', 'PT1.5H', '1 hour, 30 minutes', '1 hour and 30 minutes'],
    [2 * hour, '2h', '2 hours'],
    [day + 2 * hour, 'P1DT2H', 'PT26H', 'P0Y0M1DT2H0M0S', '1 day, 2:00:00', '1 day 02:00:00', '1.02:00:00', '26:00:00'],
    [14 * day, '14d', '2w', 'P2W', '14 days, 0:00:00'],
  ];
  for (const [ms, ...texts] of accepted) {
    for (const text of texts) assert.deepEqual([parseDuration(text), durationMs(text)], [ms, ms], text);
  }
});

test('a fraction of a millisecond is rounded up', () => {
  assert.deepEqual(['1ns', '1.5ms', 'PT0.001000001S'].map(durationMs), [1, 2, 2]);
});

test('an ambiguous or malformed duration is rejected with its cause', () => {
  const rejected: [RegExp, ...string[]][] = [
    [/months and years vary/, 'P1M', 'P1Y', 'P1MT5M', '1 month', '2y', '1 mon 2 days'],
    [/M can mean minutes or months/, '5M', '1h 5 M'],
    [/a comma can separate/, '1,500', '1,5h', '1,500 ms'],
    [/hours and minutes, or minutes and seconds/, '1:30', '1 day, 1:30'],
    [/has no unit/, '1.5', '1h30', '300.0'],
    [/repeats the unit/, '1h1h', '1h 5m 2 hours', '0y 0 years', '1h'.repeat(50)],
    [/is negative/, '-5', '-5s', 'PT-5M', '-PT5M', '-1 day, 23:55:00'],
    [/is too long/, '9999999999999d', 'P9999999999999D', '9'.repeat(30)],
    [/is not a duration/, '', 's', 'P', 'PT', 'P1DT', 'P5S', '5x', '1e3', '0:60:00', '5m,', '5m and', '1 500', 'soon', 'NaN'],
  ];
  for (const [cause, ...texts] of rejected) {
    for (const text of texts) {
      const error = String(parseDuration(text));
      assert.match(error, cause, text);
      assert.ok(error.startsWith(`'${text}' `), error);
      assert.equal(durationMs(text), null, text);
    }
  }
});

test('an error quotes only the start of a long text', () => {
  assert.match(String(parseDuration('1s'.repeat(5_000))), /^'(1s){50}…' is not a duration/);
});
