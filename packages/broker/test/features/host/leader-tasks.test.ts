/** Tests that leader tasks run exactly while this broker leads their partition in one epoch, and their topic uses the feature. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import type { PartitionLeader } from '@jackdaw/replication';
import { LeaderTasks, runWhileLeader } from '../../../src/features/host/leader-tasks.ts';
import { Partition } from '../../../src/core/replica/partition.ts';

function fixture() {
  const state = { leader: 1, leaderEpoch: 0, partitionEpoch: 0, replicas: [1], isr: [1] };
  const desired = { state, isRecovering: false, isLost: false, isOnlyCandidate: false, directoryId: null };
  const host = { clock: new ManualClock(), onCorrupt: () => undefined, onStorageFailure: () => undefined };
  const replica = new Partition({ topicName: 't', topicId: 'id', partition: 0 }, desired, host);
  const events: string[] = [];
  const topic: { key: string | null } = { key: 'a' };
  const tasks = new LeaderTasks({
    keyOf: () => topic.key,
    start: ({ leader }, key: string) => {
      const name = `${key}${leader.leaderEpoch}`;
      events.push(`start ${name}`);
      return { onHighWatermark: () => void events.push(`wake ${name}`), abort: () => void events.push(`abort ${name}`) };
    },
  });
  /** Becomes the leader in this epoch, or resigns if it is null. */
  const lead = (leaderEpoch: number | null): void => {
    const leader = { leaderEpoch, highWatermark: 0 } as PartitionLeader;
    replica.changeRole(leaderEpoch === null ? { kind: 'none' } : { kind: 'leader', leader });
    tasks.refresh(replica);
  };
  return { replica, events, topic, tasks, lead };
}

test('a task is aborted at the end of its leader epoch, before the next one starts', () => {
  const { replica, events, tasks, lead } = fixture();
  lead(1);
  tasks.refresh(replica);
  lead(2);
  replica.notifyHighWatermark();
  lead(null);
  replica.notifyHighWatermark();
  assert.deepEqual(events, ['start a1', 'abort a1', 'start a2', 'wake a2', 'abort a2']);
  assert.equal(tasks.get(replica), null);
});

test('a task restarts when its key changes, and stops when the topic no longer uses the feature', () => {
  const { replica, events, topic, tasks, lead } = fixture();
  lead(1);
  topic.key = 'b';
  tasks.refreshRunning();
  topic.key = null;
  tasks.refresh(replica);
  lead(2);
  assert.deepEqual(events, ['start a1', 'abort a1', 'start b1', 'abort b1']);
});

test('closing aborts the running tasks, and no new one starts', () => {
  const { events, tasks, lead } = fixture();
  lead(1);
  tasks.close();
  lead(2);
  assert.deepEqual(events, ['start a1', 'abort a1']);
});

test('a task that has detached itself is not aborted', () => {
  const { replica, topic, lead } = fixture();
  topic.key = null;
  lead(1);
  const aborted: string[] = [];
  const leadership = { replica, leader: replica.leader as PartitionLeader };
  runWhileLeader(leadership, { abort: () => void aborted.push('attached') });
  runWhileLeader(leadership, { abort: () => void aborted.push('detached') })();
  lead(2);
  lead(3);
  assert.deepEqual(aborted, ['attached']);
});
