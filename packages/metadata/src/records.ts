/**
 * The metadata records, which are the only way to change an image.
 *
 * The controller produces a list of records, Raft commits it as one entry, and every node replays it. Names, fields and
 * defaults match Kafka's metadata records, with `type` as the discriminant. As in Kafka, −1 means "no leader" and null in a
 * change record means "unchanged".
 */

import type { NodeId } from '@jackdaw/base';
import {
  accessControlEntryRecord,
  backupRecord,
  brokerRegistrationChangeRecord,
  clearElrRecord,
  clientQuotaRecord,
  configRecord,
  delegationTokenRecord,
  featureLevelRecord,
  fenceBrokerRecord,
  mirrorRecord,
  mirrorTopicRecord,
  noOpRecord,
  partitionChangeRecord,
  partitionRecord,
  producerIdsRecord,
  registerBrokerRecord,
  removeAccessControlEntryRecord,
  removeDelegationTokenRecord,
  removeMirrorRecord,
  removeTopicRecord,
  removeUserScramCredentialRecord,
  sidelineRecord,
  storeStateRecord,
  tierManifestRecord,
  tierRecord,
  tierStoreRecord,
  topicGrowthRecord,
  topicRecord,
  unfenceBrokerRecord,
  unregisterBrokerRecord,
  userScramCredentialRecord,
  type Body,
} from '@jackdaw/protocol';

/** `PartitionRecord.leader`: the partition has no leader. */
export const noLeader: NodeId = -1;
/** `PartitionChangeRecord.leader`: the leader stays, and so does the leader epoch. */
export const noLeaderChange: NodeId = -2;

/** 0: the leader has all committed data; 1: it was elected uncleanly and is still recovering (KIP-704). */
export type LeaderRecoveryState = 0 | 1;
export const leaderRecovered: LeaderRecoveryState = 0;
export const leaderRecovering: LeaderRecoveryState = 1;

/** The ConfigResource type codes. `mirror` is Jackdaw-specific. */
export const configResourceTypes = { topic: 2, broker: 4, brokerLogger: 8, clientMetrics: 16, group: 32, mirror: 64 } as const;

/** Kafka has no record type for the cluster id, so it is stored as this cluster-wide config. */
export const clusterIdConfig = 'cluster.id';
/** The cluster-wide config that stores the next node id to allocate. */
export const nextNodeIdConfig = 'jackdaw.next.node.id';
/** The cluster-wide config that stores the cutoff for bootstrap users (`access/first-users.ts`). */
export const firstUsersEndConfig = 'jackdaw.first.users.end';
/** The cluster-wide config that stores the name of a restored cluster's folder in the store. */
export const tierFolderConfig = 'jackdaw.tier.folder';

/** Maps each record type to its schema. The record types below are derived from it. */
export const recordTables = {
  registerBroker: registerBrokerRecord,
  unregisterBroker: unregisterBrokerRecord,
  topic: topicRecord,
  partition: partitionRecord,
  config: configRecord,
  partitionChange: partitionChangeRecord,
  /** Only old Kafka versions write `fenceBroker` and `unfenceBroker` records. Jackdaw can replay them. */
  fenceBroker: fenceBrokerRecord,
  unfenceBroker: unfenceBrokerRecord,
  removeTopic: removeTopicRecord,
  featureLevel: featureLevelRecord,
  producerIds: producerIdsRecord,
  brokerRegistrationChange: brokerRegistrationChangeRecord,
  noOp: noOpRecord,
  clearElr: clearElrRecord,
  accessControlEntry: accessControlEntryRecord,
  removeAccessControlEntry: removeAccessControlEntryRecord,
  userScramCredential: userScramCredentialRecord,
  removeUserScramCredential: removeUserScramCredentialRecord,
  delegationToken: delegationTokenRecord,
  removeDelegationToken: removeDelegationTokenRecord,
  clientQuota: clientQuotaRecord,
  mirror: mirrorRecord,
  removeMirror: removeMirrorRecord,
  mirrorTopic: mirrorTopicRecord,
  tier: tierRecord,
  tierStore: tierStoreRecord,
  tierManifest: tierManifestRecord,
  storeState: storeStateRecord,
  backup: backupRecord,
  sideline: sidelineRecord,
  topicGrowth: topicGrowthRecord,
} as const;

export type RecordType = keyof typeof recordTables;
export type RecordOf<T extends RecordType> = T extends RecordType
  ? { readonly type: T } & Immutable<Body<(typeof recordTables)[T]>>
  : never;
export type MetadataRecord = RecordOf<RecordType>;

type Immutable<T> = T extends Uint8Array
  ? T
  : T extends readonly (infer E)[]
    ? readonly Immutable<E>[]
    : { readonly [K in keyof T]: Immutable<T[K]> };

export type RegisterBrokerRecord = RecordOf<'registerBroker'>;
export type BrokerEndpoint = RegisterBrokerRecord['endPoints'][number];
/** The inclusive range of levels that a broker supports for a feature. */
export type BrokerFeature = RegisterBrokerRecord['features'][number];
/** What a broker's config file says about a setting that guards data or access (config/remembered-keys.ts). */
export type FileSetting = NonNullable<RegisterBrokerRecord['fileSettings']>[number];
export type UnregisterBrokerRecord = RecordOf<'unregisterBroker'>;
export type TopicRecord = RecordOf<'topic'>;
export type PartitionRecord = RecordOf<'partition'>;
export type ConfigRecord = RecordOf<'config'>;
export type PartitionChangeRecord = RecordOf<'partitionChange'>;
export type FenceBrokerRecord = RecordOf<'fenceBroker'>;
export type UnfenceBrokerRecord = RecordOf<'unfenceBroker'>;
export type RemoveTopicRecord = RecordOf<'removeTopic'>;
export type FeatureLevelRecord = RecordOf<'featureLevel'>;
export type ProducerIdsRecord = RecordOf<'producerIds'>;
export type BrokerRegistrationChangeRecord = RecordOf<'brokerRegistrationChange'>;
export type ClearElrRecord = RecordOf<'clearElr'>;

/** Builds a partition change record. Fields not in `changes` are marked as unchanged. */
export function partitionChange(
  topicId: string,
  partitionId: number,
  changes: Partial<Omit<PartitionChangeRecord, 'type' | 'topicId' | 'partitionId'>>,
): PartitionChangeRecord {
  return {
    type: 'partitionChange',
    partitionId,
    topicId,
    isr: null,
    leader: noLeaderChange,
    replicas: null,
    removingReplicas: null,
    addingReplicas: null,
    leaderRecoveryState: -1,
    directories: null,
    eligibleLeaderReplicas: null,
    lastKnownElr: null,
    originalReplicas: null,
    ...changes,
  };
}

/** Builds a broker registration change record. Fields not in `changes` are marked as unchanged. */
export function brokerRegistrationChange(
  brokerId: NodeId,
  brokerEpoch: number,
  changes: Partial<Omit<BrokerRegistrationChangeRecord, 'type' | 'brokerId' | 'brokerEpoch'>>,
): BrokerRegistrationChangeRecord {
  return {
    type: 'brokerRegistrationChange',
    brokerId,
    brokerEpoch,
    fenced: 0,
    inControlledShutdown: 0,
    logDirs: [],
    cordonedLogDirs: null,
    machine: null,
    instance: 1,
    ...changes,
  };
}
