/** The `queues` section of a file. Its keys are the options of `jackdaw queue create`. */
import { checkNewQueueName, QueueError, type QueueOptions } from '@jackdaw/client';
import { parseDuration } from '../input/quantities.ts';
import { anyAttempts, parseRateLimit, parseRetention, settingOptions } from '../queue/setting-options.ts';
import { boolean, converted, integer, KeyError, map, name, scalar, type Located, type Shape } from './shapes.ts';
import { layoutFields } from './topic-format.ts';

export interface DeclaredQueue extends Located {
  readonly name: string;
  readonly options: QueueOptions;
}

type Option = keyof typeof settingOptions;

const describe = (option: Option): string => `${settingOptions[option].describe}.`;

function setting<T>(option: Option, parse: (text: string, key: string) => T): Shape<T> {
  return scalar({ description: describe(option), type: ['string', 'integer'] }, parse);
}

const durationMs = (text: string, key: string): number => Math.round(parseDuration(text, key));

const fields = {
  name: name('The name of the queue, its job topic and its group.'),
  ...layoutFields,
  attempts: integer(describe('attempts'), anyAttempts),
  backoff: setting('backoff', durationMs),
  'max-backoff': setting('max-backoff', durationMs),
  'lock-duration': setting('lock-duration', durationMs),
  retention: setting('retention', parseRetention),
  'dead-letter-retention': setting('dead-letter-retention', parseRetention),
  ordered: boolean(describe('ordered')),
  'id-window': setting('id-window', durationMs),
  'unique-until-finished': boolean(describe('unique-until-finished')),
  'rate-limit': setting('rate-limit', parseRateLimit),
} satisfies Record<Option | 'name' | keyof typeof layoutFields, Shape<unknown>>;

export const queueShape: Shape<DeclaredQueue> = converted(
  map({ description: 'A job queue, with its four topics and its share group.', required: ['name'] }, fields),
  (queue) => {
    try {
      checkNewQueueName(queue.name);
    } catch (error) {
      throw error instanceof QueueError ? new KeyError(queue, 'name', error) : error;
    }
    const options: QueueOptions = {
      partitions: queue.partitions,
      replicationFactor: queue['replication-factor'],
      attempts: queue.attempts,
      backoffMs: queue.backoff,
      maxBackoffMs: queue['max-backoff'],
      lockMs: queue['lock-duration'],
      retentionMs: queue.retention,
      deadLetterRetentionMs: queue['dead-letter-retention'],
      isOrdered: queue.ordered,
      idWindowMs: queue['id-window'],
      isUniqueUntilFinished: queue['unique-until-finished'],
      rateLimit: queue['rate-limit'],
    };
    return { at: queue.at, keys: queue.keys, name: queue.name, options };
  },
);
