/** The parts of the broker that scheduled delivery needs. */
import type { Clock, EventLoop, Limits, Timers } from '@jackdaw/base';
import type { ConfigView, MetadataImage } from '@jackdaw/metadata';
import type { Codecs } from '@jackdaw/protocol';
import type { Writer } from '@jackdaw/schedule';
import type { Leadership } from '../host/leader-tasks.ts';
import type { PeerClient } from '../../core/peers/peer-client.ts';
import type { TopicConfigs } from '../../core/replica/topic-configs.ts';
import type { RecordCopier } from '../delivery/record-copier.ts';
import type { RecordCache } from './record-cache.ts';

export interface SchedulingBroker extends EventLoop {
  readonly clock: Clock;
  /** The wall clock, without the errors that would make retention delete records (B19). */
  readonly retentionNowMs: () => number;
  /** False until this broker's clock has been compared with the other nodes'. */
  readonly mayDeleteByAge: () => boolean;
  readonly timers: Timers;
  readonly view: ConfigView;
  readonly limits: Limits;
  readonly codecs: Codecs;
  readonly copier: RecordCopier;
  readonly recordCache: RecordCache;
  readonly peers: PeerClient;
  readonly topicConfigs: TopicConfigs;
  /** Returns the latest committed metadata image. Call it again after every await. */
  readonly image: () => MetadataImage;
  /** Whether the topic is the job topic of a queue. */
  readonly isQueue: (topic: string) => boolean;
  readonly nextProducerId: () => Promise<number>;
  /** Creates a dead-letter topic. Resolves when it is usable, or after a short timeout. */
  readonly createTopic: (name: string) => Promise<void>;
  /** Selects the groups to store with a user's records, out of possibly hundreds. */
  readonly groupsToStore: (groups: readonly string[]) => readonly string[];
  readonly mayWrite: (writer: Writer, topic: string) => boolean;
  /** Called with the reason when delivery of the topic's due records is blocked. */
  readonly onBlocked: (topic: string, reason: string) => void;
  /** Called with a warning about records that are in the log but will not be delivered. */
  readonly onUndeliverable: (topic: string, message: string) => void;
  readonly onError: (topic: string, error: unknown) => void;
}

/** A schedule partition in one leader epoch. */
export interface ScheduleLeaderOptions extends Leadership {
  readonly broker: SchedulingBroker;
}
