/** Tests the visible end of a delayed partition across role changes, truncations and config changes (A28). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DelayedEnd, ExposedEnd } from '../src/index.ts';

function delayedEnd(storedDueOffset: number | null, isLeader = true) {
  const replica = { isLeader, logStartOffset: 0, highWatermark: 10, logEndOffset: 10 };
  const writes: number[] = [];
  const end = new DelayedEnd({ replica, storedDueOffset, store: (offset) => writes.push(offset), onVisible: () => undefined });
  return { end, replica, writes };
}

test('a new leader reports no end until it has shown everything that its predecessor may have shown', () => {
  const { end } = delayedEnd(6);
  end.onRoleChanged();
  end.show(5);
  assert.equal(end.offset, null);
  end.show(6);
  assert.equal(end.offset, 6);
});

test('without a stored due offset, the first search bounds what earlier leaders may have shown', () => {
  const { end, writes } = delayedEnd(null);
  end.onRoleChanged();
  assert.deepEqual([end.offset, end.needsSearch], [null, true]);
  assert.equal(end.onDue(4), true);
  assert.deepEqual([end.offset, end.shownOffset, writes], [null, 4, [4]]);
  assert.equal(end.onDue(4), false);
});

test('a follower knows no end before its leader reports one, and adopts only offsets that its log has', () => {
  const { end } = delayedEnd(3, false);
  assert.equal(end.offset, null);
  end.learn({ dueOffset: 12, visibleOffset: 11 });
  assert.deepEqual(end.ends, { dueOffset: 10, visibleOffset: 10 });
});

test('a truncation lowers the offsets, also against a write that completes later', () => {
  const { end, replica, writes } = delayedEnd(0, false);
  end.learn({ dueOffset: 9, visibleOffset: 8 });
  replica.logEndOffset = 5;
  end.onTruncated();
  end.onStored(9);
  assert.deepEqual([end.ends, end.storedDueOffset, writes], [{ dueOffset: 5, visibleOffset: 5 }, 5, [9, 5]]);
});

test('showing a record that is not due breaks an invariant', () => {
  assert.throws(() => delayedEnd(2).end.show(3), /before it is due/);
});

test('a new delay starts from what was exposed without one, and from the offsets of a leader that already has it', () => {
  const exposed = new ExposedEnd();
  assert.deepEqual(exposed.initialEnds(4), []);
  exposed.onLeaderPush(null, 6);
  exposed.onLeaderPush({ dueOffset: 8, visibleOffset: 7 }, 9);
  assert.deepEqual(exposed.initialEnds(4), [
    { dueOffset: 6, visibleOffset: 4 },
    { dueOffset: 8, visibleOffset: 7 },
  ]);
  exposed.onTruncated(5);
  assert.deepEqual(exposed.initialEnds(9), [{ dueOffset: 5, visibleOffset: 5 }]);
});

test('A28: a follower that applies a delay late shows no more than its leader, unless it has become the leader', () => {
  const exposed = new ExposedEnd();
  const visibleEnd = () => Math.max(...exposed.initialEnds(29).map(({ visibleOffset }) => visibleOffset));
  exposed.onLeaderPush(null, 29);
  exposed.onLeaderPush({ dueOffset: 29, visibleOffset: 28 }, 29);
  assert.equal(visibleEnd(), 28);
  exposed.onUndelayedLeader(29);
  assert.equal(visibleEnd(), 29);
});
