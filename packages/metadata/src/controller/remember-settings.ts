/** Derives the cluster's values of the remembered settings (config/remembered-keys.ts) from the brokers' registrations. */

import { splitList } from '../config/parse-value.ts';
import { rememberedKeys, requirementStates, saferOf, storedNameOf, type RememberedKey } from '../config/remembered-keys.ts';
import { supportsRememberedSettings } from '../features.ts';
import { fileValueOf, leftoverLineOf, overriddenNameOf, rememberedValueOf } from '../file-settings.ts';
import type { MetadataImage } from '../image.ts';
import type { BrokerRegistration } from '../image-parts.ts';
import { configResourceTypes, type ConfigRecord } from '../records.ts';

/** Returns the changes that are due, usually none. */
export function rememberedSettingRecords(image: MetadataImage): ConfigRecord[] {
  if (!supportsRememberedSettings(image)) return [];
  const brokers = [...image.brokers.values()];
  const unreported = brokers.filter(({ fileSettings }) => fileSettings === null);
  // Just after the level was raised, the broker with the longest retention may be the last to report its file.
  if (unreported.length === brokers.length || unreported.some(({ fenced }) => !fenced)) return [];
  return rememberedKeys.flatMap((key) => {
    const value = nextValue(image, key, brokers);
    const records = recordsToStore(image, key.name, value);
    if (key.lines.length < 2) return records;
    return [...records, ...recordsToStore(image, overriddenNameOf(key.name), nextOverriddenLines(image, key, value, brokers))];
  });
}

function recordsToStore(image: MetadataImage, setting: string, value: string | null): ConfigRecord[] {
  if (value === (rememberedValueOf(image, setting) ?? null)) return [];
  return [{ type: 'config', resourceType: configResourceTypes.broker, resourceName: '', name: storedNameOf(setting), value }];
}

/** The lines that were overridden are kept for as long as any file differs from the cluster's value. */
function nextOverriddenLines(
  image: MetadataImage,
  key: RememberedKey,
  value: string,
  brokers: readonly BrokerRegistration[],
): string | null {
  const name = overriddenNameOf(key.name);
  const isSettled = brokers.every(({ fileSettings }) => fileValueOf(fileSettings, key.name) === value);
  const lists = brokers.map(({ fileSettings }) => fileValueOf(fileSettings, name));
  if (!isSettled) lists.push(rememberedValueOf(image, name));
  const lines = new Set(lists.flatMap((list) => splitList(list ?? '')));
  return lines.size === 0 ? null : [...lines].sort().join(',');
}

/** A broker that is down counts too. If it has never reported its file, it agrees to nothing. */
function nextValue(image: MetadataImage, key: RememberedKey, brokers: readonly BrokerRegistration[]): string {
  const current = rememberedValueOf(image, key.name);
  const written = brokers.map(({ fileSettings }) =>
    leftoverLineOf(image, fileSettings, key.name) === null ? fileValueOf(fileSettings, key.name) : undefined,
  );
  const agreed = new Set(written).size === 1 ? written[0] : undefined;
  const meanings = brokers
    .filter(({ fileSettings }) => fileSettings !== null)
    .map(({ fileSettings }) => fileValueOf(fileSettings, key.name) ?? key.defaultValue);
  switch (key.rule) {
    case 'longest': {
      const safest = meanings.reduce(saferOf);
      return current === undefined || !written.includes(undefined) ? safest : saferOf(current, safest);
    }
    case 'unanimous':
      return agreed ?? current ?? meanings.reduce(commonPolicy);
    case 'required':
      return agreed ?? current ?? requirementStates.off;
  }
}

/** If the files disagree from the start, the cluster removes only the records that every file would remove. */
function commonPolicy(first: string, second: string): string {
  const others = splitList(second);
  return splitList(first)
    .filter((policy) => others.includes(policy))
    .join(',');
}
