/** Tests how long a newly started broker delays reporting that it is ready. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReadinessDelay } from '../../src/node/readiness-delay.ts';

const fine = { isOk: true, reasons: [] };
const unsettled = { isOk: false, reasons: ['2 partition(s) not in sync on this broker yet: a-0, a-1'] };

function settlingAfter(timeoutMs: number) {
  let nowMs = 5_000;
  const clock = { monotonicMs: () => nowMs, wallMs: () => nowMs };
  return { settling: new ReadinessDelay(clock, timeoutMs), pass: (ms: number) => (nowMs += ms) };
}

test('a broker becomes ready once the cluster has settled, and stays ready', async () => {
  const { settling, pass } = settlingAfter(60_000);
  assert.deepEqual(await settling.report(fine, () => unsettled), unsettled);
  pass(1_000);
  assert.equal((await settling.report(fine, () => fine)).isOk, true);
  assert.equal((await settling.report(fine, () => unsettled)).isOk, true);
});

test('if the cluster never settles, a broker becomes ready a timeout after it starts serving', async () => {
  const { settling, pass } = settlingAfter(60_000);
  const joining = { isOk: false, reasons: ['the broker is joining the cluster'] };
  assert.deepEqual(await settling.report(joining, () => unsettled), joining);
  pass(600_000);
  assert.equal((await settling.report(fine, () => unsettled)).isOk, false);
  pass(59_999);
  assert.equal((await settling.report(fine, () => unsettled)).isOk, false);
  pass(1);
  assert.equal((await settling.report(fine, () => unsettled)).isOk, true);
});

test('with a timeout of zero, readiness does not wait for the cluster', async () => {
  assert.equal((await settlingAfter(0).settling.report(fine, () => assert.fail('asked'))).isOk, true);
});
