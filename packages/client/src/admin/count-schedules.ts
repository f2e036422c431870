/**
 * Counts the pending records of a schedule or retry topic without listing them.
 */
import { apis, ErrorCode } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess, KafkaError } from '../errors.ts';
import type { TopicMetadata } from '../metadata.ts';

export interface ScheduleCounts {
  /** The records that are delivered once. */
  readonly pending: number;
  readonly repeating: number;
}

export async function countSchedules(cluster: Cluster, { name, partitions }: TopicMetadata): Promise<ScheduleCounts> {
  const countOf = async (partition: number, timeoutMs: number): Promise<ScheduleCounts> => {
    const leader = await cluster.leaderOf(name, partition);
    const draft = { topics: [{ name, partitions: [partition] }], limit: 1, timeoutMs: Math.ceil(timeoutMs) };
    const body = await cluster.callNode(leader, apis.listScheduledRecords, draft);
    expectSuccess(body.errorCode, body.errorMessage);
    const result = body.topics[0]?.partitions[0];
    if (result === undefined) throw new KafkaError(ErrorCode.UNKNOWN_SERVER_ERROR, 'the response has no result');
    expectSuccess(result.errorCode, result.errorMessage);
    return { pending: result.pendingCount - result.repeatingCount, repeating: result.repeatingCount };
  };
  const counts = partitions.map(({ partition }) =>
    cluster.retrying((remainingMs) => countOf(partition, remainingMs), {
      what: `count the pending records in ${name}-${partition}`,
    }),
  );
  return (await Promise.all(counts)).reduce(
    (sum, one) => ({ pending: sum.pending + one.pending, repeating: sum.repeating + one.repeating }),
    { pending: 0, repeating: 0 },
  );
}
