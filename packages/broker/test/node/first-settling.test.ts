/** Tests how long a newly started broker delays reporting that it is ready. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReadinessDelay, type ReadinessChecks } from '../../src/node/readiness-delay.ts';

const fine = { isOk: true, reasons: [] };
const joining = { isOk: false, reasons: ['the broker is joining the cluster'] };
const unsettled = { isOk: false, reasons: ['2 partition(s) not in sync on this broker yet: a-0, a-1'] };
const cutOff = { reason: 'silent', sinceMs: 1 } as const;

function settlingAfter(timeoutMs: number) {
  let nowMs = 5_000;
  const clock = { monotonicMs: () => nowMs, wallMs: () => nowMs };
  return { settling: new ReadinessDelay(clock, timeoutMs), pass: (ms: number) => (nowMs += ms) };
}

function checksOf({ isSettled = false, isCaughtUp = false, isNeeded = false } = {}): ReadinessChecks {
  return {
    sideline: null,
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
  const checks = { sideline: cutOff, settled: () => assert.fail('asked'), isNeededForClients: () => assert.fail('asked') };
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
  assert.deepEqual([settling.readiness(joining), settling.readiness(fine)], ['unready', 'unready']);
  await settling.report(fine, checksOf());
  assert.equal(settling.readiness(fine), 'unready');
  await settling.report(fine, checksOf({ isCaughtUp: true }));
  assert.deepEqual([settling.readiness(joining), settling.readiness(fine)], ['unready', 'delayed']);
  pass(60_000);
  assert.equal(settling.readiness(fine), 'ready');
});

test('the stand-in is unready again when clients no longer need it, unless the cluster has settled', async () => {
  const { settling } = settlingAfter(60_000);
  const standIn = checksOf({ isCaughtUp: true, isNeeded: true });
  await settling.report(fine, standIn);
  assert.equal(settling.readiness(fine), 'stand-in');
  assert.equal((await settling.report(fine, { ...standIn, settled: () => assert.fail('asked') })).isOk, true);
  assert.deepEqual(await settling.report(fine, checksOf()), unsettled);
  assert.equal(settling.readiness(fine), 'delayed');

  await settling.report(fine, standIn);
  assert.equal((await settling.report(fine, checksOf({ isSettled: true }))).isOk, true);
  assert.equal(settling.readiness(fine), 'ready');
});

test('a broker reports that it has caught up before it pings its peers', async () => {
  const { settling } = settlingAfter(60_000);
  const seen: string[] = [];
  const isNeededForClients = (): Promise<boolean> => {
    seen.push(settling.readiness(fine));
    return Promise.resolve(false);
  };
  await settling.report(fine, { ...checksOf({ isCaughtUp: true }), isNeededForClients });
  assert.deepEqual(seen, ['delayed']);
});

test('a broker that was cut off waits again, once for each sideline', async () => {
  const { settling, pass } = settlingAfter(60_000);
  await settling.report(fine, checksOf({ isSettled: true, isCaughtUp: true }));
  pass(600_000);
  assert.equal((await settling.report(fine, { ...checksOf(), sideline: { reason: 'disk', sinceMs: 0 } })).isOk, true);

  const behind = { ...checksOf({ isNeeded: true }), sideline: cutOff };
  assert.deepEqual(await settling.report(fine, behind), unsettled);
  pass(60_000);
  assert.equal((await settling.report(fine, behind)).isOk, true);

  assert.equal((await settling.report(fine, { ...behind, sideline: { ...cutOff, sinceMs: 2 } })).isOk, false);
  // The sideline ends before the broker is back in the ISRs.
  assert.equal((await settling.report(fine, checksOf())).isOk, false);
  assert.equal((await settling.report(fine, checksOf({ isSettled: true }))).isOk, true);
});
