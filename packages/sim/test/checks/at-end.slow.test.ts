/**
 * Tests that the end-of-run checks detect a cluster that has not converged.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { segmentPath } from '../../src/checks/segment-path.ts';
import { assertCheckFails } from './fakes.ts';
import { stubProperty, withSmallCluster, type SmallCluster } from './small-cluster.ts';

const cases: readonly (readonly [title: string, check: string, harm: (small: SmallCluster) => void])[] = [
  [
    'two active controllers',
    'OneController',
    ({ cluster }) => {
      const follower = cluster.nodes.find((node) => node !== cluster.controller)?.services?.quorum;
      if (follower !== undefined) stubProperty(follower, 'softState', { ...follower.softState, role: 'leader' });
    },
  ],
  [
    'a node that is behind with the metadata',
    'AllImagesEqual',
    ({ cluster }) => {
      const image = cluster.nodes.find((node) => node !== cluster.controller)?.services?.image();
      if (image !== undefined) image.appliedIndex--;
    },
  ],
  [
    'a high watermark below the log end',
    'FullyReplicated',
    ({ replicas: [, { localReplica, log }] }) => stubProperty(localReplica, 'highWatermark', log.logEndOffset - 1),
  ],
  [
    'a replica that the metadata does not place there',
    'NoStrayReplicas',
    ({ cluster, replicas: [{ node, localReplica }] }) => {
      const registration = cluster.image?.partition(localReplica.topicId, localReplica.partition);
      if (registration !== null && registration !== undefined) stubProperty(registration, 'replicas', [node.id]);
    },
  ],
  [
    'a group that is still rebalancing',
    'GroupsAtRest',
    ({ replicas: [{ node }] }) => {
      const groups = node.services?.groups;
      if (groups === undefined) return;
      const shard = {
        isActive: true,
        counts: () => ({ pendingAppends: 0 }),
        groups: () => [{ groupId: 'g', state: 'PreparingRebalance' }],
      };
      stubProperty(groups, 'shards', () => [shard] as unknown as ReturnType<typeof groups.shards>);
    },
  ],
  ['a partition below min.insync.replicas', 'FullyReplicated', ({ leader }) => stubProperty(leader, 'isUnderMinIsr', true)],
  ['a produce request that nobody has answered', 'NothingWaits', ({ leader }) => stubProperty(leader, 'waitingProducers', 1)],
  [
    'a replica that does not know a producer (C1)',
    'ProducersEqual',
    ({ replicas: [, { log }] }) => {
      const known = log.activeProducers();
      assert.ok(known.length > 0, 'somebody has written with a sequence');
      stubProperty(log, 'activeProducers', () => known.slice(1));
    },
  ],
  [
    'a replica whose log differs in one byte',
    'LogsByteEqual',
    ({ replicas: [, { node, log }] }) => {
      node.disk.flipBit(segmentPath(log.directory, log.activeSegmentBaseOffset), 8 * 70);
    },
  ],
];

for (const [title, check, inject] of cases) {
  test(`${title}: detected by ${check}`, () =>
    withSmallCluster((cluster) => {
      inject(cluster);
      assertCheckFails(check, () => cluster.atEnd());
    }));
}
