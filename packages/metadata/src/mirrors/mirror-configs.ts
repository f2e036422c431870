/**
 * Converts between a mirrored topic's state and its `mirror.*` configs.
 *
 * DescribeConfigs shows the state as these configs, and they are its stored form in metadata from below `jackdaw.version` 3.
 */
import { jackdawLevel } from '../features.ts';
import type { ImageContents } from '../image-parts.ts';
import { configResourceTypes } from '../records.ts';
import type { MirrorImage, MirrorTopic } from './mirror-image.ts';

export const mirrorNameKey = 'mirror.name';
export const mirrorStateKey = 'mirror.topic.state';
const sourceTopicKey = 'mirror.source.topic';
const sourceTopicIdKey = 'mirror.source.topic.id';

export const mirrorTopicKeys: readonly string[] = [mirrorNameKey, sourceTopicKey, sourceTopicIdKey, mirrorStateKey];

type Configs = ReadonlyMap<string, string>;

const firstLevelWithMirrorRecords = 3;

/** False only while old metadata is replayed or restored. */
export function hasMirrorRecords(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= firstLevelWithMirrorRecords;
}

/** Returns null if the configs do not name a mirror. */
export function mirrorTopicFromConfigs(
  topic: { readonly id: string; readonly name: string },
  configs: Configs,
): MirrorTopic | null {
  const valueOf = (key: string): string => configs.get(key)?.trim() ?? '';
  const mirror = valueOf(mirrorNameKey);
  if (mirror === '') return null;
  const state = valueOf(mirrorStateKey);
  return {
    topicId: topic.id,
    name: topic.name,
    mirror,
    sourceTopic: valueOf(sourceTopicKey) || topic.name,
    sourceTopicId: valueOf(sourceTopicIdKey),
    state: state === 'finishing' || state === 'promoting' ? state : 'mirroring',
    promotionId: -1,
    createdAtMs: -1,
    wasCompacted: false,
    copiedEndOffsets: [],
    accepted: [],
  };
}

export function mirrorTopicConfigs(topic: Pick<MirrorTopic, 'mirror' | 'sourceTopic' | 'sourceTopicId' | 'state'>): Configs {
  const configs = new Map([
    [mirrorNameKey, topic.mirror],
    [sourceTopicKey, topic.sourceTopic],
  ]);
  if (topic.sourceTopicId !== '') configs.set(sourceTopicIdKey, topic.sourceTopicId);
  // The state config shows both phases of an orderly promotion, `draining` and `finishing`, as `finishing`.
  if (topic.state !== 'mirroring') configs.set(mirrorStateKey, topic.state === 'draining' ? 'finishing' : topic.state);
  return configs;
}

interface ConfigSource {
  readonly mirrors: MirrorImage;
  overridesOf(resourceType: number, resourceName: string): Configs;
}

/** Returns a resource's overrides as the config APIs show them, including what is stored in mirror records. */
export function describedOverrides(image: ConfigSource, resourceType: number, resourceName: string): Configs {
  const stored = image.overridesOf(resourceType, resourceName);
  if (resourceType === configResourceTypes.mirror) return image.mirrors.configs.get(resourceName) ?? stored;
  const copy = resourceType === configResourceTypes.topic ? image.mirrors.copyOf(resourceName) : null;
  return copy === null || stored.has(mirrorNameKey) ? stored : new Map([...stored, ...mirrorTopicConfigs(copy)]);
}
