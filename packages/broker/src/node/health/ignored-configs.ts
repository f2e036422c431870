/**
 * Tracks the stored configs that brokers ignore, for this node's health report. An earlier release may have accepted them.
 *
 * It checks the configs of all brokers, so that health also names a value that keeps another broker from starting.
 */
import type { NodeReport } from '@jackdaw/client';
import {
  configKey,
  configResourceTypes,
  isStoredStaticConfig,
  validateBrokerConfigChange,
  validateGroupConfig,
  validateTopicConfig,
  type ConfigResource,
  type ConfigView,
  type MetadataDelta,
  type MetadataImage,
} from '@jackdaw/metadata';

interface InvalidConfig extends ConfigResource {
  readonly name: string;
  readonly reason: string;
}

/** Whether the report may name a resource. */
export interface NameFilters {
  readonly topic: (name: string) => boolean;
  readonly group: (name: string) => boolean;
}

const maxReported = 20;

export class IgnoredConfigs {
  readonly #nodeId: number;
  readonly #view: ConfigView;
  /** Keyed by resource and config name. */
  readonly #invalid = new Map<string, InvalidConfig>();

  constructor(nodeId: number, view: ConfigView) {
    this.#nodeId = nodeId;
    this.#view = view;
  }

  onMetadata(delta: MetadataDelta, image: MetadataImage): void {
    // The delta does not list a deleted topic's configs as changed.
    for (const topic of delta.deletedTopics.values()) {
      for (const [key, { resourceType, resourceName }] of this.#invalid)
        if (resourceType === configResourceTypes.topic && resourceName === topic.name) this.#invalid.delete(key);
    }
    for (const { resourceType, resourceName, names } of delta.changedConfigs.values()) {
      const overrides = image.overridesOf(resourceType, resourceName);
      for (const name of names) {
        const value = overrides.get(name);
        const reason = value === undefined ? null : validate({ resourceType, resourceName }, name, value);
        const config = { resourceType, resourceName, name };
        if (reason !== null) this.#invalid.set(keyOf(config), { ...config, reason });
        else if (this.#invalid.size > 0) this.#invalid.delete(keyOf(config));
      }
    }
  }

  report(mayName: NameFilters): NodeReport['ignoredConfigs'] {
    // The view also ignores values that conflict with this broker's config file, and secrets that it cannot resolve.
    const own = this.#view.ignored.map(({ scope, name, reason }) => {
      const resourceName = scope === 'cluster' ? '' : String(this.#nodeId);
      return { resourceType: configResourceTypes.broker, resourceName, name, reason };
    });
    const all = [...own.filter((config) => !this.#invalid.has(keyOf(config))), ...this.#invalid.values()];
    return all.slice(0, maxReported).map(({ resourceType: type, resourceName, name, reason }) => {
      if (type === configResourceTypes.broker) return { resourceType: 'broker', resourceName, name, reason };
      const resourceType = type === configResourceTypes.topic ? 'topic' : 'group';
      return mayName[resourceType](resourceName)
        ? { resourceType, resourceName, name, reason }
        : { resourceType, resourceName: null, name, reason: 'The value is invalid' };
    });
  }
}

/** The telemetry service reports invalid client metrics subscriptions itself. */
function validate({ resourceType, resourceName }: ConfigResource, name: string, value: string): string | null {
  switch (resourceType) {
    case configResourceTypes.broker:
      if (isStoredStaticConfig(name)) return null;
      return validateBrokerConfigChange({ name, value, scope: resourceName === '' ? 'cluster' : 'broker' });
    case configResourceTypes.topic:
      return validateTopicConfig(name, value);
    case configResourceTypes.group:
      return validateGroupConfig(name, value);
    default:
      return null;
  }
}

function keyOf({ resourceType, resourceName, name }: Omit<InvalidConfig, 'reason'>): string {
  return `${name} ${configKey(resourceType, resourceName)}`;
}
