/**
 * Reads the attempts and backoff that jobs carry in their headers. A Node.js or HTTP worker passes them when it fails a job, so
 * the leader reads them only after a crash, a lock timeout or a release by one of Kafka's share consumers.
 */
import type { Offset } from '@jackdaw/base';
import { isError, jobPolicyOf, readHeaders, RecordCursor, releaseSettingsOf } from '@jackdaw/protocol';
import { acknowledgeType, indexFrom, logBatches } from '@jackdaw/share';
import type { Acknowledgement, OffsetRange, RecordStatuses } from '@jackdaw/share';
import { readBothTiers } from '../../core/fetch/both-tiers.ts';
import type { LeaderPartition } from '../../core/replica/topic-lookup.ts';
import { skipUnreadable } from './dead-letter-writer.ts';
import type { KeyReader } from './read-keys.ts';

/** The jobs that have settings of their own, in ascending order. */
export type JobPolicies = Map<Offset, ReturnType<typeof jobPolicyOf>>;

const maxReadBytes = 64 << 10;
/** Headers are decoded into objects on the event loop. */
const maxDecodedHeaders = 100_000;

/** The ranges must be ascending. Jobs that cannot be read are left out, and so get the queue's settings. */
export async function readJobPolicies(
  { copier, maxDecompressedBytes }: KeyReader,
  leaderPartition: LeaderPartition,
  ranges: readonly OffsetRange[],
): Promise<JobPolicies> {
  const policies: JobPolicies = new Map();
  const nextWanted = (offset: Offset): Offset => Math.max(offset, ranges[indexFrom(ranges, offset)]?.firstOffset ?? Infinity);
  const addPolicies = (records: Uint8Array, baseOffset: Offset): void => {
    let decodedHeaders = 0;
    for (const cursor = new RecordCursor(records); !cursor.isAtEnd();) {
      cursor.advance();
      const offset = baseOffset + cursor.offsetDelta;
      if (nextWanted(offset) !== offset || (decodedHeaders += cursor.headersCount) > maxDecodedHeaders) continue;
      const policy = jobPolicyOf(readHeaders(cursor));
      if (policy.attempts !== undefined || policy.backoffMs !== undefined) policies.set(offset, policy);
    }
  };
  const { bounds } = leaderPartition.replica;
  for (let fetchOffset = nextWanted(bounds.logStartOffset); fetchOffset < bounds.logEndOffset;) {
    const request = { fetchOffset, maxOffset: bounds.logEndOffset, maxBytes: maxReadBytes, minOneBatch: true };
    const read = await readBothTiers(leaderPartition, request);
    if (isError(read) || read.kind !== 'data' || read.nextOffset <= fetchOffset) break;
    for (const { firstOffset, lastOffset, bytes } of logBatches(read.chunks, null)) {
      if (nextWanted(firstOffset) > lastOffset) continue;
      await copier.withRecords(bytes, maxDecompressedBytes, (all) => addPolicies(all, firstOffset)).catch(skipUnreadable);
    }
    fetchOffset = nextWanted(read.nextOffset);
  }
  return policies;
}

/** Gives each released job that has its own settings a range of its own. */
export function withPolicies(
  ranges: readonly Acknowledgement[],
  policies: JobPolicies,
  { statuses, longestBackoffMs }: { readonly statuses: RecordStatuses; readonly longestBackoffMs: number },
): Acknowledgement[] {
  const split: Acknowledgement[] = [];
  const entries = policies.entries();
  let entry = entries.next().value;
  for (const { firstOffset, lastOffset, type } of ranges) {
    let next = firstOffset;
    for (; entry !== undefined && entry[0] <= lastOffset; entry = entries.next().value) {
      const [offset, policy] = entry;
      if (offset < next || type !== acknowledgeType.release) continue;
      if (offset > next) split.push({ firstOffset: next, lastOffset: offset - 1, type });
      const own = releaseSettingsOf(policy, statuses.at(offset).attempts);
      const releaseDelayMs = own.releaseDelayMs && Math.min(own.releaseDelayMs, longestBackoffMs);
      split.push({ firstOffset: offset, lastOffset: offset, type, deliveryCountLimit: own.deliveryCountLimit, releaseDelayMs });
      next = offset + 1;
    }
    if (next <= lastOffset) split.push({ firstOffset: next, lastOffset, type });
  }
  return split;
}
