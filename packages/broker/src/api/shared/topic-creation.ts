/**
 * Automatic topic creation, for topics that clients request by name and for the internal offsets and transaction topics.
 *
 * The request goes to the controller, once per topic however many clients are waiting. Kafka returns UNKNOWN_TOPIC_OR_PARTITION
 * and expects a retry, which kafkajs consumers do not perform. Here clients wait briefly instead, until the partition leaders
 * have had time to learn of the topic. Responding earlier would send clients to a broker that does not know it.
 *
 * As in Kafka (`DefaultAutoTopicCreationManager`), this broker's `num.partitions` and `default.replication.factor` each apply
 * only if its configuration sets them. Otherwise the active controller's value applies.
 */
import { errorMessageOf, Quota } from '@jackdaw/base';
import {
  configResourceTypes,
  coordinatorTopicNamed,
  minCoordinatorSegmentBytes,
  invalidTopicName,
  tooManyPartitions,
} from '@jackdaw/metadata';
import type { CoordinatorTopic, MetadataImage, NumberKey } from '@jackdaw/metadata';
import {
  auditTopic,
  defaultDeadLetterTopic,
  ErrorCode,
  errorName,
  fullReplicationFactor,
  minIsrKey,
  type CreateTopicsRequestDraft,
} from '@jackdaw/protocol';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import { sleep } from '../../runtime/time/sleep.ts';
import { controllerApis } from '../../core/quorum/controller-apis.ts';
import type { ControllerClient } from '../../core/quorum/controller-client.ts';
import type { ClientQuota } from '../../core/security/client-quotas.ts';
import { whenImageShows, type ImageWatcher } from './image-waits.ts';
import type { AuditActor } from '../../core/security/audit-entry.ts';

/** The parts of the broker that are needed to create topics. */
interface TopicCreator extends ImageWatcher {
  readonly config: BrokerConfig;
  readonly controller: ControllerClient;
}

type NewTopic = CreateTopicsRequestDraft['topics'][number];

/** The maximum time that a request waits for the topics that it auto-creates. */
const waitMs = 1_000;
/** A generous estimate of how long after this broker all other brokers learn of a new topic. */
const propagationDelayMs = 100;
const controllerTimeoutMs = 5_000;
/** The maximum number of concurrent creations. Further ones are skipped until some complete, and their clients ask again. */
const maxPending = 10_000;
/**
 * Topics are batched into one controller request up to this many partitions in total, which the controller creates in one step.
 */
const maxPartitionsPerCall = 50;
/** As a partition count or a replication factor, this selects the active controller's default. */
const controllerDefault = -1;

export interface CreationOptions {
  /** The user whose request needs the topics. Absent for topics that the broker needs itself. */
  readonly user?: string;
  /** That user, as the audit trail records it. */
  readonly actor?: AuditActor;
  /** That user's mutation quota. Topics beyond it are skipped, and the client retries as it does in Kafka. */
  readonly quota?: Pick<ClientQuota, 'tryChargeMutations' | 'chargeMutations'> | null;
  readonly configs?: NewTopic['configs'];
  /** Whether the controller's defaults apply even if this broker sets its own, as they do for Kafka's dead-letter topics. */
  readonly usesControllerDefaults?: boolean;
}

export class TopicCreation {
  readonly #broker: TopicCreator;
  readonly #expectedBrokers: () => number;
  readonly #onRejected: (internalTopic: string, reason: string) => void;
  readonly #controllerAs: (actor: AuditActor) => Pick<ControllerClient, 'call'>;
  readonly #pending = new Map<string, Promise<void>>();
  readonly #slots = new Quota(maxPending);
  /** An estimate of the controller's `num.partitions`, from its latest response. It sizes batches and quota charges. */
  #controllerPartitions = 1;

  /** `onRejected` reports why an internal topic could not be created. Clients only see COORDINATOR_NOT_AVAILABLE. */
  constructor(
    broker: TopicCreator,
    expectedBrokers: () => number,
    onRejected: (internalTopic: string, reason: string) => void = () => undefined,
    controllerAs: (actor: AuditActor) => Pick<ControllerClient, 'call'> = () => broker.controller,
  ) {
    this.#controllerAs = controllerAs;
    this.#broker = broker;
    this.#expectedBrokers = expectedBrokers;
    this.#onRejected = onRejected;
  }

