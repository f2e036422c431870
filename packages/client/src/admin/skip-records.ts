/**
 * Moves a consumer group past records in one partition, optionally after copying them to another topic.
 *
 * A skip names the offsets of the records that the user has seen, not a number of records. It is rejected unless the first of
 * those is the group's next record. A skip therefore never passes over other records, and repeating it changes nothing.
 */
import { errorMessageOf } from '@jackdaw/base';
import { ErrorCode, isInternalTopic } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { KafkaError } from '../errors.ts';
import type { ProducerRecord } from '../records.ts';
import type { PageReader } from '../redrive/page-reader.ts';
import { findTopic } from './find-topic.ts';
import { commitOffsets, fetchOffsets } from './groups.ts';
import { resetLiveOffsets, type LiveReset, type LiveResetOptions } from './live-reset.ts';
import {
  describeGroupActivity,
  expectInactive,
  expectNoStandaloneConsumer,
  OffsetChangeError,
  type GroupActivity,
} from './offset-reset.ts';
import { maxUnreadRecords, readUnreadRecords, type GroupPosition, type UnreadRecord } from './unread-records.ts';
import { withContext } from './with-context.ts';

/** An inclusive range of offsets, from a first record to a last one. */
export interface RecordSpan {
  readonly first: number;
  readonly last: number;
}

export interface RecordCopier {
  readonly topic: string;
  readonly send: (record: ProducerRecord) => Promise<unknown>;
}

export function expectConsumerGroup({ groupId, isShare }: GroupActivity): void {
  if (!isShare) return;
  const reason = 'which gives up on a record by itself once the record reaches the delivery limit';
  throw new OffsetChangeError('SHARE_GROUP', `${groupId} is a share group, ${reason}`);
}

/** Returns the records that the skip passes over. There are none if the group is already past the span. */
export async function planSkip(
  reader: PageReader,
  position: GroupPosition,
  { first, last }: RecordSpan,
  maxBytes: number,
): Promise<readonly UnreadRecord[]> {
  const { topic, partition, committedOffset, endOffset } = position;
  if (last < endOffset && committedOffset !== null && committedOffset > last) return [];
  const { records, unreadable } = await readUnreadRecords(reader, position, { maxRecords: 1, maxBytes });
  const next = records[0]?.offset ?? unreadable?.offset;
  if (next !== undefined && next !== first) {
    const problem = `the group's next record in ${topic}-${partition} is at offset ${next}, not ${first}`;
    throw new OffsetChangeError('OFFSET_MOVED', problem);
  }
  return readRecordSpan(reader, position, { first, last }, maxBytes);
}

/** Returns all records of the span, whatever the group's offset. */
export async function readRecordSpan(
  reader: PageReader,
  position: GroupPosition,
  { first, last }: RecordSpan,
  maxBytes: number,
): Promise<readonly UnreadRecord[]> {
  const name = `${position.topic}-${position.partition}`;
  const limits = { maxRecords: maxUnreadRecords, maxBytes };
  const { records, hasMore, unreadable } = await readUnreadRecords(reader, position, limits, { from: first, to: last + 1 });
  if (unreadable !== null) {
    throw new KafkaError(ErrorCode.INVALID_RECORD, `offset ${unreadable.offset} of ${name} cannot be read: ${unreadable.reason}`);
  }
  if (hasMore) {
    const problem = `offsets ${first} to ${last} of ${name} hold more than ${maxUnreadRecords} records or ${maxBytes} bytes`;
    throw new OffsetChangeError('TOO_MANY_RECORDS', `${problem}; the limit is reached after offset ${records.at(-1)?.offset}`);
  }
  const missing = records[0]?.offset !== first ? first : records.at(-1)?.offset !== last ? last : null;
  if (missing !== null) throw new OffsetChangeError('OFFSET_OUT_OF_RANGE', `${name} has no record at offset ${missing}`);
  return records;
}

/**
 * Throws unless the destination is an existing topic that is neither the source nor internal. A producer would wait for a missing
 * topic, or auto-create one with a misspelled name.
 */
export async function expectCopyDestination(cluster: Cluster, source: string, destination: string): Promise<void> {
  if (destination === source || isInternalTopic(destination)) {
    const reason = destination === source ? 'the group would read the copy too' : 'it is an internal topic';
    throw new KafkaError(ErrorCode.INVALID_TOPIC_EXCEPTION, `cannot copy to ${destination}: ${reason}; choose another topic`);
  }
  if ((await findTopic(cluster, destination)) !== null) return;
  throw new KafkaError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `cannot copy to ${destination}: the topic does not exist`);
}

