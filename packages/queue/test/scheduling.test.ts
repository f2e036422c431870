/** Tests the worker's decisions: how it divides its slots, when it pauses, and which problems it reports. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { ConnectionError } from '@jackdaw/client';
import fc from 'fast-check';
import { CrashIsolation } from '../src/crash-isolation.ts';
import { HeldJob } from '../src/held-job.ts';
import { planFetches } from '../src/plan-fetches.ts';
import { ProblemReporter } from '../src/problem-reporter.ts';

const idleLeader = { isReady: true, partitions: [0], hasBacklog: false, fetchedAtMs: 0, hasRunningJobs: false };

test('fetches never ask for more than the free slots, and sequential ones never overlap', () => {
  const leader = fc.record({
    isReady: fc.boolean(),
    partitions: fc.array(fc.nat(), { minLength: 1 }),
    hasBacklog: fc.boolean(),
    fetchedAtMs: fc.nat(100),
    hasRunningJobs: fc.boolean(),
  });
  const slots = fc.record({ idle: fc.nat(30), reserved: fc.nat(30), isSequential: fc.boolean() });
  const property = fc.property(fc.array(leader, { maxLength: 6 }), slots, (leaders, { idle, reserved, isSequential }) => {
    const plans = planFetches(leaders, { idle, reserved, isSequential }, 100);
    assert.ok(plans.reduce((sum, { maxRecords }) => sum + maxRecords, 0) <= Math.max(0, idle - reserved));
    assert.ok(plans.every((plan) => plan.leader.isReady && plan.maxRecords >= 1));
    if (isSequential) assert.ok(plans.length <= (reserved > 0 ? 0 : 1));
  });
  fc.assert(property, { numRuns: 2_000 });
});

test('idle leaders share the slots, and a leader with a backlog takes them all without starving the others', () => {
  const slots = { idle: 20, reserved: 0, isSequential: false };
  const summary = (leaders: (typeof idleLeader)[], nowMs: number) =>
    planFetches(leaders, slots, nowMs).map((plan) => `${leaders.indexOf(plan.leader)}: ${plan.maxRecords} in ${plan.maxWaitMs}`);
  const quiet = [0, 1, 2].map((fetchedAtMs) => ({ ...idleLeader, fetchedAtMs }));
  assert.deepEqual(summary(quiet, 10), ['0: 6 in 500', '1: 6 in 500', '2: 6 in 500']);
  const busy = [idleLeader, { ...idleLeader, hasBacklog: true, fetchedAtMs: 9 }];
  assert.deepEqual(summary(busy, 10), ['1: 20 in 0']);
  assert.deepEqual(summary(busy, 30), ['0: 20 in 0']);
});

test('leaders with a backlog get turns in proportion to their partitions', () => {
  const leaders = [[0], [1, 2, 3]].map((partitions) => ({ ...idleLeader, hasBacklog: true, partitions, turns: 0 }));
  for (let nowMs = 1; nowMs <= 300; nowMs++) {
    for (const { leader } of planFetches(leaders, { idle: 20, reserved: 0, isSequential: false }, nowMs)) {
      Object.assign(leader, { fetchedAtMs: nowMs, turns: leader.turns + 1 });
    }
  }
  const [few = 0, many = 0] = leaders.map(({ turns }) => turns);
  assert.ok(few >= 75 && many >= 2 * few, `${few} and ${many}`);
});

function jobOnAttempt(attempt: number) {
  return new HeldJob({ attempt, record: { headers: [] }, sharePartition: {} } as never, { sinceMs: 0, durationMs: 30_000 });
}

test('only the last two attempts pause the worker, until they are acknowledged', () => {
  const isolation = new CrashIsolation(() => 5, 0);
  isolation.onAcquired(jobOnAttempt(3), () => true, 0);
  assert.equal(isolation.isPaused(0), false);
  let isHeld = true;
  isolation.onAcquired(jobOnAttempt(4), () => isHeld, 0);
  assert.equal(isolation.isPaused(1), true);
  isHeld = false;
  assert.equal(isolation.isPaused(2), false);
});

test('a steady stream of last attempts pauses the worker for about a tenth of the time', () => {
  const isolation = new CrashIsolation(() => 5, 0);
  let pausedMs = 0;
  for (let nowMs = 0; nowMs < 1_000_000; nowMs += 200) {
    if (nowMs % 1_000 === 0) isolation.onAcquired(jobOnAttempt(5), () => true, nowMs);
    if (isolation.isPaused(nowMs)) pausedMs += 200;
  }
  assert.ok(pausedMs > 90_000 && pausedMs < 120_000, String(pausedMs));
});

test('a failover is not reported, an outage is reported once a minute, and other errors at once', () => {
  const clock = new ManualClock();
  const reported: string[] = [];
  const problems = new ProblemReporter(clock, ({ message }) => reported.push(`${clock.monotonicMs() / 1_000} s: ${message}`));
  const failFor = (seconds: number) => {
    for (let i = 0; i < seconds; i++, clock.advance(1_000)) problems.onFailure(new ConnectionError('a', 'refused'));
  };
  failFor(5);
  clock.advance(15_000);
  failFor(80);
  problems.onFailure(new Error('not authorized'));
  assert.deepEqual(reported, ['30 s: refused', '90 s: refused', '100 s: not authorized']);
});
