/** Tests how the shared memory pool queues connections, grants memory fairly and closes connections to reclaim it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ledger, ManualClock } from '@jackdaw/base';
import { BackpressurePool } from '../../../src/core/net/backpressure-pool.ts';

function newPool(maxWaiting = 10) {
  const clock = new ManualClock();
  const events: string[] = [];
  const deferred: (() => void)[] = [];
  const timers = new Set<() => void>();
  const scheduler = {
    defer: (callback: () => void) => void deferred.push(callback),
    setTimer: (_delayMs: number, callback: () => void) => (timers.add(callback), { cancel: () => void timers.delete(callback) }),
  };
  const pool = new BackpressurePool({
    ledger: new Ledger(100),
    description: 'the pool',
    maxWaiting: () => maxWaiting,
    busyShare: 1 / 2,
    clock,
    scheduler,
  });
  const open = (owner: string, name: string, isStalled = false, isSending = false) => {
    const evict = (): void => (events.push(`${name} closed`), reservation.release());
    const reservation = pool.open(
      { owner, evict, isSending, isStalled: () => isStalled },
      () => void events.push(`${name} granted`),
    );
    return reservation;
  };
  const runTurns = (): void => {
    while (deferred.length > 0) deferred.shift()?.();
  };
  const passHalfSecond = (): void => {
    clock.advance(500);
    for (const timer of [...timers]) if (timers.delete(timer)) timer();
    runTurns();
  };
  return { pool, clock, events, open, runTurns, passHalfSecond };
}

test('freed memory goes to the waiting user who holds the least', () => {
  const { events, open, runTurns } = newPool();
  const first = open('flood', 'first');
  assert.ok(first.resize(40) && open('flood', 'second').resize(60));
  assert.ok(!open('flood', 'third').resize(40) && !open('alice', 'alice').resize(40));
  first.release();
  runTurns();
  assert.deepEqual(events, ['alice granted']);
});

test('a user within a fair share reclaims memory after a wait, and one above it does not', () => {
  const { events, open, runTurns, passHalfSecond } = newPool();
  assert.ok(open('flood', 'first').resize(50) && open('flood', 'second').resize(50));
  assert.ok(!open('flood', 'third').resize(50) && !open('alice', 'alice').resize(30));
  runTurns();
  assert.deepEqual(events, []);
  passHalfSecond();
  assert.deepEqual(events, ['second closed', 'alice granted']);
});

test('a connection that is still sending its request keeps it, and a user with small requests does not wait for it', () => {
  const { events, open, passHalfSecond } = newPool();
  assert.ok(open('uploader', 'upload', false, true).resize(100));
  assert.ok(open('alice', 'small').resize(3) && !open('bob', 'large').resize(30));
  passHalfSecond();
  assert.deepEqual(events, []);
});

test('requests larger than the pool are granted one at a time, while it is at most half full', () => {
  const { events, open, runTurns } = newPool();
  const [steady, burst, first] = [open('alice', 'steady'), open('alice', 'burst'), open('alice', 'first')];
  assert.ok(steady.resize(30) && burst.resize(30));
  assert.ok(!first.resize(150) && !open('alice', 'second').resize(150));
  burst.release();
  runTurns();
  assert.deepEqual(events, ['first granted']);
  first.release();
  runTurns();
  assert.deepEqual(events, ['first granted', 'second granted']);
});

test('a stalled connection is closed only while another one waits', () => {
  const { events, open, passHalfSecond } = newPool();
  assert.ok(open('alice', 'stalled', true).resize(100));
  passHalfSecond();
  assert.deepEqual(events, []);
  assert.ok(!open('alice', 'next').resize(10));
  passHalfSecond();
  assert.deepEqual(events, ['stalled closed', 'next granted']);
});

test("the broker's own pause does not make a sending connection stalled", () => {
  const { pool, clock, events, open, passHalfSecond } = newPool();
  let lastReadMs = clock.monotonicMs();
  const isStalled = (nowMs: number): boolean => nowMs - lastReadMs >= 5_000;
  const sender = { owner: 'alice', isSending: true, isStalled, evict: () => void events.push('sender closed') };
  assert.ok(pool.open(sender, () => undefined).resize(100) && !open('alice', 'next').resize(10));
  clock.advance(10_000);
  passHalfSecond();
  lastReadMs = clock.monotonicMs();
  for (let i = 0; i < 10; i++) passHalfSecond();
  assert.deepEqual(events, []);
  passHalfSecond();
  assert.deepEqual(events, ['sender closed']);
});

test('a waiting connection keeps only what it uses, so two of them cannot deadlock', () => {
  const { pool, events, open, runTurns } = newPool();
  const [one, other] = [open('alice', 'one'), open('alice', 'other')];
  assert.ok(one.resize(50) && other.resize(50));
  assert.ok(!one.resize(80, 0));
  assert.ok(other.resize(80, 0));
  other.release();
  runTurns();
  assert.deepEqual([events, pool.used], [['one granted'], 80]);
});

test('when too many connections wait, one of the user with the most is closed', () => {
  const { events, open } = newPool(2);
  open('flood', 'holder').resize(100);
  for (const name of ['first', 'second']) open('flood', name).resize(10);
  open('alice', 'alice').resize(10);
  assert.deepEqual(events, ['second closed']);
});
