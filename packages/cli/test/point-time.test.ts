/** Tests how the backup's commands read `--at`, and the hint for `backup restore`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAt } from '../src/backup/point-time.ts';
import { suggestCommand } from '../src/near-misses.ts';

const nowMs = Date.parse('2026-12-29T21:35:00Z');

function parsed(given: string, needsZone = false): { time: string; warning: string } {
  const warnings: string[] = [];
  const timeMs = parseAt(given, { warn: (message) => warnings.push(message), needsZone, nowMs });
  return { time: new Date(timeMs).toISOString(), warning: warnings.join() };
}

test('a time of day that is still to come today means yesterday, with a warning', () => {
  assert.deepEqual(parsed('21:33'), { time: '2026-12-29T21:33:00.000Z', warning: '' });
  assert.deepEqual(parsed('22:33+01:00'), { time: '2026-12-29T21:33:00.000Z', warning: '' });
  assert.equal(parsed('22:33').time, '2026-12-28T22:33:00.000Z');
  assert.match(parsed('22:33').warning, /means yesterday, 2026-12-28T22:33:00.000Z.*UTC/);
});

test('a date without separators is rejected with its right spelling, but milliseconds are accepted', () => {
  assert.throws(() => parsed('20261229213336'), { hint: 'for that date in UTC, write --at 2026-12-29T21:33:36Z' });
  assert.throws(() => parsed('202612292133'), { hint: 'for that date in UTC, write --at 2026-12-29T21:33:00Z' });
  assert.throws(() => parsed('20261229'), { hint: 'for that date in UTC, write --at 2026-12-29T00:00:00Z' });
  assert.deepEqual(parsed(String(nowMs)), { time: '2026-12-29T21:35:00.000Z', warning: '' });
});

test('a restore rejects a time without a zone, and offers both readings', (t) => {
  const zone = t.mock.method(Date.prototype, 'getTimezoneOffset', () => 300);
  assert.throws(() => parsed('16:33', true), {
    message: '--at: 16:33 has no time zone',
    hint: "write --at 16:33Z for UTC, or --at 16:33-05:00 for this machine's time",
  });
  zone.mock.mockImplementation(() => -330);
  assert.throws(() => parsed('2026-07-01', true), {
    hint: "write --at 2026-07-01T00:00:00Z for UTC, or --at 2026-07-01T00:00:00+05:30 for this machine's time",
  });
  zone.mock.mockImplementation(() => 0);
  assert.throws(() => parsed('2026-12-29 16:33', true), { hint: /T16:33:00Z for UTC, which is also this machine's time/ });
  for (const given of ['16:33-05:00', '21:33Z', '2026-12-29T21:33Z', String(nowMs - 120_000)])
    assert.deepEqual(parsed(given, true), { time: '2026-12-29T21:33:00.000Z', warning: '' });
});

test('a time in the future gets a warning', () => {
  assert.match(parsed('2026-12-29T22:33').warning, /is in the future/);
});

test('`backup restore` leads to `restore`, with its options', async () => {
  assert.equal(await suggestCommand(['backup', 'restore', '--from', 'store', '--dry-run']), 'restore --from store --dry-run');
});
