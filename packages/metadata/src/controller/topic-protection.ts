/**
 * Rejects requests that would remove the records of a protected topic (`jackdaw.protected`), or change the audit topic.
 *
 * Both the controller and the broker that forwards a request run these checks. The controller has the newest metadata, but a
 * dedicated controller's config file may lack the defaults that the brokers apply.
 */

import { auditTopic, defaultDeadLetterTopic, queueRoleKey } from '@jackdaw/protocol';
import { ConfigView, type ConfigMap } from '../config/config-view.ts';
import { protectedDefaultKey, protectedKey } from '../config/protection-keys.ts';
import { withRememberedValues } from '../config/remembered-keys.ts';
import { restoreIncompleteKey } from '../config/restore-keys.ts';
import { brokerRetentionKeys, retentionOf, topicRetentionKeys, withChanges, type Retention } from '../config/retention.ts';
import { isTrue } from '../config/validate-tier.ts';
import type { MetadataImage } from '../image.ts';
import { configKey, type ConfigResource } from '../image-parts.ts';
import { configResourceTypes } from '../records.ts';
import { apiError, type ApiError } from './api-error.ts';
import { isAuditTopic } from '../audit-topic.ts';
import { deadLetterEnableKey } from '../broker-topics.ts';
import { auditTrailKey } from '../config/audit-keys.ts';

const { topic: topicType, broker: brokerType } = configResourceTypes;

/** The internal topics that Kafka Streams purges with DeleteRecords, including those of foreign-key joins. */
const repartitionSuffix = /-(repartition|subscription-(registration|response)(-\d+)?-topic)$/i;

export function isRepartitionTopic(name: string): boolean {
  return repartitionSuffix.test(name);
}

export function protectionError(topic: string, consequence: string): ApiError {
  const remedy = `To allow it, first set ${protectedKey}=false on the topic, in a separate request.`;
  return apiError('POLICY_VIOLATION', `Topic ${topic} is protected, and this request would ${consequence}. ${remedy}`);
}

function unnamedProtectionError(): ApiError {
  const remedy = `To allow it, an administrator must first override the default on that topic, or set ${protectedKey}=false.`;
  return apiError('POLICY_VIOLATION', `This default would remove records of a protected topic. ${remedy}`);
}

const auditTopicError = apiError(
  'POLICY_VIOLATION',
  `Clients cannot change the audit topic ${auditTopic}. The broker config jackdaw.audit.retention.ms sets its retention.`,
);

export const auditTrailKeyError = apiError('INVALID_CONFIG', `Only brokers can set ${auditTrailKey}. Omit it.`);

const deadLetterKeyError = apiError(
  'INVALID_CONFIG',
  `Clients cannot change ${deadLetterEnableKey} of ${defaultDeadLetterTopic}.`,
);

type TopicFilter = (topic: string) => boolean;

/** Checks the resources of one request. Protection is read from the image, so a request cannot lift it for its own changes. */
export class TopicProtection {
  readonly #image: MetadataImage;
  readonly #staticConfig: ConfigMap;
  /** The overrides of the resources that have passed. Two changes that are harmless alone can shorten retention together. */
  readonly #accepted = new Map<string, ConfigMap>();
  #views: readonly ViewChange[] | null = null;

  constructor(image: MetadataImage, staticConfig: ConfigMap) {
    this.#image = image;
    this.#staticConfig = withRememberedValues(staticConfig, image.overridesOf(brokerType, ''));
  }

