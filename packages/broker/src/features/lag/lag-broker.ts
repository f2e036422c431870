/** The parts of the broker that lag measurement and the chart history need. */
import type { Limits, NodeId, Timers } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import type { GroupService } from '../../core/groups/group-service.ts';
import type { PeerClient } from '../../core/peers/peer-client.ts';
import type { ReplicaManager } from '../../core/replica/replica-manager.ts';
import type { TrafficCounters } from '../../core/replica/traffic-counters.ts';
import type { ShareStateService } from '../../core/share-state/share-state-service.ts';
import type { MeasuringBroker } from './measure-offsets.ts';

export interface LagBroker extends MeasuringBroker {
  readonly nodeId: NodeId;
  readonly timers: Timers;
  readonly limits: Limits;
  readonly image: () => MetadataImage;
  readonly replicas: Pick<ReplicaManager, 'get' | 'partitions'>;
  readonly traffic: Pick<TrafficCounters, 'seenOf' | 'isCounted' | 'total'>;
  readonly groups: Pick<GroupService, 'shards' | 'jumps' | 'now' | 'takeMemoryShortage'>;
  readonly shareStates: Pick<ShareStateService, 'positions'>;
  readonly peers: Pick<PeerClient, 'call'>;
  /** Returns a share group's `share.auto.offset.reset`. */
  readonly shareOffsetResetOf: (groupId: string) => string;
  readonly onError: (error: unknown) => void;
}

/** The timeout of a request to another broker. The partitions that it covers then have an unknown lag. */
export const peerTimeoutMs = 3_000;

/**
 * The maximum number of groups whose lag is measured, and of histories in each table. One of either costs about as much as four
 * partitions of the `lagPartitions` limit.
 */
export function maxTrackedOf({ limits }: Pick<LagBroker, 'limits'>): number {
  return Math.ceil(limits.valueOf('lagPartitions') / 4);
}
