/** The parts of the broker that transaction handling needs, besides the coordinator itself. */
import type { Clock, EventLoop, Timers } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import type { GroupService } from '../groups/group-service.ts';
import type { PeerClient } from '../peers/peer-client.ts';
import type { ReplicaManager } from '../replica/replica-manager.ts';
import type { TopicConfigs } from '../replica/topic-configs.ts';
import type { TransactionService } from './transaction-service.ts';

export interface TransactionalBroker extends EventLoop {
  readonly config: BrokerConfig;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Returns the latest committed metadata image. Call it again after every await. */
  readonly image: () => MetadataImage;
  readonly replicas: ReplicaManager;
  readonly topicConfigs: TopicConfigs;
  readonly groups: GroupService;
  readonly transactions: TransactionService;
  readonly peers: PeerClient;
}
