/** Derives the cluster's values of the remembered settings (config/remembered-keys.ts) from the brokers' registrations. */

import { splitList } from '../config/parse-value.ts';
import { rememberedKeys, requirementStates, saferOf, storedNameOf, type RememberedKey } from '../config/remembered-keys.ts';
import { supportsRememberedSettings } from '../features.ts';
import { fileValueOf, rememberedValueOf } from '../file-settings.ts';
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
    const current = rememberedValueOf(image, key.name);
    const value = nextValue(key, current, brokers);
    const name = storedNameOf(key.name);
    return value === current ? [] : [{ type: 'config', resourceType: configResourceTypes.broker, resourceName: '', name, value }];
  });
}

/** A broker that is down counts too. If it has never reported its file, it agrees to nothing. */
function nextValue(key: RememberedKey, current: string | undefined, brokers: readonly BrokerRegistration[]): string {
  const written = brokers.map(({ fileSettings }) => fileValueOf(fileSettings, key.name));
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
