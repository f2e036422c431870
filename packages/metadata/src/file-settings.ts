/** Compares what the brokers' config files say (config/remembered-keys.ts) with each other, and with the cluster's values. */

import type { NodeId } from '@jackdaw/base';
import { splitList } from './config/parse-value.ts';
import { fileLinesOf, rememberedKeys, requirementStates, storedNameOf, type RememberedKey } from './config/remembered-keys.ts';
import type { MetadataImage } from './image.ts';
import { configResourceTypes, type FileSetting } from './records.ts';

export interface ConfigMismatch {
  readonly name: string;
  /** Null if each broker goes by its own file. */
  readonly clusterValue: string | null;
  /** Whether the cluster remembers the setting. The values of the others are left empty, because they are digests. */
  readonly isRemembered: boolean;
  readonly groups: FileGroup[];
}

/** The brokers whose files say the same about a setting. */
interface FileGroup {
  /** Null if the files do not set it. */
  readonly value: string | null;
  /** See `leftoverLineOf`. */
  readonly leftoverLine: string | null;
  readonly brokerIds: NodeId[];
}

const decidingSuffix = '/line';
const overriddenSuffix = '/overridden';

/** Names the list of a setting's overridden lines, both in a registration and among the cluster's values. */
export function overriddenNameOf(name: string): string {
  return name + overriddenSuffix;
}

/** Returns what a broker registers about the lines of a setting that has synonyms. */
export function synonymSettingsOf(key: RememberedKey, file: ReadonlyMap<string, string>): FileSetting[] {
  const { deciding, overridden } = fileLinesOf(key, file);
  if (key.lines.length < 2 || deciding === undefined) return [];
  return [
    { name: key.name + decidingSuffix, value: deciding },
    { name: overriddenNameOf(key.name), value: overridden.join(',') },
  ];
}

/**
 * Returns the line that gives a file its value, if another line used to override it, and otherwise null. Such a line has come
 * into force through a removal, so it cannot weaken the cluster.
 */
export function leftoverLineOf(image: MetadataImage, settings: readonly FileSetting[] | null, name: string): string | null {
  const line = fileValueOf(settings, name + decidingSuffix);
  return line !== undefined && splitList(rememberedValueOf(image, overriddenNameOf(name)) ?? '').includes(line) ? line : null;
}

export function fileValueOf(settings: readonly FileSetting[] | null, name: string): string | undefined {
  return settings?.find((setting) => setting.name === name)?.value;
}

/** Returns undefined until the cluster is at `jackdaw.version` 8 and its brokers have reported their files. */
export function rememberedValueOf(image: MetadataImage, name: string): string | undefined {
  return image.overridesOf(configResourceTypes.broker, '').get(storedNameOf(name));
}

/** Returns the names of the settings that the cluster requires of every broker. */
export function requiredSettingsOf(image: MetadataImage): string[] {
  return rememberedKeys.map(({ name }) => name).filter((name) => rememberedValueOf(image, name) === requirementStates.required);
}

/** Returns the required settings that a file neither has nor turns off. */
export function droppedSettings(required: readonly string[], settings: readonly FileSetting[]): string[] {
  return required.filter((name) => fileValueOf(settings, name) === undefined);
}

/** Returns the settings that differ between the brokers' files, or from the cluster's value. A dynamic default settles both. */
export function findConfigMismatches(image: MetadataImage): ConfigMismatch[] {
  const brokers = [...image.brokers.values()].filter(({ fileSettings }) => fileSettings !== null);
  brokers.sort((a, b) => a.brokerId - b.brokerId);
  const written = brokers.flatMap(({ fileSettings }) => (fileSettings ?? []).map(({ name }) => name));
  const compared = written.filter((name) => !name.endsWith(decidingSuffix) && !name.endsWith(overriddenSuffix));
  const names = new Set([...rememberedKeys.map(({ name }) => name), ...compared.sort()]);
  const dynamicDefaults = image.overridesOf(configResourceTypes.broker, '');
  return [...names].flatMap((name) => {
    if (dynamicDefaults.has(name)) return [];
    const files: FileGroup[] = [];
    for (const { brokerId, fileSettings } of brokers) {
      const value = fileValueOf(fileSettings, name) ?? null;
      const leftoverLine = leftoverLineOf(image, fileSettings, name);
      const same = files.find((group) => group.value === value && group.leftoverLine === leftoverLine);
      if (same === undefined) files.push({ value, leftoverLine, brokerIds: [brokerId] });
      else same.brokerIds.push(brokerId);
    }
    const key = rememberedKeys.find((one) => one.name === name);
    const stored = key === undefined ? undefined : rememberedValueOf(image, name);
    const meanings = new Set(files.map(({ value }) => value ?? key?.defaultValue));
    if (stored !== undefined) meanings.add(stored);
    if (meanings.size <= 1) return [];
    const groups = files.map((group) => (key === undefined && group.value !== null ? { ...group, value: '' } : group));
    const clusterValue = stored === undefined || stored === requirementStates.off ? null : stored;
    return [{ name, clusterValue, isRemembered: key !== undefined, groups }];
  });
}
