/** Translates config changes that define a mirror, or a topic's mirror state, into mirror records. */
import { effectiveTopicConfigText } from '../config/topic-config.ts';
import type { MetadataImage } from '../image.ts';
import { mirrorStateKey, mirrorTopicFromConfigs, mirrorTopicKeys } from '../mirrors/mirror-configs.ts';
import { mirrorRecordOf, mirrorTopicRecordOf } from '../mirrors/mirror-image.ts';
import { actionOfStateConfig, checkMirrorTopicConfigs } from '../mirrors/mirror-transitions.ts';
import { configResourceTypes, type ConfigRecord, type MetadataRecord } from '../records.ts';
import type { ConfigChangeSet } from './alter-config-rules.ts';
import { transitionRecords } from './alter-mirror-topics.ts';
import type { ApiError } from './api-error.ts';
import { controllerConfigView } from './effective-config.ts';
import type { ControllerContext } from './operation.ts';

/** Returns the records that store a validated change. `records` are the config records of the values that differ. */
export function recordsOfConfigChange(
  image: MetadataImage,
  { resourceType, resourceName, overrides, changes }: ConfigChangeSet,
  records: ConfigRecord[],
  context: ControllerContext,
): MetadataRecord[] | ApiError {
  if (resourceType === configResourceTypes.mirror && records.length > 0) {
    return [overrides.size === 0 ? { type: 'removeMirror', name: resourceName } : mirrorRecordOf(resourceName, overrides)];
  }
  if (resourceType !== configResourceTypes.topic) return records;
  const topic = image.mirrors.topics.get(resourceName);
  const error = checkMirrorTopicConfigs(resourceName, topic, changes);
  if (error !== null) return error;
  if (topic === undefined) return records;
  const stateChange = records.find(({ name }) => name === mirrorStateKey);
  const action = stateChange === undefined || topic.state === 'promoted' ? null : actionOfStateConfig(stateChange.value);
  const isMarked = topic.state !== 'promoted' && endsCompaction(image, resourceName, overrides, context);
  const changed = isMarked ? { ...topic, wasCompacted: true } : topic;
  const transition = action === null ? [] : transitionRecords(changed, action, context);
  if (!Array.isArray(transition)) return transition;
  return [...withoutMirrorKeys(records), ...(isMarked ? [mirrorTopicRecordOf(changed)] : []), ...transition];
}

function endsCompaction(
  image: MetadataImage,
  topic: string,
  overrides: ReadonlyMap<string, string>,
  context: ControllerContext,
): boolean {
  const view = controllerConfigView(image, context);
  const compacts = (configs: ReadonlyMap<string, string>): boolean =>
    effectiveTopicConfigText('cleanup.policy', configs, view)?.includes('compact') === true;
  return compacts(image.overridesOf(configResourceTypes.topic, topic)) && !compacts(overrides);
}

/** Returns the records that store a new topic's configs. */
export function recordsOfNewTopicConfigs(
  topic: { readonly id: string; readonly name: string },
  records: readonly ConfigRecord[],
  context: ControllerContext,
): readonly MetadataRecord[] {
  const copy = mirrorTopicFromConfigs(topic, new Map(records.map(({ name, value }) => [name, value ?? ''])));
  if (copy === null) return records;
  const createdAtMs = Math.floor(context.settings.credentials?.wallMs() ?? -1);
  return [...withoutMirrorKeys(records), mirrorTopicRecordOf({ ...copy, createdAtMs })];
}

function withoutMirrorKeys(records: readonly ConfigRecord[]): ConfigRecord[] {
  return records.filter(({ name }) => !mirrorTopicKeys.includes(name));
}
