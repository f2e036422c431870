/**
 * The immutable values that make up a metadata image: topics, brokers and config resources.
 */

import type { NodeId, RaftIndex } from '@jackdaw/base';
import type { AccessImage } from './access/access-image.ts';
import type { MirrorImage } from './mirrors/mirror-image.ts';
import type { PartitionRegistration } from './partition-registration.ts';
import type { BrokerEndpoint, BrokerFeature, FileSetting } from './records.ts';
import type { TierImage } from './tier-image.ts';
import type { BrokerLocation } from './topology.ts';

export interface TopicImage {
  readonly id: string;
  readonly name: string;
  /** Keys are 0, 1, 2, … without gaps. */
  readonly partitions: ReadonlyMap<number, PartitionRegistration>;
  /** Set if no one chose the replication factor. The balancer then adds replicas when the cluster grows. */
  readonly growsWithCluster?: true;
}

export interface BrokerRegistration extends BrokerLocation {
  readonly brokerId: NodeId;
  readonly incarnationId: string;
  /** Raft index of the entry that registered this incarnation; a broker is caught up once it has applied it. */
  readonly brokerEpoch: number;
  readonly endPoints: readonly BrokerEndpoint[];
  readonly features: readonly BrokerFeature[];
  /** Null until the broker has reported its config file, which it does from `jackdaw.version` 8. */
  readonly fileSettings: readonly FileSetting[] | null;
  /** A fenced broker leads no partitions, is in no ISR and is hidden from clients. */
  readonly fenced: boolean;
  readonly inControlledShutdown: boolean;
  readonly logDirs: readonly string[];
  /** Also has the missing directories that still hold replicas (log-dir-paths.ts). Empty below `jackdaw.version` 8. */
  readonly logDirPaths: readonly { readonly id: string; readonly path: string; readonly isConfigured: boolean }[];
  readonly cordonedLogDirs: readonly string[] | null;
  /** Set while the broker keeps replicating, but leads and joins ISRs only where no other replica can. */
  readonly sideline: Sideline | null;
}

export type SidelineReason = 'disk' | 'link' | 'silent' | 'slow' | 'catching-up' | 'operator';

export interface Sideline {
  readonly reason: SidelineReason;
  /** A clause for people that names the disk or link, such as "fsyncs in /data take 300 ms". */
  readonly detail: string;
  /** The wall-clock time of the verdict. */
  readonly sinceMs: number;
  /** How long the broker must keep pace before it is readmitted. */
  readonly probationMs: number;
}

export interface ConfigResource {
  /** One of `configResourceTypes`. */
  readonly resourceType: number;
  /** A topic name, group id or decimal broker id. An empty broker name means the cluster-wide default. */
  readonly resourceName: string;
}

/** Key of `MetadataImage.configs`. */
export function configKey(resourceType: number, resourceName: string): string {
  return `${resourceType}:${resourceName}`;
}

/** The parts of an image that a snapshot stores. */
export interface ImageContents {
  readonly clusterId: string | null;
  readonly features: ReadonlyMap<string, number>;
  readonly brokers: ReadonlyMap<NodeId, BrokerRegistration>;
  readonly topicsById: ReadonlyMap<string, TopicImage>;
  readonly configs: ReadonlyMap<string, ConfigResource & { readonly overrides: ReadonlyMap<string, string> }>;
  readonly nextProducerId: number;
  readonly access: Pick<AccessImage, 'toRecords'>;
  readonly mirrors: Pick<MirrorImage, 'toRecords'>;
  readonly tiers: Pick<TierImage, 'toRecords'>;
  readonly nextNodeId: number;
  readonly firstUsersEnd: RaftIndex | null;
  readonly tierFolder: string | null;
  readonly backupId: string | null;
  readonly backupSequence: number;
  readonly storeState: StoreState;
}

/** Whether the cluster may change its objects in the store (H12). */
export interface StoreState {
  /**
   * Names an object that is ahead of the metadata, as after a rollback or in a copy of the cluster. While this is set, the
   * cluster changes nothing in the store.
   */
  readonly foreignObject: string | null;
  /** An operator has allowed the backup to continue after whichever restore point it finds. Its next point ends that. */
  readonly acceptsAnyPoint: boolean;
  /** Names the tier's heartbeat object, and is empty until there is one. It is random, because cluster ids can repeat. */
  readonly heartbeatId: string;
  /** The latest heartbeat that this cluster has begun to write. If it is 0, the cluster continues whichever it finds. */
  readonly heartbeat: number;
}
