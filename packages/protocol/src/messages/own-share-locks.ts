/**
 * UpdateShareLocks: acknowledges or renews a share group's records without a share session, so the request can be sent on any
 * connection, and to a new leader. This is a Jackdaw-specific client API, with a key far above Kafka's.
 *
 * If the member has no lock on a record, the leader first gives the lock back, unless the record was delivered again or is
 * complete.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, int64, int8, message, nullable, string, struct } from '../schema.ts';
import { tagged, uuid, withDefault } from '../schema.ts';

const key = 20_060;

/** The longest lock that a renewal can ask for: 12 hours, as in Amazon SQS. */
export const maxRequestedLockMs = 12 * 3_600_000;

/** What became of one record of the request. */
export const shareLockResult = {
  applied: 0,
  /** The record had already been completed or dead-lettered. */
  complete: 1,
  /** The member no longer holds the lock, and the record has been or will be delivered again. */
  lost: 2,
} as const;
export type ShareLockResult = (typeof shareLockResult)[keyof typeof shareLockResult];

/** The errors of attempts that ended without a result from the handler. Leaders recognize these texts in the stored state. */
export const interruptions = {
  lockLost: 'A worker crashed or lost its lock.',
  workerClosed: 'The worker was closed before the job had finished.',
  excused: 'A worker crashed or lost its lock while it held other jobs, so the attempt did not count.',
} as const;

/** Crashes are isolated from this attempt on, so only jobs with at least this many attempts are protected. */
export const firstIsolatedAttempt = 3;

/** What a worker reports about a failure, besides its text. */
export interface ErrorDetails {
  /** The error's `code`, such as `ECONNREFUSED`. */
  readonly code: string | null;
  /** The text of each error that led to this one, outermost first. */
  readonly causes: readonly string[];
  /** The error's stack, followed by those of its causes. */
  readonly stack: string | null;
}

/** The headers of a dead letter that hold the details. There is one `cause` header for each cause. */
export const errorDetailHeaders = {
  code: '__dlq.jackdaw.error.code',
  cause: '__dlq.jackdaw.error.cause',
  stack: '__dlq.jackdaw.error.stack',
} as const;

export const maxErrorCauses = 8;
export const maxErrorStackLength = 6_000;
const maxErrorCodeLength = 100;
const maxErrorCauseLength = 300;

/** Shortens the details to the lengths that a dead letter keeps. */
export function limitErrorDetails({ code, causes, stack }: ErrorDetails): ErrorDetails {
  return {
    code: startOf(code, maxErrorCodeLength),
    causes: causes.slice(0, maxErrorCauses).map((cause) => startOf(cause, maxErrorCauseLength)),
    stack: startOf(stack, maxErrorStackLength),
  };
}

/** A slice would keep the whole string in memory. */
function startOf<Text extends string | null>(text: Text, maxLength: number): Text | string {
  return text !== null && text.length > maxLength ? text.split('', maxLength).join('') : text;
}

export function lengthOfErrorDetails({ code, causes, stack }: ErrorDetails): number {
  return causes.reduce((sum, { length }) => sum + length, (code?.length ?? 0) + (stack?.length ?? 0));
}

export const updateShareLocksRequest = message(
  { name: 'UpdateShareLocksRequest', key, versions: [0, 0], flexibleFrom: 0 },
  {
    groupId: string,
    memberId: string,
    /** If set, this member's locks on the records pass to `memberId`. */
    previousMemberId: withDefault(nullable(string), null),
    /** True if the request lists every record that the member holds in its partitions. A new leader waits for such a request. */
    isCheckIn: boolean,
    topics: array({
      topicId: uuid,
      partitions: array({
        partitionIndex: int32,
        /** In ascending order of offset. */
        records: array({
          offset: int64,
          /** The delivery count with which the member acquired the record. */
          deliveryCount: int16,
          /** 1 accept, 2 release, 3 reject, 4 renew. */
          acknowledgeType: int8,
          /** The backoff of a released record, or -1 for the group's. */
          releaseDelayMs: withDefault(int64, -1),
          /** Replaces the group's `share.delivery.count.limit` for this release, unless it is 0. */
          deliveryCountLimit: withDefault(int16, 0),
          /** Why the delivery failed. It is added to the dead letter, if the record becomes one. */
          errorMessage: withDefault(nullable(string), null),
          /** True for a release that uses no attempt. */
          isPostponed: tagged(0, withDefault(boolean, false)),
          /** How long a renewed lock lasts, or 0 for the group's duration. */
          lockMs: tagged(1, withDefault(int32, 0)),
          /** In a renewal by a member that isolates crashes: true unless the record is the only one that the member runs. */
          mayBeBystander: tagged(2, withDefault(boolean, false)),
          /** Added to the dead letter together with `errorMessage`. */
          errorDetails: tagged(
            3,
            withDefault(nullable(struct({ code: nullable(string), causes: array(string), stack: nullable(string) })), null),
          ),
        }),
      }),
    }),
  },
);
export type UpdateShareLocksRequest = Body<typeof updateShareLocksRequest>;

export const updateShareLocksResponse = message(
  { name: 'UpdateShareLocksResponse', key, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: withDefault(nullable(string), null),
    acquisitionLockTimeoutMs: int32,
    responses: array({
      topicId: uuid,
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
        errorMessage: withDefault(nullable(string), null),
        currentLeader: struct({ leaderId: int32, leaderEpoch: int32 }),
        /** A `shareLockResult` for each record of the request. Empty after an error. */
        results: array(int8),
      }),
    }),
    nodeEndpoints: array({ nodeId: int32, host: string, port: int32, rack: withDefault(nullable(string), null) }),
  },
);
export type UpdateShareLocksResponseDraft = Draft<typeof updateShareLocksResponse>;

export const updateShareLocksApi = api({ name: 'UpdateShareLocks', key }, [updateShareLocksRequest, updateShareLocksResponse]);
