/**
 * DescribeMirrors reports the progress of mirrors, and AlterMirrorTopics promotes their topics. Both are Jackdaw-specific client
 * APIs, with keys far above Kafka's.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, int64, int8, message, nullable, ownTag, string, tagged } from '../schema.ts';

const describeKey = 20_009;
const alterKey = 20_010;

/**
 * The states of a mirrored topic, in the order of their codes.
 *
 * - `mirroring`: the topic is read-only and follows its source.
 * - `draining`: a promotion waits until the source is idle and everything is copied. It can still be cancelled.
 * - `finishing`: each partition writes its end marker once it has caught up.
 * - `promoting`: each partition writes its end marker at once, whatever is missing.
 * - `promoted`: the topic is writable.
 */
export const mirrorTopicStates = ['mirroring', 'draining', 'finishing', 'promoting', 'promoted'] as const;
export type MirrorTopicState = (typeof mirrorTopicStates)[number];

/** The actions of AlterMirrorTopics. Only brokers may send `finish` and `complete`. */
export const mirrorActions = { promote: 0, promoteNow: 1, cancel: 2, finish: 3, complete: 4 } as const;
export type MirrorAction = keyof typeof mirrorActions;

/**
 * The topic config that marks a read-only copy whose source is protected. The copy itself cannot be protected before its
 * promotion, because it must follow the source's deletions and config changes.
 */
export const sourceProtectedKey = 'mirror.source.protected';

/** Each broker reports only what it knows, so a client sends this request to all of them. */
export const describeMirrorsRequest = message(
  { name: 'DescribeMirrorsRequest', key: describeKey, versions: [0, 0], flexibleFrom: 0 },
  {
    /** Null means all mirrors. */
    mirror: nullable(string),
    /** Null means all topics. */
    topics: nullable(array(string)),
  },
);
export type DescribeMirrorsRequest = Body<typeof describeMirrorsRequest>;

export const describeMirrorsResponse = message(
  { name: 'DescribeMirrorsResponse', key: describeKey, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    /** The last metadata entry that this broker has applied. The highest one identifies the newest topic states. */
    metadataOffset: int64,
    mirrors: array({
      name: string,
      isPaused: boolean,
      /** The mirror's `promotion.idle.ms`. */
      promotionIdleMs: int32,
      /** Whether this broker syncs the mirror's topics, configs and groups. Only that broker sets the next two fields. */
      isCoordinator: boolean,
      /** The time since the last complete sync, or −1 if this broker has not completed one. */
      lastSyncAgeMs: int64,
      problems: array({ kind: string, resource: string, message: string }),
      topics: array({
        name: string,
        sourceTopic: string,
        /** An index into `mirrorTopicStates`. */
        state: int8,
        partitionCount: int32,
        /** For a promoted topic, the offset at which each partition's copied records end. */
        copiedEndOffsets: array(int64),
        /** The partitions that this broker leads. In every numeric field, −1 means unknown. */
        partitions: array({
          partition: int32,
          logEndOffset: int64,
          /** The end of the copied records that are replicated. It excludes the markers that a promotion writes. */
          copiedEndOffset: int64,
          sourceEndOffset: int64,
          /** The latest timestamp among the copied records. */
          timestamp: int64,
          /** The time since the source last responded to a fetch. */
          lastContactAgeMs: int64,
          /** How long ago the source had only the records that are now copied. 0 if the copy has caught up. */
          lagMs: int64,
          /** How long the source's end offset has not changed. */
          sourceIdleMs: int64,
          isFinished: boolean,
          problem: nullable(string),
        }),
      }),
    }),
  },
);
export type DescribeMirrorsResponse = Body<typeof describeMirrorsResponse>;
export type DescribeMirrorsResponseDraft = Draft<typeof describeMirrorsResponse>;

export const describeMirrorsApi = api({ name: 'DescribeMirrors', key: describeKey }, [
  describeMirrorsRequest,
  describeMirrorsResponse,
]);

export const alterMirrorTopicsRequest = message(
  { name: 'AlterMirrorTopicsRequest', key: alterKey, versions: [0, 0], flexibleFrom: 0 },
  {
    mirror: string,
    /** One of `mirrorActions`. */
    action: int8,
    topics: array({
      name: string,
      /**
       * For `finish` and `complete`: the id of the promotion that the sending broker has checked. The controller rejects the
       * action if another promotion has replaced it.
       */
      promotionId: int64,
      /** For `complete`: the offset at which each partition's copied records end. */
      copiedEndOffsets: array(int64),
    }),
    /** For `promote`: the codes of the obstacles that the operator has accepted. The promotion does not wait for those. */
    accepted: tagged(ownTag, array(string)),
  },
);
export type AlterMirrorTopicsRequest = Body<typeof alterMirrorTopicsRequest>;

export const alterMirrorTopicsResponse = message(
  { name: 'AlterMirrorTopicsResponse', key: alterKey, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    results: array({ name: string, errorCode: int16, errorMessage: nullable(string) }),
  },
);
export type AlterMirrorTopicsResponseDraft = Draft<typeof alterMirrorTopicsResponse>;

export const alterMirrorTopicsApi = api({ name: 'AlterMirrorTopics', key: alterKey }, [
  alterMirrorTopicsRequest,
  alterMirrorTopicsResponse,
]);
