/**
 * Copies the states of a queue's jobs, as the last step before its promotion. The start offset is not enough, because
 * one job in its backoff holds it back while any number of later jobs complete, die or are removed.
 */
import { apis, KafkaError, mergeRanges, type Cluster, type OffsetRange } from '@jackdaw/client';
import { ErrorCode, queueNames, shareRecordStates, type DescribeShareRecordsResponse } from '@jackdaw/protocol';
import { isExcluded } from './names.ts';
import type { JobBackoff, JobStates, LocalOffset, TopicCopy } from './target.ts';
import type { SyncContext } from './topic-sync.ts';

const rangesPerRequest = 2_000;

/** The groups' start offsets must already be copied. Failures are reported as problems, for which the promotion waits. */
export async function copyJobStates(context: SyncContext, copies: readonly TopicCopy[]): Promise<void> {
  const { target, definition, problems } = context;
  for (const { name, sourceTopic } of copies) {
    // `syncQueueGroup` reports the queues that are skipped here.
    if (!target.isQueue(name) || name !== sourceTopic || isExcluded(queueNames(name).groupId, definition.groups)) continue;
    await problems.attempt('job-states', name, `cannot copy the job states of queue ${name}`, () => copyQueue(context, name));
  }
}

async function copyQueue({ source, target, signal }: SyncContext, topic: string): Promise<void> {
  const group = { groupId: queueNames(topic).groupId, isShare: true };
  const partitions = Array.from({ length: target.topic(topic)?.partitions ?? 0 }, (_, partition) => ({ topic, partition }));
  const [described] = (await source.fetchMetadata([topic])).topics;
  if (described?.errorCode !== ErrorCode.NONE) throw new KafkaError(described?.errorCode ?? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  // A partition without a start offset has never had a worker, so all of its jobs are waiting.
  for (const start of await target.groupOffsets(group, partitions)) {
    const states = await readJobStates(source, described.topicId, start);
    if (states.finished.length === 0 && states.backoffs.length === 0) continue;
    // A forced promotion may have overtaken this one, and the states then belong to this cluster's workers.
    if (signal.aborted || target.topic(topic)?.copy?.state === 'promoted') return;
    // Setting the start offset again discards the states that an earlier attempt has stored.
    if (!(await target.commitOffsets(group, [start]))) throw new Error('it has workers here; stop them until it is promoted');
    await target.storeJobStates(group.groupId, states);
  }
}

async function readJobStates(source: Cluster, topicId: string, { topic, partition, offset }: LocalOffset): Promise<JobStates> {
  const describeFrom = (fromOffset: number): Promise<DescribeShareRecordsResponse> => {
    const { groupId } = queueNames(topic);
    const draft = { groupId, topicId, partitionIndex: partition, fromOffset, maxRanges: rangesPerRequest };
    const attempt = async (): Promise<DescribeShareRecordsResponse> => {
      const body = await source.callNode(await source.leaderOf(topic, partition), apis.describeShareRecords, draft);
      if (body.errorCode !== ErrorCode.NONE) throw new KafkaError(body.errorCode, body.errorMessage);
      return body;
    };
    return source.retrying(attempt, { what: `describe the jobs of ${topic}-${partition}` });
  };
  const finished: OffsetRange[] = [];
  const backoffs: JobBackoff[] = [];
  for (let nextOffset = offset, endOffset = Infinity; nextOffset < endOffset;) {
    const page = await describeFrom(nextOffset);
    for (const { firstOffset: from, lastOffset, state, attempts, dueMs, error, isDying } of page.ranges) {
      // The job's dead letter may not be among the copied records yet.
      if (isDying) throw new Error(`the source is still writing the dead letter of the job at offset ${from}`);
      if (shareRecordStates[state] === 'finished') finished.push({ from, to: lastOffset + 1 });
      if (shareRecordStates[state] === 'backoff') backoffs.push({ from, to: lastOffset + 1, attempts, dueMs, error });
    }
    endOffset = Math.min(endOffset, page.endOffset);
    nextOffset = (page.ranges.at(-1)?.lastOffset ?? Infinity) + 1;
  }
  return { topic, partition, finished: mergeRanges(finished), backoffs };
}
