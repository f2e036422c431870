/**
 * ResetLiveOffsets: changes a consumer group's offsets while it has members, and evicts the members that own those partitions.
 * This is a Jackdaw-specific client API, with a key far above Kafka's. A request succeeds or fails as a whole.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, int64, message, nullable, ownTag, string, tagged } from '../schema.ts';

const key = 20_095;

/** The values of `expectedOffset` and `previousOffset` that are not offsets. */
export const liveResetOffsets = { none: -1, any: -2 } as const;

/** Why the state of a group does not allow a live reset. */
export type LiveResetRejection = 'must-stop' | 'uncommitted' | 'offset-moved' | 'open-transaction' | 'standalone-consumer';

export const resetLiveOffsetsRequest = message(
  { name: 'ResetLiveOffsetsRequest', key, versions: [0, 0], flexibleFrom: 0 },
  {
    groupId: string,
    validateOnly: boolean,
    topics: array({
      name: string,
      partitions: array({
        partitionIndex: int32,
        offset: int64,
        /**
         * The committed offset that the partition must still have, or one of `liveResetOffsets`. Unless it is `any`, the offset
         * keeps its metadata.
         */
        expectedOffset: int64,
        /** If true, the offset applies only if the partition has none, and its owner is not evicted. */
        isFallback: boolean,
      }),
    }),
  },
);
export type ResetLiveOffsetsRequest = Body<typeof resetLiveOffsetsRequest>;

export const resetLiveOffsetsResponse = message(
  { name: 'ResetLiveOffsetsResponse', key, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: nullable(string),
    /** A `LiveResetRejection` if the error code is POLICY_VIOLATION, and otherwise empty. */
    rejection: string,
    /** The number of members before any eviction. */
    memberCount: int32,
    evictedMembers: array({ memberId: string, groupInstanceId: nullable(string), clientId: string, clientHost: string }),
    /** The partitions whose offsets are written. Fallbacks that do not apply are left out. */
    partitions: array({
      topic: string,
      partition: int32,
      previousOffset: int64,
      /** Whether the offset comes from a live reset, and no member has read it yet. A dry run reports the current state. */
      isFenced: boolean,
    }),
    /** The subscribed partitions that would still have no offset. The request is rejected if there are any. */
    uncommitted: array({ topic: string, partition: int32 }),
    /** The time until which the new offsets are protected from stale commits. It is 0 if none is, and in a dry run. */
    protectedUntilMs: tagged(ownTag, int64),
  },
);
export type ResetLiveOffsetsResponse = Body<typeof resetLiveOffsetsResponse>;
export type ResetLiveOffsetsResponseDraft = Draft<typeof resetLiveOffsetsResponse>;

export const resetLiveOffsetsApi = api({ name: 'ResetLiveOffsets', key }, [resetLiveOffsetsRequest, resetLiveOffsetsResponse]);
