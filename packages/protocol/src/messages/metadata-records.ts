/**
 * The records of the metadata log, which are the only way to change the cluster's state (architecture, idea 2).
 *
 * The controller generates records, Raft commits them, and every node replays them. A schema's key is the record's type number
 * in Kafka's metadata log. Directory fields come from KIP-858, and eligible leader replicas from KIP-966.
 */
import type { Body } from '../schema.ts';
import {
  array,
  boolean,
  int16,
  int32,
  int64,
  int8,
  message,
  nullable,
  ownTag,
  since,
  string,
  tagged,
  uint16,
  uuid,
  withDefault,
} from '../schema.ts';

export const registerBrokerRecord = message(
  { name: 'RegisterBrokerRecord', key: 0, versions: [0, 4], flexibleFrom: 0 },
  {
    brokerId: int32,
    isMigratingZkBroker: since(2, boolean, false),
    /** Identifies the broker process. Each restart has a new incarnation id. */
    incarnationId: uuid,
    /** The Raft index of the entry that registered this incarnation. */
    brokerEpoch: int64,
    endPoints: array({
      name: string,
      host: string,
      port: uint16,
      /** Kafka's SecurityProtocol id: 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL. */
      securityProtocol: int16,
    }),
    features: array({
      name: string,
      minSupportedVersion: int16,
      maxSupportedVersion: int16,
    }),
    rack: nullable(string),
    fenced: withDefault(boolean, true),
    inControlledShutdown: since(1, boolean, false),
    /** The ids of the broker's online log directories. */
    logDirs: tagged(0, since(3, array(uuid))),
    /** The ids of the cordoned log directories. Null until the broker has reported them in a heartbeat. */
    cordonedLogDirs: tagged(1, since(4, nullable(array(uuid)), null)),
    /** The broker's machine and its number there. */
    machine: tagged(ownTag, since(4, nullable(string), null)),
    instance: tagged(ownTag + 1, since(4, int32, 1)),
    /** What the broker's config file says about the settings that guard data or access. Null below `jackdaw.version` 8. */
    fileSettings: tagged(ownTag + 2, since(4, nullable(array({ name: string, value: string })), null)),
    /** The broker's directories, including the missing ones that still hold replicas. Empty below `jackdaw.version` 8. */
    logDirPaths: tagged(ownTag + 3, since(4, array({ id: uuid, path: string, isConfigured: boolean }))),
  },
);
export type RegisterBrokerRecord = Body<typeof registerBrokerRecord>;

export const unregisterBrokerRecord = message(
  { name: 'UnregisterBrokerRecord', key: 1, versions: [0, 0], flexibleFrom: 0 },
  {
    brokerId: int32,
    brokerEpoch: int64,
  },
);
export type UnregisterBrokerRecord = Body<typeof unregisterBrokerRecord>;

export const topicRecord = message(
  { name: 'TopicRecord', key: 2, versions: [0, 0], flexibleFrom: 0 },
  {
    name: string,
    topicId: uuid,
  },
);
export type TopicRecord = Body<typeof topicRecord>;

export const partitionRecord = message(
  { name: 'PartitionRecord', key: 3, versions: [0, 2], flexibleFrom: 0 },
  {
    partitionId: withDefault(int32, -1),
    topicId: uuid,
    /** The replicas in order of leader preference. `directories` uses the same order. */
    replicas: array(int32),
    isr: array(int32),
    removingReplicas: array(int32),
    addingReplicas: array(int32),
    /** -1 if the partition has no leader. */
    leader: withDefault(int32, -1),
    /** 1 while the leader is recovering from an unclean election. */
    leaderRecoveryState: tagged(0, withDefault(int8, 0)),
    leaderEpoch: withDefault(int32, -1),
    partitionEpoch: withDefault(int32, -1),
    directories: since(1, array(uuid)),
    /** The ELR (KIP-966). Null is equivalent to an empty list. */
    eligibleLeaderReplicas: tagged(1, since(2, nullable(array(int32)), null)),
    lastKnownElr: tagged(2, since(2, nullable(array(int32)), null)),
    /** During a reassignment, the previous replicas in their original order. A Jackdaw extension. */
    originalReplicas: tagged(ownTag, withDefault(nullable(array(int32)), null)),
  },
);
export type PartitionRecord = Body<typeof partitionRecord>;

export const configRecord = message(
  { name: 'ConfigRecord', key: 4, versions: [0, 0], flexibleFrom: 0 },
  {
    /** 2 topic, 4 broker, 16 client metrics, 32 group. */
    resourceType: int8,
    resourceName: string,
    name: string,
    /** Null deletes the config. */
    value: nullable(string),
  },
);
export type ConfigRecord = Body<typeof configRecord>;

