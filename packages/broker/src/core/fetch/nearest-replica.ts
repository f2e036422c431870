/**
 * Follower fetching (KIP-392): the leader redirects consumers to a replica in their rack, and that follower serves them.
 *
 * Kafka's followers serve any consumer. Here a follower does so only while it is in sync and in contact with the controller, so
 * that consumers do not wait on a stale replica. A client that sends no leader epoch may have come only because this broker
 * used to be the leader. It is served if rack-aware selection is enabled, and otherwise redirected to the leader.
 */
import { sometimes, type NodeId } from '@jackdaw/base';
import type { TopicImage } from '@jackdaw/metadata';
import { replicaInRack, type PartitionFollower, type PartitionLeader, type ReadableReplica } from '@jackdaw/replication';
import { endpointOf, type LeaderPartition } from '../replica/topic-lookup.ts';
import type { ReadingBroker } from './reading-broker.ts';
import type { Partition } from '../replica/partition.ts';
import type { FetchPartition } from './fetch-partitions.ts';

/** The values of `replica.selector.class` that enable rack-aware selection, including Kafka's class name. */
const rackAwareSelectors: ReadonlySet<string | null> = new Set([
  'rack-aware',
  'org.apache.kafka.common.replica.RackAwareReplicaSelector',
]);

/** A partition that can be read here, with its current role. Data read under one role is never served under another (A20). */
export interface ReadablePartition {
  readonly replica: Partition;
  readonly role: PartitionLeader | PartitionFollower;
}

/** The location of a consumer that supports preferred read replicas. */
export interface ConsumerLocation {
  /** The consumer's `client.rack`, or '' if it has none. */
  readonly rack: string;
  /** The listener through which the consumer reaches the brokers. */
  readonly listenerName: string;
}

export function choosesByRack({ config }: Pick<ReadingBroker, 'config'>): boolean {
  return rackAwareSelectors.has(config.view.string('replica.selector.class'));
}

/** Returns the consumer's preferred read replica, or null if it should keep reading from this leader. */
export function nearestReplica(
  broker: ReadingBroker,
  { leader }: LeaderPartition,
  { rack, listenerName, fetchOffset }: ConsumerLocation & { readonly fetchOffset: number },
): NodeId | null {
  if (rack === '' || !choosesByRack(broker)) return null;
  const image = broker.image();
  const followers: ReadableReplica[] = [];
  for (const nodeId of leader.committedIsr) {
    const progress = leader.follower(nodeId);
    const endpoint = endpointOf(image, nodeId, listenerName);
    if (progress === undefined || endpoint === null || !image.isActiveBroker(nodeId)) continue;
    const { fetchOffset: logEndOffset, logStartOffset, lastCaughtUpMs } = progress;
    const hasOffset = logStartOffset <= fetchOffset && fetchOffset <= logEndOffset;
    if (hasOffset) followers.push({ nodeId, rack: endpoint.rack, logEndOffset, lastCaughtUpMs });
  }
  const nearest = replicaInRack(rack, { leaderRack: image.brokers.get(broker.nodeId)?.rack ?? null, followers });
  if (nearest !== null) sometimes('broker: consumer sent to a replica in its rack');
  return nearest;
}

/** Returns the local follower replica if consumers may read from it, or null. The caller has already checked the leader epoch. */
export function followedPartition(
  broker: ReadingBroker,
  topic: TopicImage,
  requested: Pick<FetchPartition, 'partition' | 'currentLeaderEpoch'>,
): ReadablePartition | null {
  const replica = broker.replicas.getById(topic.id, requested.partition);
  const follower = replica?.follower ?? null;
  if (replica === undefined || follower === null) return null;
  if (requested.currentLeaderEpoch < 0 && !choosesByRack(broker)) return null;
  if (!replica.desired.state.isr.includes(broker.nodeId) || broker.lifecycle.isOutOfTouch) return null;
  sometimes('broker: consumer reads from a follower');
  return { replica, role: follower };
}
