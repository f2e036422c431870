/**
 * The lifecycle through which optional features plug into the broker. The core calls these hooks and never names a feature.
 * `node/features.ts` lists the features, and CONTRIBUTING.md has the recipe for adding one.
 */
import type { MetadataDelta, TopicConfig } from '@jackdaw/metadata';
import type { AppendCheck, AppendOrigin } from '../append/append-check.ts';
import type { FeatureMetrics } from '../metrics/family.ts';
import type { LeaderTask, LeaderTasks } from './leader-tasks.ts';

export interface BrokerFeature {
  /** The tasks that run while this broker leads a partition. The broker refreshes and closes them. */
  readonly leaderTasks?: Pick<LeaderTasks<unknown, LeaderTask>, 'refresh' | 'close'>;
  /** Returns the check for records from this origin, or null. The result may depend only on the topic's config. */
  appendCheck?(topicName: string, config: TopicConfig, origin: AppendOrigin['kind']): AppendCheck | null;
  /** Called for each committed metadata change, after roles, configs and leader tasks have been updated. */
  onMetadata?(delta: MetadataDelta): void;
  /** Called once for each scrape of /metrics. */
  metrics?(): FeatureMetrics;
  /** Called once at shutdown, after the clients have been disconnected and the leader tasks aborted. */
  close?(): void;
}
