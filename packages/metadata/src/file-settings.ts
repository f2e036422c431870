/** Compares what the brokers' config files say (config/remembered-keys.ts) with each other, and with the cluster's values. */

import type { NodeId } from '@jackdaw/base';
import { rememberedKeys, requirementStates, storedNameOf } from './config/remembered-keys.ts';
import type { MetadataImage } from './image.ts';
import { configResourceTypes, type FileSetting } from './records.ts';

export interface ConfigMismatch {
  readonly name: string;
  /** Null if each broker goes by its own file. */
  readonly clusterValue: string | null;
  /** Whether the cluster remembers the setting. The values of the others are left empty, because they are digests. */
  readonly isRemembered: boolean;
  /** The brokers, grouped by their files' value, which is null if a file does not set it. */
  readonly groups: { readonly value: string | null; readonly brokerIds: NodeId[] }[];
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
  const names = new Set([...rememberedKeys.map(({ name }) => name), ...written.sort()]);
  const dynamicDefaults = image.overridesOf(configResourceTypes.broker, '');
  return [...names].flatMap((name) => {
    if (dynamicDefaults.has(name)) return [];
    const idsByValue = new Map<string | null, NodeId[]>();
    for (const { brokerId, fileSettings } of brokers) {
      const value = fileValueOf(fileSettings, name) ?? null;
      idsByValue.set(value, [...(idsByValue.get(value) ?? []), brokerId]);
    }
    const key = rememberedKeys.find((one) => one.name === name);
    const stored = key === undefined ? undefined : rememberedValueOf(image, name);
    const meanings = new Set([...idsByValue.keys()].map((value) => value ?? key?.defaultValue));
    if (stored !== undefined) meanings.add(stored);
    if (meanings.size <= 1) return [];
    const groups = Array.from(idsByValue, ([value, brokerIds]) => ({
      value: key === undefined && value !== null ? '' : value,
      brokerIds,
    }));
    const clusterValue = stored === undefined || stored === requirementStates.off ? null : stored;
    return [{ name, clusterValue, isRemembered: key !== undefined, groups }];
  });
}
