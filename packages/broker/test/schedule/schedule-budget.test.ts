/** Tests the memory limit for scheduled records. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ScheduleBudget } from '../../src/schedule/schedule-budget.ts';

test('loading a partition counts the batches accepted since the last measurement', () => {
  const writer = { principal: 'User:alice', host: '127.0.0.1' };
  let heldBytes = 0;
  const budget = new ScheduleBudget({
    clock: { monotonicMs: () => 0, wallMs: () => 0 },
    maxBytes: 100_000,
    sizes: () => [[writer, heldBytes]],
  });
  assert.equal(budget.tryAdd({ writer, bytes: 80_000, isMeasured: () => heldBytes > 0 }), null);
  heldBytes = 160_000;
  assert.match(
    budget.tryLoad(80_000, { bytes: 80_000, writer }) ?? '',
    /need at least 80000 bytes of memory, other partitions use 80000/,
  );
});

test("a small user's partition is loaded although another user's partitions have filled the room for loading", () => {
  const [flood, alice] = [
    { principal: 'User:flood', host: 'a' },
    { principal: 'User:alice', host: 'a' },
  ];
  const clock = { monotonicMs: () => 0, wallMs: () => 0 };
  const budget = new ScheduleBudget({ clock, maxBytes: 100_000, sizes: () => [[flood, 124_900]] });
  assert.equal(budget.hasRoomFor({ bytes: 1_000, writer: flood }), false);
  assert.equal(budget.hasRoomFor({ bytes: 7_000, writer: alice }), false);
  assert.equal(budget.hasRoomFor({ bytes: 6_000, writer: alice }), true);
  assert.equal(budget.tryLoad(6_000, { bytes: 6_000, writer: alice }), null);
});
