/**
 * ListOffsets v0–11: looks up the offset for a timestamp, or for one of the special negative timestamps. v0, which librdkafka
 * before 1.8 uses to start consuming, returns a list of offsets instead (replica/segment-offsets.ts).
 *
 * Consumers see nothing at or above the high watermark, or with read_committed (v2+) the last stable offset (C8). A new leader
 * does not know the true end until its high watermark reaches its own epoch (A10). Until then it returns OFFSET_NOT_AVAILABLE,
 * or LEADER_NOT_AVAILABLE before v5.
 *
 * In a tiered topic, -2 and searches cover both tiers, -4 is the first offset on disk, -5 the last one that was uploaded, and -6
 * the first that was not. What depends on the object store gets the same retriable error while the store is unavailable (H4).
 *
 * The replica id is ignored, so every caller gets a consumer's view. Brokers never send this request, but kafka-python 3.0.7
 * sends replica id 0, which Kafka accepts.
 */
import { Slices, sometimes } from '@jackdaw/base';
import { apis, ErrorCode, isError } from '@jackdaw/protocol';
import type { ListOffsetsRequest, ListOffsetsResponseDraft } from '@jackdaw/protocol';
import { tierEndOf } from '@jackdaw/tier';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { searchBothTiers, searchMaxOfBothTiers, type TierSearch } from '../core/fetch/both-tiers.ts';
import { authorizeDelayedRead, type DelayedReader } from '../core/fetch/delayed-records.ts';
import { maxSearchesPerUser, type SearchClient, type SearchResult } from '../core/fetch/timestamp-searches.ts';
import { findLeaderPartitionInEpoch } from '../core/replica/epoch-lookup.ts';
import { naming } from './dispatch/access-rules.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';
import { readCommitted } from './01-fetch.ts';
import type { ReadIsolation } from '../core/replica/partition-bounds.ts';
import { segmentOffsets } from '../core/replica/segment-offsets.ts';
import { findTopic } from '../core/replica/topic-lookup.ts';

const timestamps = {
  latest: -1,
  earliest: -2,
  max: -3,
  earliestLocal: -4,
  latestTiered: -5,
  earliestPendingUpload: -6,
} as const;

/** The first request version that supports each special timestamp. */
const firstVersions: ReadonlyMap<number, number> = new Map<number, number>([
  [timestamps.max, 7],
  [timestamps.earliestLocal, 8],
  [timestamps.latestTiered, 9],
  [timestamps.earliestPendingUpload, 11],
]);
const offsetNotAvailableVersion = 5;
/** The placeholder client on whose behalf offsets are searched when the request comes from another broker. */
const anyBroker: SearchClient = { owner: 'brokers', isClosed: false };

type RequestedPartition = ListOffsetsRequest['topics'][number]['partitions'][number];
type Result = ListOffsetsResponseDraft['topics'][number]['partitions'][number];

export const listOffsetsHandler = defineHandler({
  api: apis.listOffsets,
  access: ({ requiresOfEach }) =>
    requiresOfEach(
      'topics',
      'topics',
      naming(to('DESCRIBE', 'TOPIC'), ({ name }) => name),
    ),
  handle: (broker, request, { version, access, connection }) =>
    listOffsets(broker, request, { version, client: connection, delayedReader: request.withDelayed ? access : null }),
  errorResponse: (request, { errorCode }) => ({
    topics: request.topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => failed(partitionIndex, errorCode)),
    })),
  }),
});

/** Looks up offsets in the partitions that this broker leads, and returns an error for the others. */
export async function listOffsets(
  broker: BrokerServices,
  request: ListOffsetsRequest,
  {
    version,
    delayedReader,
    client = anyBroker,
  }: Pick<LookupParams, 'version' | 'delayedReader'> & { readonly client?: SearchClient },
): Promise<ListOffsetsResponseDraft> {
  const timeoutMs =
    request.timeoutMs > 0 ? request.timeoutMs : broker.config.view.number('remote.list.offsets.request.timeout.ms');
  const deadlineMs = broker.clock.monotonicMs() + timeoutMs;
  const params = {
    version,
    delayedReader,
    client,
    isDuplicate: duplicatesOf(request),
    isTimedOut: () => client.isClosed || broker.clock.monotonicMs() >= deadlineMs,
    isCommittedOnly: request.isolationLevel === readCommitted,
  };
  const slices = new Slices('ListOffsets', broker, { owner: client.owner });
  const searches: Promise<unknown>[] = [];
  const topics: { name: string; partitions: Result[] }[] = [];
  for (const { name, partitions } of request.topics) {
    const results: Result[] = [];
    const ofTopic = { topic: name, ...params };
    topics.push({ name, partitions: results });
    for (const [i, requested] of partitions.entries()) {
      if (searches.length === maxSearchesPerUser) await Promise.all(searches.splice(0));
      if (slices.isOver) await new Promise<void>(slices.next);
      const result = offsetOf(broker, requested, ofTopic);
      if (!(result instanceof Promise)) {
        results[i] = result;
        continue;
      }
      const search = result.then((found) => (results[i] = found));
      // Prevent an unhandled rejection. The failure is thrown where the searches are awaited.
      search.catch(() => undefined);
      searches.push(search);
    }
  }
  await Promise.all(searches);
  return { topics };
}

function duplicatesOf(request: ListOffsetsRequest): (topic: string, partition: number) => boolean {
  const counts = new Map<string, number>();
  const keyOf = (topic: string, partition: number): string => `${topic}-${partition}`;
  for (const { name, partitions } of request.topics) {
    for (const { partitionIndex } of partitions) {
      const key = keyOf(name, partitionIndex);
      counts.set(key, (counts.get(key) ?? 0) + 1);
    }
  }
  return (topic, partition) => (counts.get(keyOf(topic, partition)) ?? 0) > 1;
}

