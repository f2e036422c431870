/**
 * The destination of `jackdaw produce`: a plain producer, or a single transaction for all records.
 */
import {
  Producer,
  ScheduleRouter,
  TransactionalProducer,
  type Cluster,
  type DeliveryListener,
  type ProducerOptions,
  type ProducerRecord,
} from '@jackdaw/client';
import { UsageError } from './failure.ts';

export interface ProduceSink {
  readonly isTransactional: boolean;
  dispatch(record: ProducerRecord, listener: DeliveryListener): void;
  /**
   * Closes the producer. A transaction is committed if `isWhole`, meaning that all records were sent without error, and aborted
   * otherwise.
   */
  finish(isWhole: boolean): Promise<void>;
}

export async function openSink(
  cluster: Cluster,
  options: ProducerOptions,
  transactionalId: string | undefined,
): Promise<ProduceSink> {
  if (transactionalId === undefined) {
    const producer = new Producer(cluster, options);
    const router = new ScheduleRouter(cluster, producer);
    return {
      isTransactional: false,
      dispatch: (record, listener) => router.dispatch(record, listener),
      finish: () => router.flush().then(() => producer.close()),
    };
  }
  const { acks, ...others } = options;
  if (acks !== -1) throw new UsageError('--transactional-id requires --acks all');
  const producer = await TransactionalProducer.open(cluster, { ...others, transactionalId });
  const router = new ScheduleRouter(cluster, producer, { isTransactional: true });
  producer.begin();
  return {
    isTransactional: true,
    dispatch: (record, listener) => router.dispatch(record, listener),
    finish: async (isWhole) => {
      try {
        await router.flush();
        if (isWhole) await producer.commit();
      } finally {
        // Closing aborts the transaction if it is still open.
        await producer.close();
      }
    },
  };
}
