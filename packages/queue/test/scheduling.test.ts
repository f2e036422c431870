/** Tests the worker's decisions: how it divides its slots, when it pauses, and which problems it reports. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { ConnectionError } from '@jackdaw/client';
import { previousAttempts } from '@jackdaw/protocol';
import * as fc from 'fast-check';
import { CrashIsolation } from '../src/crash-isolation.ts';
import { HeldJob } from '../src/held-job.ts';
import { planFetches } from '../src/plan-fetches.ts';
import { ProblemReporter } from '../src/problem-reporter.ts';
import type { ProcessWorkers } from '../src/process-workers.ts';

const idleLeader = { isReady: true, partitions: [0], hasBacklog: false, fetchedAtMs: 0, hasRunningJobs: false };

test('fetches never ask for more than the free slots, and sequential ones never overlap', async () => {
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
  await fc.assert(property, { numRuns: 2_000 });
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

const newProcess = (): ProcessWorkers => ({ all: new Set(), isolating: new Set(), turn: null });

function startIsolation(workers = newProcess()) {
  const state = { isIdle: true, wakeUps: 0 };
  const worker = {
    isIdle: () => state.isIdle,
    wake: () => {
      state.wakeUps++;
    },
  };
  const held = new Set<HeldJob>();
  const stalling = new Set<HeldJob>();
  const isolation = new CrashIsolation(
    {
      worker,
      workers,
      maxAttempts: () => 5,
      isHeld: (job) => held.has(job),
      renewLocks: () => {},
      onLongPause: (job) => stalling.add(job),
    },
    0,
  );
  const acquire = (attempt: number, previous: keyof typeof previousAttempts, nowMs = 0) => {
    const acquired = { attempt, previousAttempt: previousAttempts[previous], record: { headers: [] }, sharePartition: {} };
    const job = new HeldJob(acquired as never, { sinceMs: 0, durationMs: 30_000 });
    held.add(job);
    isolation.onAcquired(job, nowMs);
    return job;
  };
  const update = (nowMs: number, isIdle: boolean) => {
    state.isIdle = isIdle;
    return isolation.update(nowMs);
  };
  return { isolation, update, state, held, stalling, acquire };
}

test('a last attempt after ordinary errors starts at once, and does not pause the worker', () => {
  const { isolation, update, acquire } = startIsolation();
  assert.deepEqual([isolation.mayStart(acquire(5, 'reported')), update(0, false)], [true, false]);
});

test('interrupted jobs run one at a time, each once the worker is idle and the leader knows', () => {
  const { isolation, update, held, acquire } = startIsolation();
  const [first, second, fresh] = [acquire(3, 'interrupted'), acquire(3, 'interrupted'), acquire(1, 'unknown')];
  const startable = (isIdle: boolean) => {
    assert.equal(update(0, isIdle), true);
    return [first, second, fresh].map((job) => isolation.mayStart(job));
  };
  assert.deepEqual(startable(false), [false, false, true]);
  assert.deepEqual(startable(true), [false, false, false]);
  first.isIsolationConfirmed = true;
  assert.deepEqual(startable(true), [true, false, false]);
  assert.deepEqual([first.isAlone, second.isAlone], [true, false]);
  held.delete(first);
  startable(true);
  assert.equal(second.isAlone, true);
  held.delete(second);
  assert.deepEqual([update(0, true), isolation.mayStart(fresh)], [false, true]);
});

test('long interrupted jobs run together after a while, but an excused one stays alone', () => {
  const { isolation, update, held, stalling, acquire } = startIsolation();
  const [first, second] = [acquire(3, 'interrupted'), acquire(3, 'interrupted')];
  update(0, true);
  first.isIsolationConfirmed = true;
  assert.deepEqual([update(20_000, false), first.isAlone, isolation.mayStart(second)], [true, false, false]);
  first.isIsolationConfirmed = true;
  assert.deepEqual([update(20_000, false), isolation.mayStart(second)], [false, true]);
  held.clear();
  const excused = acquire(3, 'excused');
  update(20_000, true);
  assert.deepEqual([update(900_000, false), excused.isAlone, [...stalling]], [true, true, [excused]]);
});

test('workers of one process take turns, and each waits for the handlers of the other', () => {
  const workers = newProcess();
  const [one, other] = [startIsolation(workers), startIsolation(workers)];
  assert.deepEqual([other.update(0, false), one.update(0, true), other.state.wakeUps], [false, false, 0]);
  const first = one.acquire(3, 'interrupted');
  assert.deepEqual([one.update(0, true), first.isAlone, other.state.wakeUps, other.update(0, false)], [true, false, 1, true]);
  const [second, fresh] = [other.acquire(3, 'interrupted'), other.acquire(1, 'unknown')];
  other.update(1, true);
  one.update(1, true);
  assert.deepEqual([first.isAlone, second.isAlone], [false, true]);
  other.held.delete(second);
  other.update(2, true);
  one.update(2, true);
  assert.deepEqual([first.isAlone, other.isolation.mayStart(fresh)], [true, false]);
  one.held.clear();
  assert.deepEqual([one.update(3, true), other.update(3, true), other.isolation.mayStart(fresh)], [false, false, true]);
});

test('beside long jobs of another worker, an interrupted job waits for ten seconds and an excused one for a minute', () => {
  for (const [previous, waitMs] of [
    ['interrupted', 12_000],
    ['excused', 60_000],
  ] as const) {
    const workers = newProcess();
    const [one, long] = [startIsolation(workers), startIsolation(workers)];
    long.update(0, false);
    const job = one.acquire(3, previous);
    const step = (nowMs: number) => {
      one.update(nowMs, true);
      return { isPaused: long.update(nowMs, false), mayRun: job.isAlone || one.isolation.mayStart(job) };
    };
    step(0);
    assert.deepEqual(step(waitMs - 3_000), { isPaused: true, mayRun: false });
    step(waitMs);
    assert.deepEqual(step(waitMs + 200), { isPaused: false, mayRun: true });
  }
});

test("a long excused job holds back only the other workers' interrupted jobs, and none once its worker is closed", () => {
  const workers = newProcess();
  const [one, other] = [startIsolation(workers), startIsolation(workers)];
  one.acquire(3, 'excused');
  one.update(0, true);
  one.update(0, false);
  const [fresh, interrupted] = [other.acquire(1, 'unknown'), other.acquire(3, 'interrupted')];
  const startable = () => [fresh, interrupted].map((job) => other.isolation.mayStart(job));
  assert.deepEqual([other.update(0, true), startable()], [true, [false, false]]);
  assert.deepEqual([other.update(60_000, true), startable()], [false, [true, false]]);
  one.isolation.close();
  assert.deepEqual(startable(), [true, true]);
  const next = other.acquire(3, 'excused');
  other.update(60_001, true);
  assert.deepEqual([next.isAlone, workers.all.size], [true, 1]);
});

test("interrupted jobs start after five minutes of another worker's turn, whose job may be waiting for them", () => {
  const workers = newProcess();
  const [one, other] = [startIsolation(workers), startIsolation(workers)];
  one.acquire(3, 'excused');
  one.update(0, true);
  one.update(0, false);
  const awaited = [other.acquire(3, 'interrupted'), other.acquire(3, 'excused')];
  const startableAt = (nowMs: number) => {
    other.update(nowMs, true);
    return awaited.filter((job) => other.isolation.mayStart(job)).length;
  };
  assert.deepEqual([0, 299_000, 300_000].map(startableAt), [0, 0, 2]);
  assert.ok(awaited.every(({ isAlone }) => !isAlone));
});

test('with brokers that report no interruptions, the last two attempts pause the worker until they are acknowledged', () => {
  const { isolation, update, held, acquire } = startIsolation();
  acquire(3, 'unknown');
  assert.equal(update(0, true), false);
  assert.equal(isolation.mayStart(acquire(4, 'unknown')), true);
  assert.equal(update(1, false), true);
  held.clear();
  assert.equal(update(2, true), false);
});

test('a steady stream of suspects pauses the worker for about a tenth of the time', () => {
  const { update, acquire } = startIsolation();
  let pausedMs = 0;
  for (let nowMs = 0; nowMs < 1_000_000; nowMs += 200) {
    if (nowMs % 1_000 === 0) acquire(5, 'interrupted', nowMs);
    if (update(nowMs, false)) pausedMs += 200;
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
