/** Declares how each client API is audited. A test fails for an API that is in neither table. */
import { ApiKey, apis, clusterResourceName, storeActions } from '@jackdaw/protocol';
import { auditRule, change, detail, item, type AuditRule } from './audit-rule.ts';
import { configRules } from './config-rules.ts';
import { groupRules } from './group-rules.ts';
import { securityRules } from './security-rules.ts';
import { topicRules } from './topic-rules.ts';

export const auditRules: ReadonlyMap<number, AuditRule> = new Map([
  ...topicRules,
  ...configRules,
  ...groupRules,
  ...securityRules,
  auditRule(apis.updateFeatures, {
    *items({ featureUpdates }, { image }) {
      for (const { feature, maxVersionLevel } of featureUpdates) {
        yield item(
          'cluster',
          clusterResourceName,
          [change(feature, image().features.get(feature) ?? 0, maxVersionLevel)],
          feature,
        );
      }
    },
    results: ({ results = [] }) => results.map(({ feature, errorCode }) => ({ key: feature, errorCode })),
  }),
  auditRule(apis.unregisterBroker, { items: ({ brokerId }) => [item('broker', brokerId)] }),
  auditRule(apis.unregisterController, { items: ({ controllerId }) => [item('broker', controllerId)] }),
  auditRule(apis.addRaftVoter, {
    items: ({ voterId, listeners }) => {
      const endpoints = listeners.map(({ host, port }) => detail('endpoint', `${host}:${port}`));
      return [item('broker', voterId, endpoints)];
    },
  }),
  auditRule(apis.removeRaftVoter, { items: ({ voterId }) => [item('broker', voterId)] }),
  auditRule(apis.alterStore, {
    items: ({ action }) => {
      const name = Object.entries(storeActions).find(([, value]) => value === action)?.[0] ?? String(action);
      return [item('cluster', clusterResourceName, [detail('action', name)])];
    },
  }),
  auditRule(apis.sidelineBroker, {
    items: ({ brokerId, isSidelined }, { image }) => {
      const registration = image().brokers.get(brokerId);
      return [item('broker', brokerId, [change('sidelined', registration && registration.sideline !== null, isSidelined)])];
    },
  }),
]);

/**
 * Aborting a transaction takes an InitProducerId request, which every transactional producer also sends when it starts. This rule
 * therefore applies only to admin tools.
 */
export const [, fenceProducerRule] = auditRule(apis.initProducerId, {
  items: ({ transactionalId }) => (transactionalId === null ? [] : [item('transactional-id', transactionalId)]),
});

/** Whether the API's rule sees every denied request. The authorizer records the denials of all other APIs. */
export function recordsDenials(apiKey: number): boolean {
  return auditRules.has(apiKey) && apiKey !== ApiKey.LeaveGroup;
}

/** The APIs without a rule, by the reason why they need none. */
export const apisWithoutRule: Readonly<Record<string, readonly (keyof typeof ApiKey)[]>> = {
  'offset-resets.ts selects the commits to record': ['OffsetCommit', 'TxnOffsetCommit'],
  'fenceProducerRule records those of admin tools': ['InitProducerId'],
  'the topics that it creates are recorded as CreateTopics': ['Metadata', 'StreamsGroupHeartbeat'],
  'the listener records failed logins': ['SaslHandshake', 'SaslAuthenticate'],
  'applications use it to produce or consume': [
    'Produce',
    'Fetch',
    'FindCoordinator',
    'JoinGroup',
    'Heartbeat',
    'SyncGroup',
    'AddPartitionsToTxn',
    'AddOffsetsToTxn',
    'EndTxn',
    'ConsumerGroupHeartbeat',
    'GetTelemetrySubscriptions',
    'PushTelemetry',
    'ShareGroupHeartbeat',
    'ShareFetch',
    'ShareAcknowledge',
    'StreamsGroupTopologyDescriptionUpdate',
    'UpdateShareLocks',
  ],
  'it changes nothing': [
    'ListOffsets',
    'OffsetFetch',
    'DescribeGroups',
    'ListGroups',
    'ApiVersions',
    'OffsetForLeaderEpoch',
    'DescribeAcls',
    'DescribeConfigs',
    'DescribeLogDirs',
    'DescribeDelegationToken',
    'ListPartitionReassignments',
    'DescribeClientQuotas',
    'DescribeUserScramCredentials',
    'DescribeQuorum',
    'DescribeCluster',
    'DescribeProducers',
    'DescribeTransactions',
    'ListTransactions',
    'ConsumerGroupDescribe',
    'ListConfigResources',
    'DescribeTopicPartitions',
    'ShareGroupDescribe',
    'ReadShareGroupState',
    'ReadShareGroupStateSummary',
    'StreamsGroupDescribe',
    'DescribeShareGroupOffsets',
    'ListScheduledRecords',
    'DescribeShareBacklog',
    'DescribeMirrors',
    'DescribeMirrorSource',
    'FetchMirrorSource',
    'DescribeGroupLag',
    'DescribeLagHistory',
    'DescribeBackup',
    'DescribeClients',
    'DescribeTopicUsage',
    'ValidateDeletion',
    'DescribeLimits',
    'DescribeHealth',
    'DescribeDeduplication',
    'DescribeSickBrokers',
    'DescribeShareRecords',
    'DescribePrincipal',
    'ListOverdueQueues',
  ],
};
