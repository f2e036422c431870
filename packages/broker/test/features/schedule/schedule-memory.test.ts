/** Tests the memory limits for new and for loading scheduled records, on a broker with 1 GiB. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Limits } from '@jackdaw/base';
import type { Writer } from '@jackdaw/schedule';
import { ScheduleMemory } from '../../../src/features/schedule/schedule-memory.ts';
import { ManualTimers } from '../../runtime/time/manual-timers.ts';

const mebibyte = 1024 * 1024;
const alice = { principal: 'User:alice', host: 'a' };
const bob = { principal: 'User:bob', host: 'a' };
const isMeasured = (): boolean => false;

function setUp() {
  const timers = new ManualTimers();
  const { clock } = timers;
  const limits = new Limits({ clock, heapBytes: 512 * mebibyte });
  const held = new Map<Writer, number>();
  const memory = new ScheduleMemory({ limits, heapBytes: 512 * mebibyte, clock, timers, sizes: () => held });
  return { timers, limits, held, memory };
}

test('one user can schedule ten million records, and others still can when that user is rejected', () => {
  const { held, memory } = setUp();
  held.set(alice, 20 * 9_000_000);
  assert.equal(memory.tryAdd({ writer: alice, bytes: 20 * 1_700_000, isMeasured }), null);
  const reason = memory.tryAdd({ writer: alice, bytes: 20 * 100_000, isMeasured });
  assert.match(reason ?? '', /214000000 bytes, and the limit is 214748364 bytes. Raise jackdaw.schedule.max.bytes/);
  assert.equal(memory.tryAdd({ writer: bob, bytes: 20 * 100_000, isMeasured }), null);
});

test('a partition loads beyond the pool, until the broker cannot hold it', () => {
  const { held, memory } = setUp();
  const load = (totalBytes: number, bytes: number): string | null => {
    held.set(alice, totalBytes);
    return memory.tryLoad(bytes, { bytes, writer: alice });
  };
  assert.equal(load(320 * mebibyte, 120 * mebibyte), null);
  assert.match(load(350 * mebibyte, 30 * mebibyte) ?? '', /need at least 31457280 bytes .* the broker can hold 357913941/);
});

test("a small user's partition is loaded although another user's partitions have filled the room for loading", () => {
  const { held, memory } = setUp();
  held.set(alice, 341 * mebibyte);
  assert.equal(memory.hasRoomFor({ bytes: mebibyte, writer: alice }), false);
  assert.equal(memory.hasRoomFor({ bytes: 11 * mebibyte, writer: bob }), false);
  assert.equal(memory.hasRoomFor({ bytes: 10 * mebibyte, writer: bob }), true);
  held.set(bob, 10 * mebibyte);
  assert.equal(memory.tryLoad(10 * mebibyte, { bytes: 10 * mebibyte, writer: bob }), null);
});

test('delivered records leave the pool although no further batch arrives', () => {
  const { timers, limits, held, memory } = setUp();
  held.set(alice, mebibyte);
  assert.equal(memory.tryLoad(mebibyte, { bytes: mebibyte, writer: alice }), null);
  timers.pass(1_000);
  assert.equal(limits.ledgerOf('scheduledRecords').used, mebibyte);
  held.clear();
  timers.pass(1_000);
  assert.equal(limits.ledgerOf('scheduledRecords').used, 0);
});
