/**
 * Resolves configs for controller operations. The precedence is: topic override, this controller's dynamic override,
 * cluster-wide default, static value, built-in default (Kafka's `ConfigurationControlManager.getTopicConfig`).
 *
 * A view is valid for one decision, during which the image does not change.
 */

import type { MinIsrSetting } from '@jackdaw/protocol';
import { ConfigView } from '../config/config-view.ts';
import { minIsrSettingOf } from '../config/min-isr.ts';
import { effectiveTopicConfigText } from '../config/topic-config.ts';
import type { MetadataImage } from '../image.ts';
import type { TopicImage } from '../image-parts.ts';
import { configResourceTypes } from '../records.ts';
import type { ControllerContext } from './operation.ts';

/** The controller's own configuration with the dynamic layers of the image on top. */
export function controllerConfigView(
  image: MetadataImage,
  { settings, controllerId }: Pick<ControllerContext, 'settings' | 'controllerId'>,
): ConfigView {
  const view = new ConfigView(settings.staticConfig);
  view.replaceDynamic({
    dynamicBroker: image.overridesOf(configResourceTypes.broker, String(controllerId)),
    dynamicDefault: image.overridesOf(configResourceTypes.broker, ''),
  });
  return view;
}

/** The topic configs that affect leader elections. */
export interface ElectionConfig {
  /** `min.insync.replicas` as configured. `effectiveMinIsr` gives a partition's minimum. */
  readonly minIsr: MinIsrSetting;
  readonly uncleanElection: boolean;
}

export function electionConfigOf(image: MetadataImage, topic: TopicImage, view: ConfigView): ElectionConfig {
  const overrides = image.overridesOf(configResourceTypes.topic, topic.name);
  return {
    minIsr: minIsrSettingOf(overrides, view),
    uncleanElection: effectiveTopicConfigText('unclean.leader.election.enable', overrides, view) === 'true',
  };
}
