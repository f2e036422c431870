/**
 * Acknowledges and renews a share group's records without a share session, with Jackdaw's UpdateShareLocks. The locks survive a
 * change of leader, because the new leader gives them back unless it has delivered the records again.
 */
import { apis, ErrorCode, shareLockResult, type ErrorDetails } from '@jackdaw/protocol';
import type { Cluster } from './cluster.ts';
import type { AcknowledgeType } from './consumer-options.ts';
import { expectSuccess, KafkaError } from './errors.ts';
import { acknowledgeTypeCodes, type SharedPartition } from './share-session.ts';

export interface LockUpdate {
  readonly offset: number;
  /** The delivery count with which the record was acquired. */
  readonly deliveryCount: number;
  readonly type: AcknowledgeType;
  /** Replaces the group's backoff for a release. The broker limits it to `group.share.max.release.backoff.ms`. */
  readonly releaseDelayMs?: number | undefined;
  /** Replaces the group's delivery count limit for a release. */
  readonly deliveryCountLimit?: number | undefined;
  /** Replaces the group's lock duration for a renewal. */
  readonly lockMs?: number | undefined;
  /** True for a release that uses no attempt. */
  readonly isPostponed?: boolean;
  /** True for a renewal if the member isolates crashes, and may run other records beside this one. */
  readonly mayBeBystander?: boolean;
  /** Added to the dead letter, if the record becomes one. A long message is truncated. */
  readonly errorMessage?: string | undefined;
  /** Added to the dead letter too. The caller must have applied `limitErrorDetails`. */
  readonly errorDetails?: ErrorDetails | undefined;
}

export interface PartitionLockUpdates {
  readonly sharePartition: SharedPartition;
  /** In ascending order of offset. */
  readonly updates: readonly LockUpdate[];
}

export interface LockRequest {
  readonly groupId: string;
  readonly memberId: string;
  /**
   * The member that fetched the records, if their locks must pass to `memberId`. Locks of a member without a share session last
   * until they time out, whichever connections close.
   */
  readonly previousMemberId?: string;
  /** True if the request lists every record that the member holds in its partitions. */
  readonly isCheckIn?: boolean;
  readonly partitions: readonly PartitionLockUpdates[];
  readonly lane?: string;
}

/** `complete`: the record had already been completed or dead-lettered. `lost`: it has been or will be delivered again. */
export type LockResult = keyof typeof shareLockResult;

export interface LockResponse {
  readonly lockTimeoutMs: number;
  /** For each partition of the request, its error or the result of each update. After an error, the request may be repeated. */
  readonly partitions: readonly (readonly LockResult[] | KafkaError)[];
}

const maxErrorMessageLength = 2_000;
const resultNames: ReadonlyMap<number, LockResult> = new Map([
  [shareLockResult.applied, 'applied'],
  [shareLockResult.complete, 'complete'],
  [shareLockResult.lost, 'lost'],
]);

/** Sends one request to the partitions' leader, without retries. Resolves once the acknowledgements are persisted. */
export async function updateShareLocks(cluster: Cluster, nodeId: number, request: LockRequest): Promise<LockResponse> {
  const { groupId, memberId, previousMemberId = null, isCheckIn = false, partitions, lane = 'share-locks' } = request;
  const topics = partitions.map(({ sharePartition: { topicId, partition }, updates }) => ({
    topicId,
    partitions: [{ partitionIndex: partition, records: updates.map(toWire) }],
  }));
  const watch = {
    topics: [...new Set(partitions.map(({ sharePartition }) => sharePartition.topic))],
    hasMoved: () =>
      partitions.every(
        ({ sharePartition: { topic, partition } }) => (cluster.cachedLeaderOf(topic, partition) ?? nodeId) !== nodeId,
      ),
  };
  const draft = { groupId, memberId, previousMemberId, isCheckIn, topics };
  const response = await cluster.callLeader(nodeId, apis.updateShareLocks, draft, { lane, watch });
  expectSuccess(response.errorCode, response.errorMessage);
  cluster.learnBrokers(response.nodeEndpoints);
  const parts = new Map(
    response.responses.flatMap(({ topicId, partitions: all }) => all.map((part) => [`${topicId}/${part.partitionIndex}`, part])),
  );
  return {
    lockTimeoutMs: response.acquisitionLockTimeoutMs,
    partitions: partitions.map(({ sharePartition: { topic, topicId, partition } }) => {
      const part = parts.get(`${topicId}/${partition}`);
      if (part === undefined) return new KafkaError(ErrorCode.UNKNOWN_SERVER_ERROR);
      if (part.errorCode === ErrorCode.NONE) return part.results.map((code) => resultNames.get(code) ?? 'lost');
      if (part.errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER) cluster.learnLeader(topic, partition, part.currentLeader);
      return new KafkaError(part.errorCode, part.errorMessage);
    }),
  };
}

function toWire(update: LockUpdate) {
  const { offset, deliveryCount, type, releaseDelayMs = -1, deliveryCountLimit = 0, isPostponed = false, errorMessage } = update;
  return {
    offset,
    deliveryCount,
    acknowledgeType: acknowledgeTypeCodes[type],
    releaseDelayMs,
    deliveryCountLimit,
    lockMs: update.lockMs ?? 0,
    isPostponed,
    mayBeBystander: update.mayBeBystander ?? false,
    errorMessage: errorMessage?.slice(0, maxErrorMessageLength) ?? null,
    errorDetails: update.errorDetails ?? null,
  };
}