interface LookupParams {
  readonly topic: string;
  readonly version: number;
  readonly isDuplicate: ReturnType<typeof duplicatesOf>;
  readonly isCommittedOnly: boolean;
  readonly delayedReader: DelayedReader;
  readonly client: SearchClient;
  /** Whether to stop waiting for the object store. */
  readonly isTimedOut: () => boolean;
}

function offsetOf(
  broker: BrokerServices,
  requested: RequestedPartition,
  { topic: name, version, isDuplicate, isCommittedOnly, delayedReader, client, isTimedOut }: LookupParams,
): Result | Promise<Result> {
  const { partitionIndex, currentLeaderEpoch, timestamp } = requested;
  if (isDuplicate(name, partitionIndex)) return failed(partitionIndex, ErrorCode.INVALID_REQUEST);
  const isKnownTimestamp = timestamp >= timestamps.earliestPendingUpload && version >= (firstVersions.get(timestamp) ?? 0);
  if (!isKnownTimestamp) return failed(partitionIndex, ErrorCode.UNSUPPORTED_VERSION);
  const topic = findTopic(broker.image(), { name, id: '' });
  if (isError(topic)) return failed(partitionIndex, topic);
  const leaderPartition = findLeaderPartitionInEpoch(broker, topic, { partition: partitionIndex, currentLeaderEpoch });
  if (isError(leaderPartition)) return failed(partitionIndex, leaderPartition);
  const error = authorizeDelayedRead(delayedReader, leaderPartition.replica);
  if (error !== ErrorCode.NONE) return failed(partitionIndex, error);
  const notReady = version >= offsetNotAvailableVersion ? ErrorCode.OFFSET_NOT_AVAILABLE : ErrorCode.LEADER_NOT_AVAILABLE;
  if (version === 0) {
    const oldStyleOffsets = segmentOffsets(leaderPartition, requested, broker.clock.wallMs());
    return oldStyleOffsets === null
      ? failed(partitionIndex, notReady)
      : { partitionIndex, errorCode: ErrorCode.NONE, oldStyleOffsets };
  }
  const isolation = { isCommittedOnly, includesHidden: delayedReader !== null };
  const run: TierSearch['run'] = (step) => broker.timestampSearches.run(client, step);
  return lookUp({ ...leaderPartition, owner: client.owner, isTimedOut, run }, requested, isolation, notReady);
}

function lookUp(
  search: TierSearch,
  { partitionIndex, timestamp }: RequestedPartition,
  isolation: ReadIsolation,
  notReady: ErrorCode,
): Result | Promise<Result> {
  const { replica, leader } = search;
  const { bounds, reader, remote } = replica;
  const endOffset = (): number => bounds.endOffsetFor(isolation) ?? 0;
  const isReady = leader.isHighWatermarkReady && bounds.endOffsetFor(isolation) !== null;
  const found = (offset: number, leaderEpoch: number, at = -1): Result => {
    return { partitionIndex, errorCode: ErrorCode.NONE, timestamp: at, offset, leaderEpoch };
  };
  const foundStart = (offset: number): Result => found(offset, reader.epochForOffset(offset) ?? -1);
  const foundLastCopied = (offset: number): Result => (offset < bounds.logStartOffset ? found(offset, -1) : foundStart(offset));
  switch (timestamp) {
    case timestamps.latest:
      if (!isReady) sometimes('broker: new leader withholds the latest offset');
      if (!isReady) return failed(partitionIndex, notReady);
      return found(endOffset(), leader.leaderEpoch);
    case timestamps.earliest:
      return bounds.reportedLogStartOffset < 0 ? failed(partitionIndex, notReady) : foundStart(bounds.logStartOffset);
    case timestamps.earliestLocal:
      return foundStart(bounds.localLogStartOffset);
    case timestamps.latestTiered:
    case timestamps.earliestPendingUpload:
      if (remote === null) return found(-1, -1);
      if (remote.manifest === null) return failed(partitionIndex, notReady);
      if (timestamp === timestamps.earliestPendingUpload) return foundStart(tierEndOf(remote.manifest));
      return foundLastCopied(remote.manifest.copiedEndOffset - 1);
  }
  const resultOf = (match: SearchResult): Result => {
    if (isError(match)) return failed(partitionIndex, match === ErrorCode.OFFSET_NOT_AVAILABLE ? notReady : match);
    if (match !== null && match.offset < endOffset()) return found(match.offset, match.leaderEpoch, match.timestamp);
    return isReady ? found(-1, -1) : failed(partitionIndex, notReady);
  };
  const searchLocal = (maxBytes: number): Promise<SearchResult> => {
    if (timestamp !== timestamps.max) return reader.offsetForTimestamp(leader, timestamp, endOffset(), maxBytes);
    // The largest timestamp in the log may belong to a record that consumers cannot see yet. Topics that hide records use
    // LogAppendTime, so search by the append time of the last visible record instead.
    const hasHidden = bounds.canHideRecords && (bounds.visibleEndOffset ?? 0) < bounds.logEndOffset;
    return hasHidden ? reader.lastAppendTimeOffset(leader, endOffset(), maxBytes) : reader.maxTimestampOffset(leader, maxBytes);
  };
  const isMax = timestamp === timestamps.max;
  return (isMax ? searchMaxOfBothTiers(search, searchLocal) : searchBothTiers(search, timestamp, searchLocal)).then(resultOf);
}

function failed(partitionIndex: number, errorCode: ErrorCode): Result {
  return { partitionIndex, errorCode, timestamp: -1, offset: -1, leaderEpoch: -1 };
}