/**
 * Copies the keys, values and headers byte for byte, and stops at the first failure. The copies get the current time, so that
 * retention does not delete them early.
 */
export async function copyRecords(records: readonly UnreadRecord[], { topic, send }: RecordCopier): Promise<void> {
  for (const [copied, { offset, key, value, headers }] of records.entries()) {
    await send({ topic, key, value, headers }).catch((error: unknown) => {
      const progress = `${copied} earlier record(s) were copied, and nothing was skipped`;
      throw withContext(error, `cannot copy offset ${offset} to ${topic}: ${errorMessageOf(error)} (${progress})`);
    });
  }
}

/**
 * Returns the records that may be copied. A copy is outside any transaction and so looks committed: aborted records are left out,
 * and records whose transaction may still be aborted are an error.
 */
export function recordsToCopy(records: readonly UnreadRecord[]): UnreadRecord[] {
  const unstable = records.find(({ status }) => status === 'unstable');
  if (unstable === undefined) return records.filter(({ status }) => status !== 'aborted');
  const problem = `offset ${unstable.offset} of ${unstable.topic}-${unstable.partition} is in or behind an open transaction`;
  throw new OffsetChangeError('OPEN_TRANSACTION', `${problem}, so it cannot be copied yet`);
}

/** Copies the planned records if there is a copier, and only then commits the offset after them. */
export async function applySkip(
  cluster: Cluster,
  groupId: string,
  position: GroupPosition,
  records: readonly UnreadRecord[],
  copier: RecordCopier | null,
): Promise<void> {
  const last = records.at(-1);
  if (last === undefined) return;
  const commit = async (): Promise<void> => {
    const metadata = await expectUnchanged(cluster, groupId, position);
    const offsets = [{ topic: last.topic, partition: last.partition, offset: last.offset + 1, metadata }];
    const [outcome] = await commitOffsets(cluster, groupId, { offsets });
    if (outcome?.error === undefined) return;
    // The usual cause of a failed commit is a member that has just joined. Check for that first, because Kafka's error,
    // UNKNOWN_MEMBER_ID, would not explain it.
    expectInactive(await describeGroupActivity(cluster, groupId));
    throw outcome.error;
  };
  if (copier === null) return commit();
  await expectUnchanged(cluster, groupId, position);
  await copyAndCommit(records, copier, commit);
}

/** Like `applySkip`, but the group may have members. Returns null if there are no records. */
export async function applyLiveSkip(
  cluster: Cluster,
  groupId: string,
  { topic, partition, committedOffset: expectedOffset }: GroupPosition,
  records: readonly UnreadRecord[],
  { copier, ...options }: LiveResetOptions & { readonly copier: RecordCopier | null },
): Promise<LiveReset | null> {
  const last = records.at(-1);
  if (last === undefined) return null;
  const changes = [{ topic, partition, offset: last.offset + 1, expectedOffset }];
  const commit = (): Promise<LiveReset> => resetLiveOffsets(cluster, groupId, changes, options);
  if (copier === null || options.validateOnly === true) return commit();
  await resetLiveOffsets(cluster, groupId, changes, { ...options, validateOnly: true });
  return copyAndCommit(records, copier, commit);
}

async function copyAndCommit<T>(records: readonly UnreadRecord[], copier: RecordCopier, commit: () => Promise<T>): Promise<T> {
  await copyRecords(recordsToCopy(records), copier);
  return commit().catch((error: unknown) => {
    const progress = `the records were copied to ${copier.topic}, so do not copy them again, but the skip failed`;
    throw withContext(error, `${progress}: ${errorMessageOf(error)}`);
  });
}

/**
 * Throws if the group has become active or its committed offset has moved. Returns that offset's metadata, which the skip must
 * preserve because Kafka Streams stores its stream time there.
 */
async function expectUnchanged(
  cluster: Cluster,
  groupId: string,
  { topic, partition, committedOffset }: GroupPosition,
): Promise<string> {
  expectInactive(await describeGroupActivity(cluster, groupId));
  await expectNoStandaloneConsumer(cluster, groupId, [{ topic, partition }]);
  const [committed] = await fetchOffsets(cluster, groupId, [{ topic, partition }]);
  if ((committed?.offset ?? null) === committedOffset) return committed?.metadata ?? '';
  const change = `from ${committedOffset ?? 'none'} to ${committed?.offset ?? 'none'}`;
  throw new OffsetChangeError('OFFSET_MOVED', `the group's offset in ${topic}-${partition} has just changed ${change}`);
}
