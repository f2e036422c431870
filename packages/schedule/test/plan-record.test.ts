/** Tests how a record's headers determine its delivery. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DueTimeCache, planRecord, type ScheduleSettings } from '../src/index.ts';

const nowMs = 1_800_000_000_000;
const schedule: ScheduleSettings = { kind: 'schedule', deadLetterTopic: '' };
const retry: ScheduleSettings = { kind: 'retry', to: 'orders', delaysMs: [10, 60], deadLetterTopic: '' };

/** Cron expressions are tested with the broker's calendar. Here, each one matches a minute from now. */
const planNow = (record: Parameters<typeof planRecord>[0], settings: ScheduleSettings) =>
  planRecord(record, settings, nowMs, new DueTimeCache(nowMs, () => nowMs + 60_000));
const recordWith = (headers: Record<string, string>, value: string | null = 'v') => ({
  value: value === null ? null : Buffer.from(value),
  headers: Object.entries(headers).map(([key, text]) => ({ key, value: Buffer.from(text) })),
});
const dueMs = (headers: Record<string, string>): unknown => {
  const plan = planNow(recordWith({ 'deliver-to': 'orders', ...headers }), schedule);
  return typeof plan === 'string' ? plan : plan.dueMs;
};

test('common timestamp and duration formats are accepted', () => {
  assert.equal(dueMs({ 'deliver-at': '1900000000000' }), 1_900_000_000_000);
  assert.equal(dueMs({ 'deliver-at': '2030-01-31T08:00:00Z' }), Date.UTC(2030, 0, 31, 8));
  assert.equal(dueMs({ 'deliver-at': '2030-01-31T08:00+0130' }), Date.UTC(2030, 0, 31, 6, 30));
  assert.equal(dueMs({ 'deliver-at': '2030-01-31T08:00:00,250-08:00' }), Date.UTC(2030, 0, 31, 16, 0, 0, 250));
  for (const [text, ms] of Object.entries({
    0: 0,
    500: 500,
    '30s': 30_000,
    '10m': 600_000,
    '2h': 7_200_000,
    '7d': 604_800_000,
  })) {
    assert.equal(dueMs({ 'deliver-after': text }), nowMs + ms);
  }
});

test('ambiguous or invalid headers are rejected', () => {
  const rejected: [Record<string, string>, RegExp][] = [
    [{ 'deliver-at': '1900000000' }, /not seconds/],
    [{ 'deliver-at': '2030-01-31T08:00:00' }, /has no time zone/],
    [{ 'deliver-at': '2030-02-30T08:00:00Z' }, /date that does not exist/],
    [{ 'deliver-at': '1900000000.25' }, /not seconds/],
    [{ 'deliver-at': '202706010900' }, /looks like a date without separators/],
    [{ 'deliver-at': '20270601090000' }, /looks like a date without separators/],
    [{ 'deliver-at': '1900000000000000' }, /looks like microseconds/],
    [{ 'deliver-at': '1900000000000000000' }, /looks like nanoseconds/],
    [{ 'deliver-at': '0001-01-01 00:00:00 +0000 UTC', 'deliver-id': 'a' }, /zero time/],
    [{ 'deliver-at': '-62135596800000' }, /zero time/],
    [{ 'deliver-at': '0' }, /zero time/],
    [{ 'deliver-at': '1970-01-22T23:46:40Z' }, /computed from seconds/],
    [{ 'deliver-after': '1900000000000' }, /more than 3660 days/],
    [{ 'deliver-at': 'tomorrow' }, /'tomorrow'/],
    [{ 'deliver-at': '2130-01-01T00:00Z' }, /more than 3660 days/],
    [{ 'deliver-after': '-5s' }, /is negative/],
    [{ 'deliver-after': '1e3' }, /not a duration/],
    [{ 'deliver-after': '9999999999999d' }, /is too long/],
    [{ 'deliver-after': '5s', 'deliver-at': '1900000000000' }, /both headers/],
    [{ 'deliver-after': '5s', 'deliver-to': '' }, /no deliver-to header/],
    [{ 'deliver-after': '5s', 'deliver-id': 'x'.repeat(201) }, /1 to 200 characters, not 201/],
    [{}, /neither/],
  ];
  for (const [headers, reason] of rejected) assert.match(String(dueMs(headers)), reason);
});

test('a record with an ID and no value is a cancellation', () => {
  const cancel = { dueMs: -1, target: '', id: 'a' };
  assert.deepEqual(planNow(recordWith({ 'deliver-id': 'a' }, null), schedule), cancel);
  assert.deepEqual(planNow(recordWith({ 'deliver-id': 'a', 'deliver-after': '1s' }, null), schedule), cancel);
  assert.deepEqual(planNow(recordWith({ 'deliver-id': 'a' }, ''), schedule), cancel);
});

test('an empty value with an ID and a due time is rejected as ambiguous', () => {
  const plan = planNow(recordWith({ 'deliver-id': 'a', 'deliver-after': '1s', 'deliver-to': 'orders' }, ''), schedule);
  assert.match(typeof plan === 'string' ? plan : '', /an empty value is ambiguous/);
});

test('a retry topic rejects the headers that it would ignore', () => {
  for (const name of ['deliver-at', 'deliver-after', 'deliver-to']) {
    const plan = planNow(recordWith({ [name]: '1h' }), retry);
    assert.match(typeof plan === 'string' ? plan : '', new RegExp(`^${name} has no effect in a retry topic`));
  }
  assert.equal(typeof planNow(recordWith({ 'deliver-to': 'orders' }), retry), 'object');
});

test('a retry topic ignores a forwarded id, but rejects a cancellation', () => {
  const record = recordWith({ 'deliver-id': 'a' });
  assert.deepEqual(planNow(record, retry), { dueMs: nowMs + 10, target: 'orders', id: null });
  assert.equal(typeof planNow({ ...record, value: null }, retry), 'string');
});

test('a retry uses the delay for its attempt, and becomes a dead letter after the last one', () => {
  const after = (attempt: string) => planNow(recordWith({ 'retry-attempt': attempt }), retry);
  assert.deepEqual(planNow(recordWith({}), retry), { dueMs: nowMs + 10, target: 'orders', id: null });
  assert.deepEqual(after('1'), { dueMs: nowMs + 60, target: 'orders', id: null });
  assert.deepEqual(after('2'), { dueMs: nowMs, target: '', id: null });
  assert.deepEqual(after('many'), { dueMs: nowMs + 10, target: 'orders', id: null });
});
