/** Public exports of the config tables, re-exported by `src/index.ts`. */

export type {
  ConfigImportance,
  ConfigKey,
  ConfigRule,
  ConfigStatus,
  ConfigSynonym,
  ConfigTable,
  ConfigType,
  ConfigUnit,
  ConfigUpdateMode,
  ConfigValue,
} from './config-key.ts';
export { balanceModes } from './broker-keys-balance.ts';
export {
  brokerConfigKeys,
  derivedLimitKeys,
  internalBrokerKeys,
  type BooleanKey,
  type BrokerKey,
  type ListKey,
  type NumberKey,
  type StringKey,
} from './broker-keys.ts';
export {
  defaultPushIntervalMs,
  illegalClientPattern,
  parseClientMatch,
  parseClientMetricsConfig,
  type ClientSelector,
} from './client-metrics.ts';
export {
  ConfigView,
  type ConfigLayers,
  type ConfigMap,
  type IgnoredConfig,
  type ReferenceResolver,
  type References,
} from './config-view.ts';
export {
  configSources,
  describeConfigs,
  growthEntry,
  type ConfigEntry,
  type ConfigEntrySynonym,
  type ConfigSourceCode,
  type DescribedResource,
  type DescribeOptions,
} from './describe-configs.ts';
export {
  foreignBrokerKeys,
  isIgnoredBrokerKey,
  isOpenBrokerKey,
  openBrokerKeyPrefixes,
  type ForeignKey,
} from './foreign-keys.ts';
export { guardKeys, guardProblem, guardRemedy, missingGuard, type GuardKey } from './guard-keys.ts';
export { groupBrokerKey, groupNumber, groupOverride, limitedGroupKeys } from './group-config.ts';
export { clientMetricsConfigKeys, groupConfigKeys } from './group-keys.ts';
export { brokerKeyNamed, listenerKeyOf, listenerKeyPrefix, saslMechanismNames, type ListenerKey } from './listener-keys.ts';
export { isMirrorConnectionKey, mirrorConfigKeys, mirrorTokenUrlKey } from './mirror-keys.ts';
export { scheduledTopicOf, type ScheduledTopic } from './schedule-keys.ts';
export { canonicalConfigText, maxConfigValueLength, parseConfigValue, splitList, type ParsedConfigValue } from './parse-value.ts';
export {
  effectiveConfigText,
  effectiveTopicConfig,
  effectiveTopicConfigText,
  largestBatchBytes,
  type CompressionTypeName,
  type TopicConfig,
} from './topic-config.ts';
export { schemaContextKey, schemaContextOf } from './schema-context.ts';
export { anySchemaOrigin, schemaOriginKey, schemaOriginKeys, schemaOriginOf } from './schema-origin.ts';
export { topicConfigKeys } from './topic-keys.ts';
export {
  validateClientMetricsConfig,
  validateGroupConfig,
  validateMirrorConfig,
  validateTopicConfig,
  validateTopicConfigs,
} from './validate.ts';
export { validateBrokerConfigChange, type BrokerConfigChange } from './validate-broker.ts';
export { inheritances, validateInheritedValue } from './inherited-values.ts';
export { perAddressKeys, perAddressLimits } from './per-address-limits.ts';
export { resetDurationMs } from './share-reset.ts';
export { minIsrSettingOf } from './min-isr.ts';
export {
  anonymousClientsKey,
  authorizerKey,
  backupEnableKey,
  isStoredStaticConfig,
  loginsSetting,
  rememberedKeys,
  requirementStates,
  storedNameOf,
  writtenValueOf,
} from './remembered-keys.ts';
export { staticMinIsrConfig } from './static-min-isr.ts';
export { protectedKey } from './protection-keys.ts';
export { brokerRetentionKeys, retentionOf, topicRetentionKeys, withChanges, type Retention } from './retention.ts';
export { discoveryKeys, reliesOnZooKeeper, zooKeeperWarning } from './zookeeper.ts';
export { workaroundNames, type WorkaroundName } from './workaround-names.ts';
