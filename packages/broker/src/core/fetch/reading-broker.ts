/** The parts of the broker that are needed to read a partition for a client. */
import type { Clock, NodeId } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import type { ResponseMemory } from '../net/response-memory.ts';
import type { BrokerLifecycle } from '../quorum/broker-lifecycle.ts';
import type { ReplicaManager } from '../replica/replica-manager.ts';
import type { TopicConfigs } from '../replica/topic-configs.ts';
import type { ReadAhead } from '../replica/read-ahead.ts';
import type { DiskReads } from './disk-reads.ts';

export interface ReadingBroker {
  readonly nodeId: NodeId;
  readonly config: BrokerConfig;
  readonly clock: Clock;
  /** Returns the latest committed metadata image. Call it again after every await. */
  readonly image: () => MetadataImage;
  readonly lifecycle: BrokerLifecycle;
  readonly replicas: ReplicaManager;
  readonly topicConfigs: Pick<TopicConfigs, 'of'>;
  readonly readAhead: ReadAhead;
  readonly diskReads: DiskReads;
  readonly responseMemory: ResponseMemory;
}
