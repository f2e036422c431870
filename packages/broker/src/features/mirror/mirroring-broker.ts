/** The parts of the broker that mirrors need. */
import type { NodeId } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import type { MirrorHost } from '@jackdaw/mirror';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import type { PeerClient } from '../../core/peers/peer-client.ts';
import type { Platform } from '../../runtime/platform/platform.ts';
import type { ControllerClient } from '../../core/quorum/controller-client.ts';
import type { ReplicaManager } from '../../core/replica/replica-manager.ts';
import type { TopicConfigs } from '../../core/replica/topic-configs.ts';
import type { ShareStateClient } from '../../core/share-state/share-state-client.ts';

export interface MirroringBroker {
  readonly nodeId: NodeId;
  readonly config: BrokerConfig;
  readonly platform: Pick<Platform, 'clock' | 'scheduler' | 'random' | 'connect' | 'memoryLimitBytes'>;
  /** Returns the latest committed metadata image. Call it again after every await. */
  readonly image: () => MetadataImage;
  /** Returns a controller client whose changes the audit trail attributes to the mirror. */
  readonly controllerFor: (mirror: string) => Pick<ControllerClient, 'call'>;
  readonly replicas: ReplicaManager;
  readonly topicConfigs: TopicConfigs;
  readonly peers: PeerClient;
  readonly shareStateClient: Pick<ShareStateClient, 'summarize' | 'write'>;
  /** Creates an internal topic. */
  readonly createTopic: (name: string) => Promise<void>;
  /** Called for each append to a mirrored topic. */
  readonly onCopied: (mirror: string, topicId: string, bytes: number) => void;
  readonly onProblem: MirrorHost['onProblem'];
}
