/** The pools and ceilings of a broker: defaults, configs, and the total that pools borrow from. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatAmount, Limits, limitTable, ManualClock, type Limit, type PoolName } from '../src/index.ts';

const mebibyte = 1024 * 1024;
const memoryPools = Object.entries<Limit>(limitTable)
  .filter(([, row]) => row.kind === 'pool' && row.memory !== undefined)
  .map(([name]) => name as PoolName);

function limitsOf(memoryMib: number, settings = new Map<string, number>(), clock = new ManualClock()): Limits {
  const memoryBytes = memoryMib * mebibyte;
  return new Limits({ clock, memoryBytes, heapBytes: memoryBytes / 2, setting: (key) => settings.get(key) ?? null });
}

test('each pool alone can reach its default', () => {
  for (const memoryMib of [256, 512, 1_024, 2_048, 8_192, 24_576]) {
    const limits = limitsOf(memoryMib);
    for (const name of memoryPools) assert.equal(limits.ledgerOf(name).capacity, limits.valueOf(name), `${name}, ${memoryMib}`);
  }
});

test('all pools together stay within the total, and none is left without memory', () => {
  for (const order of [memoryPools, memoryPools.toReversed()]) {
    const limits = limitsOf(1_024);
    const ledgers = order.map((name) => limits.ledgerOf(name));
    for (const ledger of ledgers) ledger.add('alice', ledger.free);
    assert.ok(ledgers.reduce((sum, { used }) => sum + used, 0) <= limits.totalBytes);
    assert.ok(ledgers.every(({ used }) => used >= 4 * mebibyte));
  }
});

test('a pool gets its memory back when another releases it, and a configured pool never loses it', () => {
  const settings = new Map<string, number>();
  const limits = limitsOf(1_024, settings);
  const groups = limits.ledgerOf('coordinatorState');
  limits.ledgerOf('producerState').add('alice', 2_000 * mebibyte);
  assert.ok(groups.capacity < limits.valueOf('coordinatorState'));
  assert.match(limits.explain('coordinatorState'), /while other pools use .* Raise jackdaw\.coordinator\.max\.bytes/);
  settings.set('jackdaw.coordinator.max.bytes', 900 * mebibyte);
  limits.refresh();
  assert.equal(groups.capacity, 900 * mebibyte);
  settings.clear();
  limits.refresh();
  limits.ledgerOf('producerState').set('alice', 0);
  assert.equal(groups.capacity, limits.valueOf('coordinatorState'));
});

test('pools cannot borrow the memory that a cache holds', () => {
  const limits = limitsOf(1_024);
  const reportHeld = limits.addCache();
  const groups = limits.ledgerOf('coordinatorState');
  limits.ledgerOf('requestMemory').set('alice', limits.totalBytes / 2);
  const capacity = groups.capacity;
  reportHeld(200 * mebibyte);
  assert.ok(groups.capacity < capacity);
  reportHeld(0);
  assert.equal(groups.capacity, capacity);
});

test('a ceiling reports the largest amount of the last ten minutes', () => {
  const clock = new ManualClock();
  const limits = limitsOf(1_024, new Map([['jackdaw.max.batch.bytes', 2_000_000]]), clock);
  const used = () => limits.usage().find(({ name }) => name === 'batchBytes')?.used;
  assert.deepEqual([limits.admits('batchBytes', 2_000_001), limits.admits('batchBytes', 1_000_000)], [false, true]);
  assert.equal(used(), 2_000_001);
  clock.advance(10 * 60_000);
  limits.admits('batchBytes', 1_000_000);
  assert.equal(used(), 1_000_000);
});

test('amounts are formatted with their unit', () => {
  assert.deepEqual(
    [
      formatAmount(64 * mebibyte, 'bytes'),
      formatAmount(400, 'bytes'),
      formatAmount(1_234_567, 'count'),
      formatAmount(6_000, 'ms'),
    ],
    ['64 MiB', '400 bytes', '1,234,567', '6 s'],
  );
});
