/** Tests when a follower reports its position: immediately, or in a batch if many syncs are pending. */
import { ManualClock } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PartitionFollower } from '@jackdaw/replication';
import type { Partition } from '../../../src/core/replica/partition.ts';
import { fullVisibility } from '../../../src/core/replica/visibility.ts';
import { LeaderLink, type TransportEvents, maxOpensInMessage } from '../../../src/core/replica/leader-link.ts';
import type { FollowerMessage } from '../../../src/runtime/rpc/messages.ts';

function newLink(partitions: number) {
  const state = { waitingSyncs: 0, fetchOffset: 0 };
  const written: FollowerMessage[] = [];
  const deferred: (() => void)[] = [];
  const timers = new Set<() => void>();
  const connections: TransportEvents[] = [];
  const wrongStarts: number[] = [];
  const link = new LeaderLink({
    clock: new ManualClock(0, 0),
    scheduler: {
      defer: (callback) => void deferred.push(callback),
      setTimer: (_delayMs, callback) => {
        timers.add(callback);
        return { cancel: () => void timers.delete(callback) };
      },
    },
    leaderId: 1,
    maxRetryMs: 1_000,
    hello: () => ({ clusterId: 'c', brokerId: 2, brokerEpoch: 1 }),
    connect: (events) => {
      connections.push(events);
      return { write: (message) => void written.push(message), cancel: () => undefined };
    },
    append: () => undefined,
    onTruncated: () => undefined,
    mayTruncate: () => true,
    beforeRecopy: () => undefined,
    onWrongStart: (_, leaderStartOffset) => void wrongStarts.push(leaderStartOffset),
    onFailure: () => undefined,
    onStreamEnd: () => undefined,
    pauseAfter: () => 0,
  });
  const position = () => ({ fetchOffset: state.fetchOffset, durableOffset: state.fetchOffset, logStartOffset: 0 });
  const follower = { position } as unknown as PartitionFollower;
  const replicas = Array.from({ length: partitions }, (_, partition): Partition => {
    const log = {
      get waitingSyncs() {
        return state.waitingSyncs;
      },
    };
    return { topicId: 't', partition, log, visibility: fullVisibility } as unknown as Partition;
  });
  for (const partition of replicas) link.follow(partition, follower);
  const turn = (): void => deferred.splice(0).forEach((callback) => callback());
  const fire = (): void => {
    for (const callback of timers) {
      timers.delete(callback);
      callback();
    }
  };
  turn();
  written.length = 0;
  return { link, follower, localReplicas: replicas, state, written, timers, turn, fire, connections, wrongStarts };
}

/** Returns the handles whose positions each message reported. */
function reportedHandles(written: readonly FollowerMessage[]): number[][] {
  return written.map(({ positions }) => (positions ?? []).map(({ handle }) => handle));
}

test('a position is reported in the same event-loop turn in which the records became durable', () => {
  const { link, localReplicas: replicas, written, timers, turn } = newLink(2);
  for (const partition of replicas) link.onDurable(partition);
  turn();
  assert.deepEqual([reportedHandles(written), timers.size], [[[1, 2]], 0]);
});

test('positions are batched while many logs are waiting for a sync', () => {
  const { link, localReplicas: replicas, state, written, timers, turn, fire } = newLink(3);
  state.waitingSyncs = 100;
  for (const partition of replicas) {
    link.onDurable(partition);
    turn();
  }
  assert.deepEqual([reportedHandles(written), timers.size], [[], 1]);
  fire();
  assert.deepEqual([reportedHandles(written), timers.size], [[[1, 2, 3]], 0]);
});

test('an immediate report includes the batched positions', () => {
  const { link, localReplicas: replicas, state, written, turn, fire } = newLink(2);
  const [one, other] = replicas as [Partition, Partition];
  state.waitingSyncs = 100;
  link.onDurable(one);
  state.waitingSyncs = 0;
  link.onDurable(other);
  turn();
  assert.deepEqual(reportedHandles(written), [[1, 2]]);
  fire();
  assert.equal(written.length, 1);
});

test('thousands of partitions are opened in several messages, skipping unfollowed ones', () => {
  const { link, localReplicas: replicas, written, turn } = newLink(maxOpensInMessage + 2);
  const [last, other] = [replicas.at(-1) as Partition, replicas.at(-2) as Partition];
  link.unfollow(last);
  link.onDurable(other);
  turn();
  turn();
  assert.deepEqual(
    written.map(({ open, close, positions }) => [open?.map(({ partition }) => partition), close, positions]),
    [[[other.partition], [], []]],
  );
});

test('closing a link cancels its timers', () => {
  const { link, localReplicas: replicas, state, timers } = newLink(1);
  state.waitingSyncs = 100;
  link.onDurable(replicas[0] as Partition);
  link.close();
  assert.equal(timers.size, 0);
});

test("an unconfirmed log start offset is wrong if it is above the leader's, and is confirmed otherwise", () => {
  for (const leaderStartOffset of [0, 50]) {
    const { localReplicas: replicas, connections, wrongStarts } = newLink(1);
    const log = { logStartOffset: 50, hasUnconfirmedStart: true, confirmStart: () => (log.hasUnconfirmedStart = false) };
    Object.assign(replicas[0] as Partition, { log });
    const bounds = { logStartOffset: leaderStartOffset, highWatermark: 80, logEndOffset: 80 };
    connections[0]?.onPush([
      {
        handle: 1,
        error: ErrorCode.NONE,
        ...bounds,
        diverging: null,
        batches: [],
        producers: null,
        delivery: null,
        arrivalTimes: null,
      },
    ]);
    assert.deepEqual([wrongStarts, log.hasUnconfirmedStart], leaderStartOffset === 0 ? [[0], true] : [[], false]);
  }
});

test('a truncation is postponed while the disk is stalled', () => {
  const { follower, localReplicas: replicas, connections, fire, turn } = newLink(1);
  let truncations = 0;
  Object.assign(follower, { planTruncation: () => ({ offset: 0 }), truncate: () => truncations++ });
  const bounds = { logStartOffset: 0, highWatermark: 0, logEndOffset: 0 };
  const diverging = { leaderEpoch: 0, endOffset: 0 };
  for (const handle of [1, 2]) {
    Object.assign(replicas[0] as Partition, { log: { isDiskStalled: handle === 1 } });
    connections[0]?.onPush([
      { handle, error: ErrorCode.NONE, ...bounds, diverging, batches: [], producers: null, delivery: null, arrivalTimes: null },
    ]);
    assert.equal(truncations, handle - 1);
    fire();
    turn();
  }
});
