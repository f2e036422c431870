/**
 * Tests the check that a replica joins the ISR only on the basis of progress that it reported under its current broker epoch.
 */
import { test } from 'node:test';
import assert from 'node:assert/strict';
import type { PartitionRegistration } from '@jackdaw/metadata';
import type { PartitionLeader } from '@jackdaw/replication';
import { GhostPartition } from '../../src/checks/ghost-partition.ts';
import { expectJoins } from '../../src/checks/joins.ts';
import { assertCheckFails } from './fakes.ts';

/**
 * Builds a partition in which node 2 joined the ISR with broker epoch 7. `reported` is the broker epoch that node 2 sent in its
 * earlier fetch.
 */
function joinedAfter(reported: number): GhostPartition {
  const ghost = new GhostPartition({ topicName: 't', partition: 0 }, {} as PartitionRegistration, 1);
  const leader = { follower: () => ({ brokerEpoch: reported }) } as unknown as PartitionLeader;
  ghost.leaders.set(3, { leader, label: 'node 1, start 1' });
  ghost.joined.push({ id: 2, leaderEpoch: 3, brokerEpoch: 7 });
  return ghost;
}

test('a replica that joins the ISR on progress from before its restart is detected (JoinsByOwnReport, A14)', () => {
  assertCheckFails('JoinsByOwnReport', () => expectJoins(joinedAfter(5)));
});

test('a join passes if the reported broker epoch is current, newer or unknown, and is checked only once', () => {
  for (const reported of [7, 9, -1]) {
    const ghost = joinedAfter(reported);
    expectJoins(ghost);
    assert.equal(ghost.joined.length, 0);
  }
});
