/** Tests cron expressions, in particular on the days when the clocks change. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cronOccurrences, firstCronOccurrence } from '../../../src/features/schedule/cron-calendar.ts';

const newYork = 'America/New_York';

/** Checks the occurrences after `from`. Times are in UTC, and in 2027 unless they have a year. */
function expectTimes(cron: string, timeZone: string, from: string, expected: readonly string[]): void {
  const timeOf = (text: string): number => Date.parse(`${/^\d{4}/.test(text) ? '' : '2027-'}${text}Z`);
  const next = cronOccurrences({ cron, timeZone });
  let atMs = timeOf(from);
  assert.equal(firstCronOccurrence({ cron, timeZone }, atMs), next(atMs));
  assert.deepEqual(
    expected.map(() => new Date((atMs = next(atMs)))),
    expected.map((text) => new Date(timeOf(text))),
    cron,
  );
}

test('expressions have 5 or 6 fields, names, steps and nicknames', () => {
  expectTimes('30 9 * * MON-FRI', 'Europe/Paris', '01-01T08:30', ['01-04T08:30', '01-05T08:30']);
  expectTimes('*/20 * * * * *', 'UTC', '01-01T00:00:19.999', ['01-01T00:00:20', '01-01T00:00:40']);
  expectTimes('0 0/15 * ? * *', 'asia/kathmandu', '01-01T00:00', ['01-01T00:15', '01-01T00:30']);
  expectTimes('@daily', 'Asia/Kolkata', '01-01T00:00', ['01-01T18:30', '01-02T18:30']);
  expectTimes('0 0 L * *', 'UTC', '02-01T00:00', ['02-28T00:00', '03-31T00:00']);
  expectTimes('0 0 2 * 1', 'UTC', '01-01T00:00', ['01-02T00:00', '01-04T00:00']);
  expectTimes('0 0 29 2 *', 'UTC', '2096-03-01T00:00', ['2104-02-29T00:00']);
});

test('skipped local times occur once, at the end of the gap', () => {
  expectTimes('30 2 * * *', newYork, '03-13T00:00', ['03-13T07:30', '03-14T07:00', '03-15T06:30']);
  for (const cron of ['*/20 2 * * *', '* * 2 * * *', '0 2,3 * * *']) {
    expectTimes(cron, newYork, '03-14T05:00', ['03-14T07:00', '03-15T06:00']);
  }
  expectTimes('0 0 * * *', 'America/Havana', '03-13T06:00', ['03-14T05:00', '03-15T04:00']);
  expectTimes('15 2 * * *', 'Australia/Lord_Howe', '10-02T00:00', ['10-02T15:30', '10-03T15:15']);
  // Samoa skipped December 30, 2011.
  expectTimes('0 9 * * *', 'Pacific/Apia', '2011-12-29T00:00', ['2011-12-29T19:00', '2011-12-30T10:00', '2011-12-30T19:00']);
});

test('repeated local times occur once, at the first opportunity', () => {
  expectTimes('30 1 * * *', newYork, '11-06T12:00', ['11-07T05:30', '11-08T06:30']);
  expectTimes('*/30 1,2 * * *', newYork, '11-07T04:00', ['11-07T05:00', '11-07T05:30', '11-07T07:00']);
  expectTimes('30 1 * * *', newYork, '11-07T06:10', ['11-08T06:30']);
});

test('an expression for every hour keeps its pace when the clocks change', () => {
  expectTimes('30 * * * *', newYork, '03-14T06:00', ['03-14T06:30', '03-14T07:30', '03-14T08:30']);
  expectTimes('30 * * * *', newYork, '11-07T05:00', ['11-07T05:30', '11-07T06:30', '11-07T07:30']);
  expectTimes('@hourly', newYork, '11-07T04:30', ['11-07T05:00', '11-07T06:00', '11-07T07:00']);
  expectTimes('* * * * * *', newYork, '11-07T05:59:58', ['11-07T05:59:59', '11-07T06:00', '11-07T06:00:01']);
});

test('a daily expression occurs on each local day of a year', () => {
  for (const timeZone of [newYork, 'Europe/London', 'America/Santiago', 'Africa/Casablanca', 'Pacific/Chatham']) {
    const format = new Intl.DateTimeFormat('en-CA', { timeZone });
    const next = cronOccurrences({ cron: '30 2 * * *', timeZone });
    let atMs = Date.UTC(2027, 0, 1);
    const days = Array.from({ length: 365 }, () => Date.parse(format.format((atMs = next(atMs)))) / 86_400_000);
    assert.deepEqual(
      days,
      days.map((_, index) => (days[0] ?? NaN) + index),
      timeZone,
    );
  }
});

test('invalid expressions and time zones are rejected with the reason', () => {
  const problem = (cron: string, timeZone = 'UTC'): string =>
    String(firstCronOccurrence({ cron, timeZone }, Date.UTC(2027, 0, 1)));
  for (const cron of ['0 0 30 2 *', '* * * 31 2,4,6 *', '0 0 * 2 1#5'])
    assert.match(problem(cron), /matches no time in the next 3660 days/);
  for (const cron of [
    '',
    '* * * *',
    '0 0 0 * * * 2030',
    '2030-01-01T00:00:00',
    '61 * * * *',
    '*/0 * * * *',
    'H * * * *',
    '@reboot',
    '@often',
  ]) {
    assert.match(problem(cron), /^deliver-cron: '.*' is not a cron expression/, cron);
  }
  for (const zone of ['', 'Mars/Olympus', '+01:00']) assert.match(problem('@daily', zone), /is not a known time zone/);
});

test('an expression without a further occurrence throws an ordinary error, which blocks only its record', () => {
  const next = cronOccurrences({ cron: '0 0 30 2 *', timeZone: 'UTC' });
  assert.throws(() => next(Date.UTC(9_990, 0)), { name: 'Error', message: /no further occurrence/ });
});
