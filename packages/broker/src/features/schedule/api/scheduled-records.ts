/**
 * ListScheduledRecords v0 and AlterScheduledRecords v0, which are Jackdaw-specific: list the pending records of a schedule
 * topic, and deliver or drop some of them immediately. The partition leader serves both. A record's target is still checked at
 * delivery time.
 */
import type { ApiError } from '@jackdaw/metadata';
import {
  apis,
  clusterResourceName,
  ErrorCode,
  errorName,
  authorizationErrorFor,
  isError,
  scheduledRecordActions,
} from '@jackdaw/protocol';
import type {
  AlterScheduledRecordsRequest,
  AlterScheduledRecordsResponseDraft,
  ListScheduledRecordsRequest,
  ListScheduledRecordsResponseDraft,
} from '@jackdaw/protocol';
import { showId } from '@jackdaw/schedule';
import type { RequestError } from '../../../core/quorum/feature-level.ts';
import { findLeaderPartition, findTopic, type LeaderPartition } from '../../../core/replica/topic-lookup.ts';
import { cronWarningOf } from '../cron-calendar.ts';
import type { RecordSelection, WaitingRecords } from '../waiting-records.ts';
import { to, type AccessGuard } from '../../../core/security/access-guard.ts';
import { naming } from '../../../api/dispatch/access-rules.ts';
import type { BrokerServices } from '../../../api/dispatch/broker-services.ts';
import { defineHandler, type RequestContext } from '../../../api/dispatch/handler.ts';
import { boundedTimeoutMs } from '../../../api/shared/image-waits.ts';
import { findProtected } from '../../../api/shared/protected-topics.ts';
import { whenAllReplicated } from '../../../core/append/when-replicated.ts';

type ListedTopic = ListScheduledRecordsResponseDraft['topics'][number];
type ListedPartition = ListedTopic['partitions'][number];
type AlteredPartition = AlterScheduledRecordsResponseDraft['topics'][number]['partitions'][number];

const describeTopic = to('DESCRIBE', 'TOPIC');
const writeTopic = to('WRITE', 'TOPIC');
const describeCluster = to('DESCRIBE', 'CLUSTER');
const hiddenReason = 'delivery has failed; the reason requires WRITE on the topic or DESCRIBE on the cluster';
/** The maximum number of records listed per partition. */
const maxListed = 10_000;
/** Limits the cron expressions that are evaluated for one partition. */
const maxWarnings = 10;
const repeatedPartition: RequestError = {
  errorCode: ErrorCode.INVALID_REQUEST,
  errorMessage: 'the request names this partition more than once; list all its offsets in one entry',
};

export const listScheduledRecordsHandler = defineHandler({
  api: apis.listScheduledRecords,
  access: ({ checkedByHandler }) => checkedByHandler(describeTopic),
  handle: async (broker, request, { access }) => {
    const rejection = checkOffsets(request);
    if (rejection !== null) return { throttleTimeMs: 0, ...rejection, topics: [] };
    const deadlineMs = broker.clock.monotonicMs() + boundedTimeoutMs(request.timeoutMs);
    const limit = Math.min(Math.max(request.limit, 0), maxListed);
    const topics: ListedTopic[] = [];
    // Merge repeated topics, because each partition can list thousands of records.
    for (const [name, entries] of Map.groupBy(request.topics ?? localSchedulePartitions(broker, access), (topic) => topic.name)) {
      const isAllowed = access.allows(describeTopic, name);
      // The failure reasons of pending records need more than DESCRIBE, because a reason can name a producer's principal and
      // describe its target topic.
      const canSeeReasons = access.wouldAllow(writeTopic, name) || access.wouldAllow(describeCluster, clusterResourceName);
      const listed: ListedPartition[] = [];
      for (const index of new Set(entries.flatMap(({ partitions }) => partitions))) {
        const found = isAllowed ? find(broker, name, index) : authorizationErrorFor(describeTopic.resourceType);
        listed.push(
          'errorCode' in found
            ? failedList(index, found)
            : await list(index, found, { ...request, limit, deadlineMs, canSeeReasons }),
        );
      }
      topics.push({ name, partitions: listed });
    }
    return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, errorMessage: null, topics };
  },
  errorResponse: (_request, rejection) => ({ throttleTimeMs: 0, ...rejection, topics: [] }),
});

