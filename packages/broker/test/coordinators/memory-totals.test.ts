/** Tests a broker's default memory budgets, and how the coordinator and schedule budgets count state loaded from disk. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { ConfigView } from '@jackdaw/metadata';
import { StateBudget } from '../../src/coordinators/state-budget.ts';
import { memoryTotalsOf } from '../../src/platform/memory-totals.ts';
import { ScheduleBudget } from '../../src/schedule/schedule-budget.ts';

const mebibyte = 1024 * 1024;
const defaults = new ConfigView(new Map());

test('the default totals add up to less than the memory, as docs/limits.md states', () => {
  const sums = [1_024, 2_048, 8_192].map((mebibytes) => {
    const memoryLimitBytes = mebibytes * mebibyte;
    const { requests, responses, coordinators, shareState, schedules } = memoryTotalsOf(defaults, { memoryLimitBytes });
    const schemasConfigsAndHttp = memoryLimitBytes / 8 + 160 * mebibyte;
    return Math.round(
      (requests + responses + 1.5 * coordinators + 2.5 * shareState + schedules + schemasConfigsAndHttp) / mebibyte,
    );
  });
  assert.deepEqual(sums, [899, 1_917, 7_533]);
});

test('loaded groups count toward the coordinator total', () => {
  const group = { sizes: () => [['loaded', 1_400] as const], sizeOf: () => 0 };
  const states = { group, transaction: { sizes: () => [], sizeOf: () => 0 } };
  const budget = new StateBudget({ maxBytes: 1_000, clock: new ManualClock(0), states, onRejected: () => undefined });
  assert.match(budget.tryGrow('alice', { kind: 'group', id: 'new', bytes: 100 }) ?? '', /use 1400 bytes/);
  assert.equal(budget.tryGrow('alice', { kind: 'group', id: 'new', bytes: 50 }), null);
});

test('one user can schedule ten million records on a broker with 1 GiB, and others still can when that user is rejected', () => {
  const clock = new ManualClock(0);
  const [alice, bob] = [
    { principal: 'User:alice', host: 'a' },
    { principal: 'User:bob', host: 'a' },
  ];
  const { schedules: maxBytes } = memoryTotalsOf(defaults, { memoryLimitBytes: 1_024 * mebibyte });
  const budget = new ScheduleBudget({ maxBytes, clock, sizes: () => [[alice, 20 * 9_000_000]] });
  const isMeasured = (): boolean => false;
  assert.equal(budget.tryAdd({ writer: alice, bytes: 20 * 1_000_000, isMeasured }), null);
  clock.advance(1_000);
  assert.match(budget.tryAdd({ writer: alice, bytes: 20 * 100_000, isMeasured }) ?? '', /use 200000000 bytes/);
  assert.equal(budget.tryAdd({ writer: bob, bytes: 20 * 100_000, isMeasured }), null);
});
