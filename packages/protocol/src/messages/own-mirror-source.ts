/**
 * DescribeMirrorSource and FetchMirrorSource let a client read a mirror's source cluster through a broker, so that the mirror's
 * credentials never leave the broker. Both are Jackdaw-specific client APIs.
 */
import { api } from '../api.ts';
import type { Body } from '../schema.ts';
import { array, boolean, bytes, float64, int16, int32, int64, int8, message, nullable, string } from '../schema.ts';

const describeKey = 20_011;
const fetchKey = 20_012;

/** The sections of a source's inventory, in the order of their codes. */
export const mirrorSourceSections = ['topics', 'groups', 'acls', 'quotas'] as const;
export type MirrorSourceSection = (typeof mirrorSourceSections)[number];

/**
 * Classifies what a source partition contains after the last offset that was copied to a promoted topic: nothing, only
 * transaction markers, or data records. If it contains several kinds, the highest value is reported.
 */
export const mirrorSourceTails = { nothing: 0, abortMarkers: 1, commitMarker: 2, records: 3 } as const;

export const describeMirrorSourceRequest = message(
  { name: 'DescribeMirrorSourceRequest', key: describeKey, versions: [0, 0], flexibleFrom: 0 },
  {
    mirror: string,
    /** An index into `mirrorSourceSections`. */
    section: int8,
    /** Local topic names, which also limit the groups' offsets. Null means everything that the mirror selects. */
    topics: nullable(array(string)),
    /** The previous response's `nextCursor`, or null for the first page. */
    cursor: nullable(string),
    timeoutMs: int32,
  },
);
export type DescribeMirrorSourceRequest = Body<typeof describeMirrorSourceRequest>;

export const describeMirrorSourceResponse = message(
  { name: 'DescribeMirrorSourceResponse', key: describeKey, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: nullable(string),
    /** Why the broker could not read this section of the source. If it is set, the remaining fields are empty. */
    sourceError: nullable(string),
    sourceClusterId: nullable(string),
    /** False if the source may have selected topics or groups that it hides from the mirror's user. */
    isExhaustive: boolean,
    /** How many items of this section the source has that the mirror does not select. */
    unselectedCount: int32,
    /** Null on the last page. */
    nextCursor: nullable(string),
    topics: array({
      name: string,
      localName: string,
      /** Whether this cluster has a topic `localName` that is not the mirror's copy. */
      isNameTaken: boolean,
      /** Whether the source topic's id differs from the one that was copied. */
      isRecreated: boolean,
      /** The source's error for this topic. If it is set, the configs and partitions are empty. */
      errorCode: int16,
      errorMessage: nullable(string),
      /** The effective configs. */
      configs: array({
        name: string,
        value: string,
        isOverride: boolean,
        /** Whether a topic in this cluster may have this config and value. */
        isAccepted: boolean,
      }),
      partitions: array({
        partition: int32,
        startOffset: int64,
        endOffset: int64,
        lastStableOffset: int64,
        /** One of `mirrorSourceTails`. */
        tail: int8,
      }),
    }),
    groups: array({
      groupId: string,
      /** As in ListGroups. Empty if the source is too old to report it. */
      type: string,
      hasMembers: boolean,
      errorCode: int16,
      errorMessage: nullable(string),
      /** The group's config overrides. */
      configs: array({ name: string, value: string }),
      /** The committed offsets, or a share group's start offsets, by local topic name. */
      offsets: array({ topic: string, partition: int32, offset: int64 }),
      /**
       * True if the group's type or its committed offsets' metadata confirms that it is a Kafka Streams application. The topic
       * names in `streamsTopics` only suggest that.
       */
      isStreamsApplication: boolean,
      /** The source's topics that are named like the internal topics of a Kafka Streams application with this id. */
      streamsTopics: array({
        name: string,
        /** Null if the mirror neither selects the topic nor has copied it. */
        localName: nullable(string),
      }),
      /** Whether the source may have further internal topics of this application that it hides from the mirror's user. */
      mayHideStreamsTopics: boolean,
      /** The application's unpromoted topics that the request does not name. Empty once its internal topics are promoted. */
      omittedStreamsTopics: array(string),
      /** The application's promoted topics, if it has internal topics and the request covers some that are not promoted. */
      promotedStreamsTopics: array(string),
      /** The application's offsets in topics, other than internal ones, that the mirror does not select. */
      unselectedOffsets: array({ topic: string, partition: int32, offset: int64, existsHere: boolean }),
    }),
    /** Enumerated values are given by name, such as `TOPIC` and `ALLOW`. */
    acls: array({
      resourceType: string,
      resourceName: string,
      patternType: string,
      principal: string,
      host: string,
      operation: string,
      permission: string,
    }),
    quotas: array({ entity: array({ type: string, name: nullable(string) }), key: string, value: float64 }),
  },
);
export type DescribeMirrorSourceResponse = Body<typeof describeMirrorSourceResponse>;

export const describeMirrorSourceApi = api({ name: 'DescribeMirrorSource', key: describeKey }, [
  describeMirrorSourceRequest,
  describeMirrorSourceResponse,
]);

export const fetchMirrorSourceRequest = message(
  { name: 'FetchMirrorSourceRequest', key: fetchKey, versions: [0, 0], flexibleFrom: 0 },
  {
    mirror: string,
    /** The local name of a mirrored or promoted topic. */
    topic: string,
    partition: int32,
    offset: int64,
    isReadCommitted: boolean,
    /** The broker may lower this limit. As with Fetch, a larger first batch is returned whole. */
    maxBytes: int32,
    timeoutMs: int32,
  },
);
export type FetchMirrorSourceRequest = Body<typeof fetchMirrorSourceRequest>;

export const fetchMirrorSourceResponse = message(
  { name: 'FetchMirrorSourceResponse', key: fetchKey, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: nullable(string),
    /** Why the broker could not read the source partition. */
    sourceError: nullable(string),
    /** The high watermark or the last stable offset, depending on the isolation level. */
    endOffset: int64,
    abortedTransactions: array({ producerId: int64, firstOffset: int64 }),
    /** The source's record batches, unchanged. The last one may be incomplete. */
    batches: bytes,
  },
);
export type FetchMirrorSourceResponse = Body<typeof fetchMirrorSourceResponse>;

export const fetchMirrorSourceApi = api({ name: 'FetchMirrorSource', key: fetchKey }, [
  fetchMirrorSourceRequest,
  fetchMirrorSourceResponse,
]);
