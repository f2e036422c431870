/** Tests how long a newly started broker delays reporting that it is ready. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReadinessDelay, type ReadinessChecks } from '../../src/node/readiness-delay.ts';

const fine = { isOk: true, reasons: [] };
const joining = { isOk: false, reasons: ['the broker is joining the cluster'] };
const unsettled = { isOk: false, reasons: ['2 partition(s) not in sync on this broker yet: a-0, a-1'] };

function settlingAfter(timeoutMs: number) {
  let nowMs = 5_000;
  const clock = { monotonicMs: () => nowMs, wallMs: () => nowMs };
  return { settling: new ReadinessDelay(clock, timeoutMs), pass: (ms: number) => (nowMs += ms) };
}

function checksOf({ isSettled = false, isCaughtUp = false, isNeeded = false } = {}): ReadinessChecks {
  return {
    settled: () => Promise.resolve({ ...(isSettled ? fine : unsettled), isCaughtUp }),
    isNeededForClients: () => Promise.resolve(isNeeded),
  };
}

test('a broker becomes ready once the cluster has settled, and stays ready', async () => {
  const { settling, pass } = settlingAfter(60_000);
  assert.deepEqual(await settling.report(fine, checksOf()), unsettled);
  pass(1_000);
  assert.equal((await settling.report(fine, checksOf({ isSettled: true }))).isOk, true);
  assert.equal((await settling.report(fine, checksOf())).isOk, true);
});

test('if the cluster never settles, a broker becomes ready a timeout after it starts serving', async () => {
  const { settling, pass } = settlingAfter(60_000);
  assert.deepEqual(await settling.report(joining, checksOf()), joining);
  pass(600_000);
  assert.equal((await settling.report(fine, checksOf())).isOk, false);
  pass(59_999);
  assert.equal((await settling.report(fine, checksOf())).isOk, false);
  pass(1);
  assert.equal((await settling.report(fine, checksOf())).isOk, true);
});

test('with a timeout of zero, readiness does not wait for the cluster', async () => {
  const checks = { settled: () => assert.fail('asked'), isNeededForClients: () => assert.fail('asked') };
  assert.equal((await settlingAfter(0).settling.report(fine, checks)).isOk, true);
});

test('a broker that clients need becomes ready early, but only after it has caught up', async () => {
  const { settling } = settlingAfter(60_000);
  assert.equal((await settling.report(fine, checksOf({ isNeeded: true }))).isOk, false);
  assert.equal((await settling.report(fine, checksOf({ isCaughtUp: true }))).isOk, false);
  // The quorum may be lost with the last ready broker, so that nothing confirms any more that this one has caught up.
  assert.equal((await settling.report(fine, checksOf({ isNeeded: true }))).isOk, true);
});

test('other brokers learn that a broker is delayed only while it serves, has caught up and fails its probes', async () => {
  const { settling, pass } = settlingAfter(60_000);
  assert.deepEqual([settling.readiness(joining), settling.readiness(fine)], ['unready', 'ready']);
  await settling.report(fine, checksOf());
  assert.equal(settling.readiness(fine), 'unready');
  await settling.report(fine, checksOf({ isCaughtUp: true }));
  assert.deepEqual([settling.readiness(joining), settling.readiness(fine)], ['unready', 'delayed']);
  pass(60_000);
  assert.equal(settling.readiness(fine), 'ready');
});
