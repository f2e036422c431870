/** Tests which stalled partitions make a group `slow`, and which make it `stuck`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultStuckAfterMs, warningsOf } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { PartitionLag } from '../../../src/features/lag/partition-lag.ts';
import { markWaitingPartitions } from '../../../src/features/lag/waiting-partitions.ts';

const startMs = 1_800_000_000_000;
const minuteMs = 60_000;

interface Scenario {
  readonly minutes: number;
  /** The owners of partition 0, which never moves, and of partition 1. */
  readonly owners: readonly (string | null)[];
  /** Returns the offset in partition 1, whose records were written a second apart from `startMs` on. */
  readonly offsetAt: (seconds: number) => number;
}

/** Measures the group every ten seconds, and returns the last warnings of partition 0. */
function warningsAfter({ minutes, owners, offsetAt }: Scenario): string[] {
  let partitions: PartitionLag[] = [];
  let context = { isShare: false, wallMs: startMs, monotonicMs: 0 };
  for (let nowMs = 10_000; nowMs <= minutes * minuteMs; nowMs += 10_000) {
    const previous = partitions;
    context = { isShare: false, wallMs: startMs + nowMs, monotonicMs: nowMs };
    partitions = [0, offsetAt(nowMs / 1_000)].map((offset, partition) => {
      const lag = new PartitionLag({ topic: 'orders', partition, offset, finished: 0 }, previous[partition]);
      const log = { startOffset: 0, endOffset: nowMs / 1_000, timestampMs: startMs + offset * 1_000 };
      lag.take({ ...log, errorCode: ErrorCode.NONE, retentionUsed: 0, expiresInMs: -1, hasRunningJob: false }, nowMs);
      return lag;
    });
    markWaitingPartitions({ ...context, partitions }, () => (_topic, partition) => owners[partition] ?? null);
  }
  return warningsOf((partitions[0] ?? assert.fail()).lag(context), true, defaultStuckAfterMs);
}

const slowly = (seconds: number): number => Math.floor(seconds / 10);

test('a partition whose consumer works slowly through another one is slow, not stuck', () => {
  assert.deepEqual(warningsAfter({ minutes: 4, owners: ['a', 'a'], offsetAt: slowly }), []);
  for (const minutes of [6, 60]) assert.deepEqual(warningsAfter({ minutes, owners: ['a', 'a'], offsetAt: slowly }), ['slow']);
});

test('a consumer that commits only at the end of each batch is slow too', () => {
  const offsetAt = (seconds: number): number => 20 * Math.floor(seconds / 240);
  assert.deepEqual(warningsAfter({ minutes: 15, owners: ['a', 'a'], offsetAt }), ['slow']);
});

test('a partition is stuck if its consumer keeps up with another one', () => {
  assert.deepEqual(warningsAfter({ minutes: 6, owners: ['a', 'a'], offsetAt: (seconds) => seconds - 5 }), ['stuck']);
});

test('a partition is stuck once its stall outgrows the lag in the other one', () => {
  const offsetAt = (seconds: number): number => Math.max(0, seconds - 120);
  assert.deepEqual(warningsAfter({ minutes: 10, owners: ['a', 'a'], offsetAt }), ['stuck']);
});

test('a partition is stuck if the progress is that of another member, or the owners are unknown', () => {
  assert.deepEqual(warningsAfter({ minutes: 6, owners: ['a', 'b'], offsetAt: slowly }), ['stuck']);
  assert.deepEqual(warningsAfter({ minutes: 6, owners: [null, null], offsetAt: slowly }), ['stuck']);
});

test('a slow consumer is stuck five minutes after its last commit', () => {
  const offsetAt = (seconds: number): number => slowly(Math.min(seconds, 300));
  assert.deepEqual(warningsAfter({ minutes: 9, owners: ['a', 'a'], offsetAt }), ['slow']);
  assert.deepEqual(warningsAfter({ minutes: 11, owners: ['a', 'a'], offsetAt }), ['stuck']);
});

test('a stall that an older broker reports is stuck', () => {
  const lag = {
    stalledMs: 6 * minuteMs,
    blockedMs: -1,
    retentionUsed: 0,
    deletedRecords: 0,
    skippedRecords: 0,
    pendingReplayRecords: -1,
    offsetsBeyondEnd: 0,
  };
  assert.deepEqual(warningsOf(lag, true, defaultStuckAfterMs), ['stuck']);
});