export const alterScheduledRecordsHandler = defineHandler({
  api: apis.alterScheduledRecords,
  access: ({ requiresOfEach }) =>
    requiresOfEach(
      'topics',
      'topics',
      naming(writeTopic, ({ name }) => name),
    ),
  handle: async (broker, request, { connection }) => {
    const kind = decisions.get(request.action);
    if (kind === undefined) {
      const errorMessage = `invalid action ${request.action}: expected 0 (deliver) or 1 (drop)`;
      return alterError(request, { errorCode: ErrorCode.INVALID_REQUEST, errorMessage });
    }
    const change = { kind, connection, timeoutMs: boundedTimeoutMs(request.timeoutMs) };
    const purges = kind === 'cancelled' ? await findProtectedPurges(broker, request) : new Map<string, ApiError>();
    // Each entry costs a search of the partition's pending records, so a partition may be named only once.
    const named = new Set<string>();
    const topics = request.topics.map(async ({ name, partitions }) => ({
      name,
      partitions: await Promise.all(
        partitions.map(async ({ partitionIndex, offsets }) => {
          const key = `${name}-${partitionIndex}`;
          const found = named.has(key) ? repeatedPartition : (purges.get(name) ?? find(broker, name, partitionIndex));
          named.add(key);
          return 'errorCode' in found
            ? failedChange(partitionIndex, found)
            : decide(broker, found, { ...change, partitionIndex, offsets });
        }),
      ),
    }));
    return { throttleTimeMs: 0, topics: await Promise.all(topics) };
  },
  errorResponse: alterError,
});

const decisions: ReadonlyMap<number, 'hastened' | 'cancelled'> = new Map([
  [scheduledRecordActions.deliver, 'hastened'],
  [scheduledRecordActions.drop, 'cancelled'],
]);

interface SchedulePartition extends LeaderPartition {
  readonly waiting: WaitingRecords;
}

interface ListParams extends RecordSelection {
  readonly deadlineMs: number;
  readonly canSeeReasons: boolean;
}

interface Change extends Pick<RequestContext, 'connection'> {
  readonly kind: 'hastened' | 'cancelled';
  readonly partitionIndex: number;
  readonly offsets: readonly number[];
  readonly timeoutMs: number;
}

/** Protection guards against a purge. Dropping one record does no more than a producer's cancellation. */
function findProtectedPurges(broker: BrokerServices, { topics }: AlterScheduledRecordsRequest): Promise<Map<string, ApiError>> {
  const purged = [...Map.groupBy(topics, ({ name }) => name)].flatMap(([name, entries]) => {
    const count = entries.flatMap(({ partitions }) => partitions).reduce((sum, { offsets }) => sum + offsets.length, 0);
    return count > 1 ? [name] : [];
  });
  return findProtected(broker, purged, (protection, name) => protection.checkPurge(name, 'drop more than one pending record'));
}

function checkOffsets({ offsets, topics }: ListScheduledRecordsRequest): RequestError | null {
  if (offsets === null || (offsets.length <= maxListed && topics?.length === 1 && topics[0]?.partitions.length === 1))
    return null;
  return {
    errorCode: ErrorCode.INVALID_REQUEST,
    errorMessage: `a request can name up to ${maxListed} offsets, of a single partition`,
  };
}

/** Returns the schedule partitions that this broker leads and the client may describe. */
function localSchedulePartitions(broker: BrokerServices, access: AccessGuard): { name: string; partitions: number[] }[] {
  const topics = new Map<string, number[]>();
  for (const { topicName, partition } of broker.features.schedules.stats()) {
    if (!access.wouldAllow(describeTopic, topicName)) continue;
    const ofTopic = topics.get(topicName) ?? [];
    topics.set(topicName, ofTopic);
    ofTopic.push(partition);
  }
  return Array.from(topics, ([name, partitions]) => ({ name, partitions }));
}

