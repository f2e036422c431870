/** The parts of the broker that deduplication needs. */
import type { Clock, Limits, Timers } from '@jackdaw/base';
import type { TopicConfigs } from '../../core/replica/topic-configs.ts';
import type { RecordCopier } from '../delivery/record-copier.ts';

export interface DedupBroker {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly limits: Limits;
  readonly topicConfigs: Pick<TopicConfigs, 'of' | 'decompressionCeilingBytes'>;
  /** Decompresses stored batches within the broker's limits for time and memory. */
  readonly copier: Pick<RecordCopier, 'withRecords'>;
  readonly onError: (topic: string, error: unknown) => void;
}
