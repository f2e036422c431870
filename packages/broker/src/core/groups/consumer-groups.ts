/**
 * Derives from the broker config and the feature levels whether KIP-848 consumer groups are enabled, and each group's settings.
 */
import { defaultConsumerGroupConfig, type ConsumerGroupConfig } from '@jackdaw/coordinator';
import { configResourceTypes, groupNumber, groupVersionFeature, type ConfigView, type MetadataImage } from '@jackdaw/metadata';
import { knownAssignors } from '../../runtime/config/assignor-names.ts';

const policies: ReadonlyMap<string, ConsumerGroupConfig['migrationPolicy']> = new Map(
  (['disabled', 'upgrade', 'downgrade', 'bidirectional'] as const).map((policy) => [policy, policy]),
);

/** Whether consumer groups are enabled: the feature level must allow them, and the broker config must not disable them. */
export function hasConsumerGroups(image: MetadataImage, view: ConfigView): boolean {
  return (
    (image.features.get(groupVersionFeature) ?? 0) > 0 && view.list('group.coordinator.rebalance.protocols').includes('consumer')
  );
}

/** Returns a group's current effective settings. */
export function consumerGroupConfigOf(groupId: string, image: MetadataImage, view: ConfigView): ConsumerGroupConfig {
  const overrides = image.overridesOf(configResourceTypes.group, groupId);
  const policy = view.string('group.consumer.migration.policy')?.toLowerCase() ?? '';
  return {
    ...defaultConsumerGroupConfig,
    sessionTimeoutMs: groupNumber('consumer.session.timeout.ms', overrides, view),
    heartbeatIntervalMs: groupNumber('consumer.heartbeat.interval.ms', overrides, view),
    assignmentIntervalMs: groupNumber('consumer.assignment.interval.ms', overrides, view),
    maxSize: view.number('group.consumer.max.size'),
    assignors: knownAssignors(view.list('group.consumer.assignors')),
    migrationPolicy: policies.get(policy) ?? defaultConsumerGroupConfig.migrationPolicy,
  };
}
