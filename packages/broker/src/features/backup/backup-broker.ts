/** The parts of the broker that backup needs. */
import type { EventLoop, Limits, NodeId, RaftIndex, Randomness, Scheduler, Timers } from '@jackdaw/base';
import { hasBackupCapability, type ConfigView, type MetadataImage } from '@jackdaw/metadata';
import type { PeerClient } from '../../core/peers/peer-client.ts';
import type { ControllerClient } from '../../core/quorum/controller-client.ts';
import type { ReplicaManager } from '../../core/replica/replica-manager.ts';
import type { TopicConfigs } from '../../core/replica/topic-configs.ts';
import type { MarkerSender } from '../../core/transactions/marker-sender.ts';
import type { TransactionService } from '../../core/transactions/transaction-service.ts';

export interface BackupBroker extends EventLoop {
  readonly nodeId: NodeId;
  readonly incarnationId: string;
  readonly view: ConfigView;
  readonly scheduler: Scheduler;
  /** Timers that are cancelled when the broker stops. */
  readonly timers: Timers;
  readonly random: Randomness;
  readonly limits: Limits;
  /** Returns the latest committed metadata image. Call it again after every await. */
  readonly image: () => MetadataImage;
  readonly whenApplied: (index: RaftIndex) => Promise<void>;
  /** The wall clock, without the errors that would make restore points expire (B19). */
  readonly retentionNowMs: () => number;
  /** The time of a new restore point: the wall clock, unless it is behind the other nodes'. */
  readonly stampNowMs: () => number;
  /** False until this broker's clock has been compared with the other nodes'. */
  readonly mayDeleteByAge: () => boolean;
  readonly replicas: Pick<ReplicaManager, 'partitions' | 'ofTopic' | 'getById'>;
  readonly topicConfigs: Pick<TopicConfigs, 'of' | 'scheduledOf'>;
  readonly transactions: Pick<TransactionService, 'isLoaded'>;
  readonly markers: Pick<MarkerSender, 'holdCommits' | 'oldestCommit'>;
  readonly controller: Pick<ControllerClient, 'call'>;
  readonly peers: Pick<PeerClient, 'call'>;
  /** Logs a rate-limited warning. */
  readonly warn: (message: string) => void;
}

/** The backup leader is the active broker with the lowest id that has backup enabled. Returns null if there is none. */
export function backupLeaderOf(image: MetadataImage): NodeId | null {
  let leaderId: NodeId | null = null;
  for (const [id, registration] of image.brokers) {
    if (id < (leaderId ?? Infinity) && image.isActiveBroker(id) && hasBackupCapability(registration)) leaderId = id;
  }
  return leaderId;
}