function find(broker: BrokerServices, name: string, index: number): SchedulePartition | RequestError {
  const topic = findTopic(broker.image(), { name, id: '' });
  const leaderPartition = isError(topic) ? topic : findLeaderPartition(broker, topic, index);
  if (isError(leaderPartition)) return errorOf(leaderPartition);
  if (broker.topicConfigs.scheduledOf(name) === null) {
    const { mirrored } = broker.topicConfigs.of(name);
    const errorMessage =
      mirrored === null
        ? `${name} is not a schedule topic: it has neither jackdaw.schedule.enable=true nor jackdaw.retry.to`
        : `${name} has no pending records while mirror ${mirrored.mirror} copies it; ask the source, or promote the topic`;
    return { errorCode: ErrorCode.INVALID_REQUEST, errorMessage };
  }
  const waiting = broker.features.schedules.waitingIn(leaderPartition.replica);
  return waiting === null ? errorOf(ErrorCode.NOT_LEADER_OR_FOLLOWER) : { ...leaderPartition, waiting };
}

function errorOf(errorCode: ErrorCode): RequestError {
  return { errorCode, errorMessage: errorName(errorCode) };
}

async function list(
  partitionIndex: number,
  { waiting, replica, leader }: SchedulePartition,
  params: ListParams,
): Promise<ListedPartition> {
  const { limit, offsets, deadlineMs, canSeeReasons } = params;
  const shown = (reason: string | null): string | null => (reason === null || canSeeReasons ? reason : hiddenReason);
  try {
    const records = limit === 0 && offsets === null ? [] : await waiting.list(params, deadlineMs);
    const stuckReason = shown(waiting.stuckReason);
    if (isError(records)) return { ...failedList(partitionIndex, errorOf(records)), stuckReason };
    let warnings = 0;
    const listed = records.map(({ id, repeat, ...record }) => {
      const { text: deliverId = null, hex: deliverIdHex = null } = id === null ? {} : showId(id);
      const warning = repeat !== null && 'cron' in repeat && warnings < maxWarnings ? cronWarningOf(repeat, record.dueMs) : null;
      if (warning !== null) warnings++;
      return { ...record, ...repeat, deliverId, deliverIdHex, warning, stuckReason: shown(record.stuckReason) };
    });
    const counts = limit === 0 ? {} : { pendingCount: waiting.count, repeatingCount: waiting.repeatingCount };
    const ofOffsets = offsets && waiting.describeOffsets(offsets);
    return {
      partitionIndex,
      errorCode: ErrorCode.NONE,
      errorMessage: null,
      records: listed,
      ...counts,
      ...ofOffsets,
      stuckReason,
    };
  } catch (error) {
    // The read fails if this broker lost leadership in the meantime.
    if (replica.leader !== leader) return failedList(partitionIndex, errorOf(ErrorCode.NOT_LEADER_OR_FOLLOWER));
    throw error;
  }
}

async function decide(broker: BrokerServices, { waiting, leader }: SchedulePartition, change: Change): Promise<AlteredPartition> {
  const { partitionIndex, kind, offsets, timeoutMs, connection } = change;
  const deadlineMs = broker.clock.monotonicMs() + timeoutMs;
  const decision = await waiting.decide(kind, offsets, deadlineMs);
  if (isError(decision)) return failedChange(partitionIndex, errorOf(decision));
  let errorCode: ErrorCode = ErrorCode.NONE;
  const onSettled = (error: ErrorCode): void => {
    errorCode = error;
  };
  await whenAllReplicated({
    waits: [{ leader, requiredOffset: decision.endOffset, onSettled }],
    timeoutMs: Math.max(1, deadlineMs - broker.clock.monotonicMs()),
    timers: broker.timers,
    connection,
  });
  if (errorCode !== ErrorCode.NONE) return failedChange(partitionIndex, errorOf(errorCode));
  return { partitionIndex, errorCode, errorMessage: null, refused: [...decision.rejected] };
}

function failedList(partitionIndex: number, rejection: RequestError): ListedPartition {
  return { partitionIndex, ...rejection, records: [] };
}

function failedChange(partitionIndex: number, rejection: RequestError | ApiError): AlteredPartition {
  return { partitionIndex, ...rejection, refused: [] };
}

function alterError({ topics }: AlterScheduledRecordsRequest, rejection: RequestError): AlterScheduledRecordsResponseDraft {
  return {
    throttleTimeMs: 0,
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => failedChange(partitionIndex, rejection)),
    })),
  };
}