  isPending(name: string): boolean {
    return this.#pending.has(name);
  }

  /**
   * Creates the missing topics, and resolves when they are usable or after a short timeout. A failure may be temporary, such as
   * too few brokers, so the next client request tries again.
   */
  async create(names: readonly string[], options: CreationOptions = {}): Promise<void> {
    const missing = [...new Set(names)].filter((name) => !this.#pending.has(name) && invalidTopicName(name) === null);
    // All users depend on the coordinators' internal topics, so the broker creates them for itself, not on behalf of the user
    // whose request happens to need them first.
    const userTopics: string[] = [];
    for (const name of missing) {
      // A consumer that subscribes early must not take the name of a topic that the brokers create on demand.
      if (name === defaultDeadLetterTopic) continue;
      if (name === auditTopic && this.#broker.config.view.boolean('jackdaw.audit.topic.enable')) continue;
      const coordinator = coordinatorTopicNamed(name);
      if (coordinator === undefined) userTopics.push(name);
      else this.#start([newInternalTopic(this.#broker, coordinator, this.#expectedBrokers())], {}, 0);
    }
    this.#startUserTopics(userTopics, options);
    const creations = new Set(names.flatMap((name) => this.#pending.get(name) ?? []));
    await new Promise<void>((resolve) => {
      const timer = this.#broker.timers.setTimer(waitMs, resolve);
      void Promise.all(creations).finally(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  /**
   * Creates a topic with explicit settings for the broker's own use. Resolves to null once it has leaders, or to the failure
   * reason.
   */
  async createAs(topic: NewTopic): Promise<string | null> {
    const broker = this.#broker;
    try {
      const request = { topics: [topic], timeoutMs: controllerTimeoutMs, validateOnly: false };
      const { topics } = await broker.controller.call(controllerApis.createTopics, request, controllerTimeoutMs);
      const { errorCode = ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage = null } = topics[0] ?? {};
      if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS)
        return errorMessage ?? errorName(errorCode);
      const hasLeader = await whenImageShows(
        broker,
        (image) => hasLeaders(image, topic.name),
        broker.clock.monotonicMs() + controllerTimeoutMs,
      );
      return hasLeader ? null : 'it has no leader yet';
    } catch (error) {
      return errorMessageOf(error);
    }
  }

  /** Skips the topics for which the user has no room or no quota. */
  #startUserTopics(names: readonly string[], options: CreationOptions): void {
    const { user = '', quota, configs = [], usesControllerDefaults = false } = options;
    const { view } = this.#broker.config;
    const settingOf = (key: NumberKey): number =>
      view.isSet(key) && !usesControllerDefaults ? view.number(key) : controllerDefault;
    const numPartitions = settingOf('num.partitions');
    const replicationFactor = settingOf('default.replication.factor');
    const expectedPartitions = numPartitions === controllerDefault ? this.#controllerPartitions : numPartitions;
    let topics: NewTopic[] = [];
    for (const name of names.slice(0, this.#slots.roomFor(user))) {
      if (quota?.tryChargeMutations(expectedPartitions) === false) break;
      topics.push({ name, numPartitions, replicationFactor, assignments: [], configs });
      if ((topics.length + 1) * expectedPartitions <= maxPartitionsPerCall) continue;
      this.#start(topics, options, expectedPartitions);
      topics = [];
    }
    if (topics.length > 0) this.#start(topics, options, expectedPartitions);
  }

  #start(topics: NewTopic[], options: CreationOptions, chargedPerTopic: number): void {
    const { user = '' } = options;
    const creation = this.#requestCreation(topics, options, chargedPerTopic).finally(() => {
      for (const { name } of topics) this.#pending.delete(name);
      this.#slots.ledger.add(user, -topics.length);
    });
    for (const { name } of topics) this.#pending.set(name, creation);
    this.#slots.ledger.add(user, topics.length);
  }

  /** Corrects the quota's charge to the partitions that the controller created for this request. */
  async #requestCreation(
    topics: NewTopic[],
    { user = '', quota, actor }: CreationOptions,
    chargedPerTopic: number,
  ): Promise<void> {
    const broker = this.#broker;
    try {
      const api = { ...controllerApis.createTopics, principal: user };
      const request = { topics, timeoutMs: controllerTimeoutMs, validateOnly: false };
      const isInternal = topics.every(({ name }) => coordinatorTopicNamed(name) !== undefined);
      const controller = isInternal
        ? broker.controller
        : this.#controllerAs(actor ?? { principal: `Broker:${broker.config.nodeId}` });
      const response = await controller.call(api, request, controllerTimeoutMs);
      const existing: string[] = [];
      for (const { name, numPartitions } of topics) {
        const result = response.topics.find((one) => one.name === name);
        const { errorCode = ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage = null } = result ?? {};
        const createdPartitions = result?.errorCode === ErrorCode.NONE ? result.numPartitions : 0;
        if (createdPartitions !== chargedPerTopic) quota?.chargeMutations(createdPartitions - chargedPerTopic);
        if (numPartitions === controllerDefault) {
          if (createdPartitions > 0) this.#controllerPartitions = createdPartitions;
          // The batch was too large for the controller, so send each topic separately when the client retries.
          else if (errorMessage === tooManyPartitions.errorMessage) this.#controllerPartitions = maxPartitionsPerCall;
        }
        if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) existing.push(name);
        else if (coordinatorTopicNamed(name) !== undefined) this.#onRejected(name, errorMessage ?? errorName(errorCode));
      }
      if (existing.length === 0) return;
      const areUsable = (image: MetadataImage): boolean => existing.every((name) => hasLeaders(image, name));
      await whenImageShows(broker, areUsable, broker.clock.monotonicMs() + waitMs);
      // Give the other brokers time to learn of the new topics. Internal topics need no such delay, because clients retry
      // FindCoordinator.
      if (existing.some((name) => coordinatorTopicNamed(name) === undefined)) await sleep(broker.timers, propagationDelayMs);
    } catch {
      // The controller is unreachable. The next request for the topics retries.
    }
  }
}

function hasLeaders(image: MetadataImage, name: string): boolean {
  const topic = image.topicByName(name);
  if (topic === null) return false;
  for (const { leader } of topic.partitions.values()) if (leader < 0) return false;
  return true;
}

function newInternalTopic(broker: TopicCreator, coordinator: CoordinatorTopic, expectedBrokers: number): NewTopic {
  const { view } = broker.config;
  const { name, settings, compressionType, cleanup } = coordinator;
  const overrides = broker.image().overridesOf(configResourceTypes.broker, '');
  const configuredFactor = Number(overrides.get(settings.replicationFactor) ?? view.number(settings.replicationFactor));
  // Cap the replication factor at the cluster size, or a small cluster could never create the topic.
  const replicationFactor = Math.min(configuredFactor, expectedBrokers);
  return {
    name,
    numPartitions: view.number(settings.numPartitions),
    replicationFactor,
    assignments: [],
    configs: [
      ...Object.entries(cleanup).map(([key, value]) => ({ name: key, value })),
      { name: 'compression.type', value: compressionType },
      { name: 'segment.bytes', value: String(Math.max(minCoordinatorSegmentBytes, view.number(settings.segmentBytes))) },
      ...minIsrOf(settings, { replicationFactor, configuredFactor, view }),
    ],
  };
}

/**
 * Returns `min.insync.replicas` for a coordinator's topic. If the topic's factor was reduced to fit a small cluster, the usual 2
 * is left unset. One of two replicas may then be offline, and the minimum becomes 2 when the topic has grown to three.
 */
function minIsrOf(
  { minIsr }: CoordinatorTopic['settings'],
  {
    replicationFactor,
    configuredFactor,
    view,
  }: { replicationFactor: number; configuredFactor: number; view: BrokerConfig['view'] },
): { name: string; value: string }[] {
  if (minIsr === undefined) return [];
  const value = Math.min(view.number(minIsr), configuredFactor);
  const isLeftUnset = replicationFactor < configuredFactor && replicationFactor < fullReplicationFactor && value === 2;
  return isLeftUnset ? [] : [{ name: minIsrKey, value: String(value) }];
}
