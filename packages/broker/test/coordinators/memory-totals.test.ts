/** Tests a broker's default memory budgets, and how the coordinator and schedule budgets count state loaded from disk. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { ConfigView } from '@jackdaw/metadata';
import { StateBudget } from '../../src/coordinators/state-budget.ts';
import { batchCeilingOf, decompressionCeilingOf, memoryTotalsOf, memoryWarningOf } from '../../src/platform/memory-totals.ts';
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

test('the batch ceiling follows the memory and the broker configs, and stored batches of 100 MiB stay readable', () => {
  const ceilingsOf = (mebibytes: number, configs: Record<string, number> = {}): number[] => {
    const view = new ConfigView(new Map(Object.entries(configs).map(([key, value]) => [key, String(value * mebibyte)])));
    return [batchCeilingOf, decompressionCeilingOf].map((of) => of(view, { memoryLimitBytes: mebibytes * mebibyte }) / mebibyte);
  };
  assert.deepEqual([ceilingsOf(256), ceilingsOf(1_024), ceilingsOf(16_384)].flat(), [8, 100, 32, 128, 256, 256]);
  assert.deepEqual(ceilingsOf(1_024, { 'message.max.bytes': 50 }), [50, 128]);
  assert.deepEqual(ceilingsOf(1_024, { 'max.decompressed.message.bytes': 200 }), [200, 200]);
  assert.deepEqual(ceilingsOf(1_024, { 'message.max.bytes': 50, 'jackdaw.max.batch.bytes': 4 }), [4, 128]);
});

test('a broker warns if its memory is too small, or too small for its batch ceiling', () => {
  const raised = new ConfigView(new Map([['jackdaw.max.batch.bytes', String(64 * mebibyte)]]));
  assert.equal(memoryWarningOf(defaults, { memoryLimitBytes: 256 * mebibyte }), null);
  assert.match(memoryWarningOf(defaults, { memoryLimitBytes: 200 * mebibyte }) ?? '', /200 MiB.*at least 256 MiB/);
  assert.match(memoryWarningOf(raised, { memoryLimitBytes: 1_024 * mebibyte }) ?? '', /1024 MiB.*can need 2048 MiB/);
});

function budgetAfterLoading(loadedBytes: number): (owner: string, bytes: number) => string | null {
  const group = { sizes: () => [['loaded', loadedBytes] as const], sizeOf: () => 0 };
  const states = { group, transaction: { sizes: () => [], sizeOf: () => 0 } };
  const budget = new StateBudget({ maxBytes: 1_000, clock: new ManualClock(0), states, onRejected: () => undefined });
  return (owner, bytes) => budget.tryGrow(owner, { kind: 'group', id: owner, bytes });
}

test('loaded groups count toward the coordinator total', () => {
  const grow = budgetAfterLoading(1_400);
  assert.match(grow('alice', 200) ?? '', /use 1400 bytes/);
  assert.equal(grow('alice', 50), null);
});

test('a failover that doubles the state leaves room for small users, and a larger one still a little', () => {
  const grow = budgetAfterLoading(2_000);
  assert.equal(grow('alice', 100), null);
  assert.match(grow('alice', 100) ?? '', /100 of them for this user/);
  assert.equal(grow('bob', 50), null);
  assert.match(budgetAfterLoading(5_000)('alice', 16) ?? '', /use 5000 bytes/);
  assert.equal(budgetAfterLoading(5_000)('alice', 15), null);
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
