/**
 * Resolves `min.insync.replicas`. The controller and all leaders must use the same value, or the ELR would name replicas that
 * lack committed records (KIP-966). So only the metadata counts: a topic's override, then the cluster-wide default, and then the
 * value in the active controller's config file, which that controller stores (controller/store-min-isr.ts).
 */

import { minIsrKey, type MinIsrSetting } from '@jackdaw/protocol';
import { expectDefined } from '@jackdaw/base';
import type { ConfigMap, ConfigView } from './config-view.ts';
import { parseConfigValue } from './parse-value.ts';
import { topicConfigKeys } from './topic-keys.ts';

const topicKey = expectDefined(topicConfigKeys.get(minIsrKey), 'min.insync.replicas is a topic config');

export function minIsrSettingOf(topicOverrides: ConfigMap, view: ConfigView): MinIsrSetting {
  const override = topicOverrides.get(minIsrKey);
  if (override !== undefined && parseConfigValue(topicKey, override).ok) return Number(override);
  return view.isSet(minIsrKey) ? view.number(minIsrKey) : 'unset';
}