  checkDeletion(topic: string): ApiError | null {
    if (isAuditTopic(this.#image, topic)) return auditTopicError;
    return this.#isProtected(topic) ? protectionError(topic, 'delete it') : null;
  }

  /** Checks a request that would remove many jobs or pending records at once. */
  checkPurge(topic: string, consequence = 'purge its jobs'): ApiError | null {
    return this.#isProtected(topic) ? protectionError(topic, consequence) : null;
  }

  /** The cluster default exempts repartition topics, which would otherwise grow forever. */
  checkDeleteRecords(topic: string): ApiError | null {
    if (isAuditTopic(this.#image, topic)) return auditTopicError;
    if (!this.#isProtected(topic)) return null;
    const isExempt = isRepartitionTopic(topic) && !this.#image.overridesOf(topicType, topic).has(protectedKey);
    return isExempt ? null : protectionError(topic, 'delete records');
  }

  /** In `changes`, null removes an override. The error for a default names a topic only if `mayDescribe` allows it. */
  checkChange(
    { resourceType, resourceName }: ConfigResource,
    changes: ReadonlyMap<string, string | null>,
    mayDescribe?: TopicFilter,
  ): ApiError | null {
    if (resourceType === topicType && isAuditTopic(this.#image, resourceName)) {
      // Reassignment tools throttle every topic that they move.
      return [...changes.keys()].every((name) => name.endsWith('.replication.throttled.replicas')) ? null : auditTopicError;
    }
    if (resourceType === topicType && changes.has(auditTrailKey)) return auditTrailKeyError;
    if (resourceType === topicType && resourceName === defaultDeadLetterTopic && changes.has(deadLetterEnableKey)) {
      const current = this.#image.overridesOf(topicType, resourceName).get(deadLetterEnableKey);
      if (isTrue(changes.get(deadLetterEnableKey) ?? undefined) !== isTrue(current)) return deadLetterKeyError;
    }
    const isTopic = resourceType === topicType && this.#isProtected(resourceName);
    const isDefault = resourceType === brokerType && brokerRetentionKeys.some((name) => changes.has(name));
    if (!isTopic && !isDefault) return null;
    const key = configKey(resourceType, resourceName);
    this.#accepted.set(key, withChanges(this.#image.overridesOf(resourceType, resourceName), changes));
    const error = isTopic
      ? this.#checkTopic(resourceName, (this.#views ??= this.#brokerViews()))
      : this.#checkAllTopics(mayDescribe);
    if (error !== null) this.#accepted.delete(key);
    if (isDefault) this.#views = null;
    return error;
  }

  /** A topic that is being restored is not protected yet, because the restore sets its final retention last. */
  #isProtected(topic: string): boolean {
    const overrides = this.#image.overridesOf(topicType, topic);
    const value =
      overrides.get(protectedKey) ??
      this.#image.overridesOf(brokerType, '').get(protectedDefaultKey) ??
      this.#staticConfig.get(protectedDefaultKey);
    return isTrue(value) && !isTrue(overrides.get(restoreIncompleteKey)) && this.#image.topicIdsByName.has(topic);
  }

  #checkAllTopics(mayDescribe?: TopicFilter): ApiError | null {
    const views = this.#brokerViews();
    // Most topics have the same overrides, so each combination is evaluated once.
    const checked = new Set<string>();
    for (const topic of this.#image.topicIdsByName.keys()) {
      if (!this.#isProtected(topic)) continue;
      const combination = signatureOf(topicRetentionKeys, this.#overridesOf(topicType, topic));
      const error = checked.has(combination) ? null : this.#checkTopic(topic, views);
      if (error !== null) return mayDescribe?.(topic) === true ? error : unnamedProtectionError();
      checked.add(combination);
    }
    return null;
  }

  #checkTopic(topic: string, views: readonly ViewChange[]): ApiError | null {
    const { before, after } = this.#overridesOf(topicType, topic);
    if (isTrue(after.get(restoreIncompleteKey))) return protectionError(topic, `set ${restoreIncompleteKey}`);
    const [wasQueue, isQueue] = [before, after].map((overrides) => overrides.get(queueRoleKey)?.trim() === 'jobs');
    if (wasQueue === true && isQueue === false) return protectionError(topic, 'let retention delete its unfinished jobs');
    for (const view of views) {
      const loss = describeLoss(retentionOf(before, view.before), retentionOf(after, view.after), before !== after);
      if (loss !== null) return protectionError(topic, loss);
    }
    return null;
  }

  /** Returns the brokers' distinct defaults. Every broker counts, because a replica can move to any of them. */
  #brokerViews(): ViewChange[] {
    const defaults = this.#overridesOf(brokerType, '');
    const layers = Array.from(this.#image.brokers.keys(), (id) => this.#overridesOf(brokerType, String(id)));
    const distinct = new Map(layers.map((layer) => [signatureOf(brokerRetentionKeys, layer), layer]));
    const viewOf = (dynamicBroker: ConfigMap, dynamicDefault: ConfigMap): ConfigView => {
      const view = new ConfigView(this.#staticConfig);
      view.replaceDynamic({ dynamicBroker, dynamicDefault });
      return view;
    };
    return Array.from(distinct.values(), ({ before, after }) => ({
      before: viewOf(before, defaults.before),
      after: viewOf(after, defaults.after),
    }));
  }

  #overridesOf(resourceType: number, name: string): Change<ConfigMap> {
    const before = this.#image.overridesOf(resourceType, name);
    return { before, after: this.#accepted.get(configKey(resourceType, name)) ?? before };
  }
}

interface Change<T> {
  readonly before: T;
  readonly after: T;
}

type ViewChange = Change<ConfigView>;

function signatureOf(keys: readonly string[], { before, after }: Change<ConfigMap>): string {
  return before.size + after.size === 0 ? '' : JSON.stringify(keys.map((key) => [before.get(key), after.get(key)]));
}

/** Returns how a change could remove records, or null. A default that the topic's cleanup policy does not use may be lowered. */
function describeLoss(before: Retention, after: Retention, isTopicChange: boolean): string | null {
  if (before.isDeleting !== after.isDeleting || before.isCompacting !== after.isCompacting) return 'change its cleanup.policy';
  if (before.isTiered && !after.isTiered) return 'delete its records in the object store';
  const limits = [
    ['retention.ms', 'retentionMs', after.isDeleting || isTopicChange],
    ['retention.bytes', 'retentionBytes', after.isDeleting || isTopicChange],
    ['delete.retention.ms', 'deleteRetentionMs', after.isCompacting],
    ['min.compaction.lag.ms', 'minCompactionLagMs', after.isCompacting],
  ] as const;
  for (const [name, field, isUsed] of limits) {
    if (!isUsed || after[field] >= before[field]) continue;
    return `lower its ${name} from ${before[field] === Infinity ? 'unlimited' : before[field]} to ${after[field]}`;
  }
  return null;
}