export const partitionChangeRecord = message(
  { name: 'PartitionChangeRecord', key: 5, versions: [0, 2], flexibleFrom: 0 },
  {
    partitionId: withDefault(int32, -1),
    topicId: uuid,
    /** Null means unchanged, as it does for all lists in this record. */
    isr: tagged(0, withDefault(nullable(array(int32)), null)),
    /** -1 means no leader, and -2 unchanged. Any value but -2 bumps the leader epoch, even if the leader stays the same. */
    leader: tagged(1, withDefault(int32, -2)),
    replicas: tagged(2, withDefault(nullable(array(int32)), null)),
    removingReplicas: tagged(3, withDefault(nullable(array(int32)), null)),
    addingReplicas: tagged(4, withDefault(nullable(array(int32)), null)),
    /** -1 means unchanged. */
    leaderRecoveryState: tagged(5, withDefault(int8, -1)),
    directories: tagged(8, since(1, nullable(array(uuid)), null)),
    eligibleLeaderReplicas: tagged(6, since(2, nullable(array(int32)), null)),
    lastKnownElr: tagged(7, since(2, nullable(array(int32)), null)),
    /** Set to an empty list when the reassignment ends. A Jackdaw extension. */
    originalReplicas: tagged(ownTag, withDefault(nullable(array(int32)), null)),
  },
);
export type PartitionChangeRecord = Body<typeof partitionChangeRecord>;

export const fenceBrokerRecord = message(
  { name: 'FenceBrokerRecord', key: 7, versions: [0, 0], flexibleFrom: 0 },
  {
    id: int32,
    epoch: int64,
  },
);
export type FenceBrokerRecord = Body<typeof fenceBrokerRecord>;

export const unfenceBrokerRecord = message(
  { name: 'UnfenceBrokerRecord', key: 8, versions: [0, 0], flexibleFrom: 0 },
  {
    id: int32,
    epoch: int64,
  },
);
export type UnfenceBrokerRecord = Body<typeof unfenceBrokerRecord>;

export const removeTopicRecord = message(
  { name: 'RemoveTopicRecord', key: 9, versions: [0, 0], flexibleFrom: 0 },
  {
    topicId: uuid,
  },
);
export type RemoveTopicRecord = Body<typeof removeTopicRecord>;

export const featureLevelRecord = message(
  { name: 'FeatureLevelRecord', key: 12, versions: [0, 0], flexibleFrom: 0 },
  {
    name: string,
    /** 0 disables the feature. */
    featureLevel: int16,
  },
);
export type FeatureLevelRecord = Body<typeof featureLevelRecord>;

export const producerIdsRecord = message(
  { name: 'ProducerIdsRecord', key: 15, versions: [0, 0], flexibleFrom: 0 },
  {
    brokerId: int32,
    brokerEpoch: withDefault(int64, -1),
    /** The first id of the next block to allocate. */
    nextProducerId: int64,
  },
);
export type ProducerIdsRecord = Body<typeof producerIdsRecord>;

export const brokerRegistrationChangeRecord = message(
  { name: 'BrokerRegistrationChangeRecord', key: 17, versions: [0, 3], flexibleFrom: 0 },
  {
    brokerId: int32,
    brokerEpoch: int64,
    /** 1 fences the broker, -1 unfences it, and 0 means unchanged. */
    fenced: tagged(0, int8),
    /** 1 starts a controlled shutdown, and 0 means unchanged. Only a new registration clears it. */
    inControlledShutdown: tagged(1, since(1, int8)),
    /** An empty list means unchanged. */
    logDirs: tagged(2, since(2, array(uuid))),
    cordonedLogDirs: tagged(3, since(3, nullable(array(uuid)), null)),
    /** Null means that the machine and the instance number are unchanged. */
    machine: tagged(ownTag, since(3, nullable(string), null)),
    instance: tagged(ownTag + 1, since(3, int32, 1)),
  },
);
export type BrokerRegistrationChangeRecord = Body<typeof brokerRegistrationChangeRecord>;

export const noOpRecord = message({ name: 'NoOpRecord', key: 20, versions: [0, 0], flexibleFrom: 0 }, {});
export type NoOpRecord = Body<typeof noOpRecord>;

export const clearElrRecord = message(
  { name: 'ClearElrRecord', key: 28, versions: [0, 0], flexibleFrom: 0 },
  {
    /** The topic whose ELR is cleared because `min.insync.replicas` changed. Empty for all topics (KIP-966). */
    topicName: string,
  },
);
export type ClearElrRecord = Body<typeof clearElrRecord>;
