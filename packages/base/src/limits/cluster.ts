/**
 * The limits on topics and other metadata. The controller enforces the pools here, and derives their default sizes from its own
 * memory.
 */
import { fixed, kibibyte, mebibyte, pool } from './limit.ts';

export const clusterLimits = {
  /** A replica takes 20 to 40 KB. At 1 GiB, every broker can have a replica of 5,000 topics with three partitions each. */
  replicas: pool({
    what: 'replicas per broker, on average',
    unit: 'count',
    key: 'jackdaw.max.replicas.per.broker',
    value: (memory) => memory / (64 * kibibyte),
    exceeded: '`POLICY_VIOLATION` for new partitions, except those of internal topics',
    isCommon: true,
  }),
  /** A config takes about 220 bytes. At 1 GiB, an operator can set 40 configs on each of 5,000 topics. */
  configMemory: pool({
    what: 'memory for the configs of one resource type, such as topics or groups',
    unit: 'bytes',
    key: 'jackdaw.max.config.bytes',
    value: (memory) => memory / 24,
    exceeded: '`POLICY_VIOLATION`',
  }),
  /** Kafka has the same limit on the length of a topic name. */
  topicNameLength: fixed({
    what: "length of a topic's name",
    unit: 'characters',
    value: 249,
    exceeded: '`INVALID_TOPIC_EXCEPTION`',
    isCommon: true,
  }),
  /** Kafka has the same limit. */
  newPartitions: fixed({
    what: 'new partitions in one request',
    unit: 'count',
    value: 10_000,
    exceeded: '`POLICY_VIOLATION`',
    isCommon: true,
  }),
  /** Kafka has the same limit. */
  configValueLength: fixed({
    what: "length of a config's value",
    unit: 'characters',
    value: 32_767,
    exceeded: '`INVALID_CONFIG`',
  }),
  /** The resource with the most configs is a broker, which has a few hundred, so real requests stay far below this limit. */
  configsPerResource: fixed({
    what: 'configs of one resource in a request',
    unit: 'count',
    value: 2_000,
    exceeded: '`POLICY_VIOLATION`',
  }),
  /** This is about 12,000 tokens. A token expires after a day unless it is renewed. */
  tokenBytes: fixed({
    what: 'size of the delegation tokens that one user has created',
    unit: 'bytes',
    value: 4 * mebibyte,
    exceeded: '`POLICY_VIOLATION`',
  }),
  /**
   * A filter that names a principal or an exact resource is compared only with the ACLs of that principal or resource. So a
   * request that deletes ACLs by name stays far below this limit.
   */
  aclComparisons: fixed({
    what: 'comparisons of a filter with an ACL in one DeleteAcls request',
    unit: 'count',
    value: 5_000_000,
    exceeded: '`INVALID_REQUEST` for the remaining filters. An ACL that matches again counts as 40 more',
  }),
};
