/**
 * Derives from the broker config and the feature levels whether streams groups (KIP-1071) are enabled, and each group's settings.
 */
import type { StreamsGroupConfig } from '@jackdaw/coordinator';
import { configResourceTypes, groupNumber, groupOverride, streamsVersionFeature } from '@jackdaw/metadata';
import type { ConfigView, MetadataImage } from '@jackdaw/metadata';

/** Returns why streams groups are disabled, or null if they are enabled. */
export function reasonStreamsGroupsDisabled(image: MetadataImage, view: ConfigView): string | null {
  if ((image.features.get(streamsVersionFeature) ?? 0) === 0)
    return `Streams groups need ${streamsVersionFeature} 1. Run jackdaw cluster features upgrade.`;
  const protocolsKey = 'group.coordinator.rebalance.protocols';
  return view.list(protocolsKey).includes('streams') ? null : `Streams groups are disabled. Add streams to ${protocolsKey}.`;
}

/** Returns a group's current effective settings. */
export function streamsGroupConfigOf(groupId: string, image: MetadataImage, view: ConfigView): StreamsGroupConfig {
  const overrides = image.overridesOf(configResourceTypes.group, groupId);
  const delayMs = groupOverride('streams.initial.rebalance.delay.ms', overrides);
  const standbys = groupOverride('streams.num.standby.replicas', overrides);
  return {
    sessionTimeoutMs: groupNumber('streams.session.timeout.ms', overrides, view),
    heartbeatIntervalMs: groupNumber('streams.heartbeat.interval.ms', overrides, view),
    assignmentIntervalMs: groupNumber('streams.assignment.interval.ms', overrides, view),
    maxSize: view.number('group.streams.max.size'),
    initialRebalanceDelayMs: delayMs === undefined ? view.number('group.streams.initial.rebalance.delay.ms') : Number(delayMs),
    standbyReplicas:
      standbys === undefined
        ? view.number('group.streams.num.standby.replicas')
        : Math.min(Number(standbys), view.number('group.streams.max.standby.replicas')),
    // The list is parsed only when it is needed, because it may be long and the other settings are read often.
    get requiredTags() {
      const tags = groupOverride('streams.rack.aware.assignment.tags', overrides)?.split(',');
      return (tags ?? view.list('group.streams.rack.aware.assignment.tags')).map((tag) => tag.trim()).filter((tag) => tag !== '');
    },
  };
}
