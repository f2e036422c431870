/**
 * DescribeTopicUsage, which is Jackdaw-specific: the producers and readers that one broker has seen, and how far back it can see.
 * A client must ask every broker, because each knows only the requests that it received.
 */
import { api } from '../api.ts';
import type { Body } from '../schema.ts';
import { array, boolean, float64, int16, int32, int8, message, nullable, ownTag, string, tagged, uuid } from '../schema.ts';

const key = 20_041;

/**
 * The kinds of a topic's user, in wire order. `hidden` stands for all users that the requester may not see, and `omitted` for all
 * that did not fit in the broker's memory or in the response.
 */
export const topicUserKinds = ['client', 'gateway', 'console', 'group', 'mirror', 'broker', 'hidden', 'omitted'] as const;
export type TopicUserKind = (typeof topicUserKinds)[number];

/** The ways to depend on a topic, in wire order. docs/operate/topic-usage.md explains them. */
export const topicDependentKinds = [
  'unknown',
  'hidden',
  'omitted',
  'queue',
  'group',
  'streams',
  'group-dead-letters',
  'schedule',
  'schedule-dead-letters',
  'retry-source',
  'retry-target',
  'redrives',
] as const;
export type TopicDependentKind = (typeof topicDependentKinds)[number];

/** Whether a dependent's name is that of a group or of a topic. A queue has the name of its job topic. */
export function dependentResourceOf(kind: TopicDependentKind): 'GROUP' | 'TOPIC' {
  return kind === 'group' || kind === 'streams' || kind === 'group-dead-letters' ? 'GROUP' : 'TOPIC';
}

export const describeTopicUsageRequest = message(
  { name: 'DescribeTopicUsageRequest', key, versions: [0, 0], flexibleFrom: 0 },
  {
    /** Null selects all topics, without their users. The response omits topics that are unknown or may not be described. */
    topics: nullable(array(string)),
    /** Only a 0.8.0 broker reads it: without it, that broker omits the dependents. */
    wantsDependents: tagged(ownTag, boolean),
  },
);
export type DescribeTopicUsageRequest = Body<typeof describeTopicUsageRequest>;

export const describeTopicUsageResponse = message(
  { name: 'DescribeTopicUsageResponse', key, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    /** All registered brokers, including those that are fenced or lack the requester's listener. */
    brokerIds: array(int32),
    /** The time since a broker last started, came back or was removed. It is 0 while a broker is fenced. */
    observedMs: float64,
    topics: array({
      name: string,
      topicId: uuid,
      /** Shorter than the broker's if the topic is new or a partition has been offline. */
      observedMs: float64,
      /** The time for which this broker has certainly seen no use. It is at most `observedMs`. */
      unusedMs: float64,
      users: array({
        isProducer: boolean,
        /** An index into `topicUserKinds`. */
        kind: int8,
        /** The id of a group, or the name of a mirror. */
        name: nullable(string),
        principal: nullable(string),
        clientId: nullable(string),
        address: nullable(string),
        softwareName: nullable(string),
        softwareVersion: nullable(string),
        /** NaN if the rate is not measured or not revealed. */
        bytesPerSecond: float64,
        /** The time since the last use. */
        idleMs: float64,
      }),
      /** What needs the topic, even without using it. `kind` is an index into `topicDependentKinds`. */
      dependents: tagged(ownTag, array({ kind: int8, name: nullable(string) })),
    }),
    /** Always true. Only a 0.8.0 client reads it: without it, that client reports the dependents as unknown. */
    hasDependents: tagged(ownTag, boolean),
  },
);
export type DescribeTopicUsageResponse = Body<typeof describeTopicUsageResponse>;

export const describeTopicUsageApi = api({ name: 'DescribeTopicUsage', key }, [
  describeTopicUsageRequest,
  describeTopicUsageResponse,
]);
