/** Converts the state of a cluster into the input of the balancer's planner, so that tools plan what the controller would do. */
import {
  brokerBalanceRole,
  layoutPartition,
  repairsAutomatically,
  targetReplicaCountOf,
  unknownMachine,
  type BalanceGoals,
  type Layout,
  type LayoutBroker,
  type LayoutTopic,
  type Steps,
} from '@jackdaw/metadata';
import { partitionKey } from '../records.ts';
import type { DescribedBroker } from './cluster-info.ts';
import type { OngoingReassignment } from './reassignments.ts';

export interface PlacementBroker extends Pick<DescribedBroker, 'nodeId' | 'rack' | 'machine' | 'instance' | 'isFenced'> {
  /** True if all of the broker's online log directories are cordoned. */
  readonly isCordoned: boolean;
  /** Null if the broker does not report its disk capacity. */
  readonly disk: LayoutBroker['disk'];
}

export interface PlacementTopic {
  readonly name: string;
  readonly topicId: string;
  readonly partitions: readonly {
    readonly partition: number;
    readonly replicas: readonly number[];
    readonly isr: readonly number[];
    readonly leaderId: number;
  }[];
}

/** Where the replicas are, and where they may go. */
export interface Placement extends BalanceGoals {
  readonly brokers: readonly PlacementBroker[];
  readonly topics: readonly PlacementTopic[];
  readonly ongoing: readonly Pick<OngoingReassignment, 'topic' | 'partition' | 'adding' | 'removing'>[];
  /** The size in bytes of each partition's largest replica, keyed by `partitionKey`. */
  readonly sizes: ReadonlyMap<string, number>;
  /** The replication factor up to which each topic grows with the cluster, by name. Other topics may be omitted. */
  readonly replicaFactors: ReadonlyMap<string, number>;
}

/** Yields after each topic. */
export function* layoutInSteps(placement: Placement): Steps<Layout> {
  const { brokers, ongoing, sizes, replicaFactors } = placement;
  const isRepairing = repairsAutomatically(placement);
  const registered = brokers.map(({ nodeId, rack, machine, instance, isFenced, isCordoned, disk }): LayoutBroker => {
    const part = brokerBalanceRole(nodeId, { isOpen: !isFenced && !isCordoned }, placement);
    return { id: nodeId, rack, machine, instance, part, isAway: isFenced && !isCordoned, disk };
  });
  const moving = new Map(ongoing.map((one) => [partitionKey(one.topic, one.partition), one]));
  const unregistered = new Set<number>();
  const topics: LayoutTopic[] = [];
  for (const topic of placement.topics) {
    const targetReplicaCount = targetReplicaCountOf(topic.name, replicaFactors.get(topic.name) ?? 0, placement);
    const partitions = topic.partitions.map(({ partition, replicas, isr, leaderId }) => {
      for (const id of replicas) unregistered.add(id);
      const key = partitionKey(topic.name, partition);
      const { adding = [], removing = [] } = moving.get(key) ?? {};
      const registration = { replicas, isr, leader: leaderId, addingReplicas: adding, removingReplicas: removing };
      return layoutPartition(registration, { partitionId: partition, targetReplicaCount, sizeBytes: sizes.get(key) ?? 0 });
    });
    topics.push({ id: topic.topicId, name: topic.name, partitions });
    yield;
  }
  for (const { id } of registered) unregistered.delete(id);
  const closed = [...unregistered].map((id): LayoutBroker => ({ id, rack: null, ...unknownMachine, part: 'closed', disk: null }));
  return { brokers: isRepairing ? registered : [...registered, ...closed], topics };
}
