/** The parts of the broker that tiered storage needs. */
import type { EventLoop, Limits, NodeId, Offset, RaftIndex, Randomness, Timers } from '@jackdaw/base';
import type { ConfigView, MetadataImage } from '@jackdaw/metadata';
import type { Codecs } from '@jackdaw/protocol';
import type { ObjectStore } from '@jackdaw/store';
import type { ResponseMemory } from '../../core/net/response-memory.ts';
import type { ControllerClient } from '../../core/quorum/controller-client.ts';
import type { Partition } from '../../core/replica/partition.ts';
import type { TopicConfigs } from '../../core/replica/topic-configs.ts';

export interface TieringBroker extends EventLoop {
  readonly nodeId: NodeId;
  readonly incarnationId: string;
  /** Returns the name of the cluster's folder in the store. It does not change while the cluster has a tier. */
  readonly folder: () => string;
  readonly view: ConfigView;
  readonly limits: Limits;
  readonly timers: Timers;
  readonly random: Randomness;
  readonly codecs: Codecs;
  /** Returns the latest committed metadata image. Call it again after every await. */
  readonly image: () => MetadataImage;
  readonly whenApplied: (index: RaftIndex) => Promise<void>;
  /** The wall clock, without the errors that would make retention delete records (B19). */
  readonly retentionNowMs: () => number;
  /** False until this broker's clock has been compared with the other nodes'. */
  readonly mayDeleteByAge: () => boolean;
  /** Returns the offset from which records are kept past `retention.ms`, or Infinity. */
  readonly limitExpiry: (replica: Partition) => Offset;
  /** Resolves to a restore point of the backup whose number is above `sequence`, or to null. */
  readonly findPointAfter: (
    store: ObjectStore,
    backupId: string,
    sequence: number,
  ) => Promise<{ readonly key: string; readonly sequence: number } | null>;
  readonly topicConfigs: Pick<TopicConfigs, 'of' | 'tierSettingsOf'>;
  readonly controller: Pick<ControllerClient, 'call'>;
  readonly responseMemory: Pick<ResponseMemory, 'overdraw' | 'release' | 'buffers'>;
  /** Logs a rate-limited warning. */
  readonly warn: (fields: object, message: string) => void;
}
