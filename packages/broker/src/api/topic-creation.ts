/**
 * Topics that the broker creates by itself: those that clients ask for by name, and the internal ones for offsets and
 * transactions.
 *
 * The creation goes to the controller like any other; a topic is asked for once however many clients want it at the same time.
 * Kafka tells them UNKNOWN_TOPIC_OR_PARTITION and leaves it to them to ask again, which kafkajs' consumers do not. Here they wait
 * a moment, until the leaders of the topic have had time to hear of it: named earlier, it would send clients to a broker that
 * does not know it.
 */
import { configResourceTypes, coordinatorTopicNamed, minCoordinatorSegmentBytes, invalidTopicName } from '@jackdaw/metadata';
import type { CoordinatorTopic, MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, errorName, type CreateTopicsRequestDraft } from '@jackdaw/protocol';
import type { BrokerConfig } from '../config/broker-config.ts';
import { sleep } from '../time/sleep.ts';
import { controllerApis } from '../quorum/controller-apis.ts';
import type { ControllerClient } from '../quorum/controller-client.ts';
import { whenImageShows, type ImageWatcher } from './image-waits.ts';

/** The broker whose clients want topics. */
interface TopicCreator extends ImageWatcher {
  readonly config: BrokerConfig;
  readonly controller: ControllerClient;
}

type NewTopic = CreateTopicsRequestDraft['topics'][number];

/** Longest wait of a request for the topics that it caused. */
const waitMs = 1_000;
/** From the moment at which this broker hears of a topic to that at which all others have, with much to spare. */
const spreadMs = 100;
const controllerTimeoutMs = 5_000;
/** Topics that may be on their way at once; more are refused until some are there. */
const maxPending = 1_000;

export class TopicCreation {
  readonly #broker: () => TopicCreator;
  readonly #onRefused: (internalTopic: string, reason: string) => void;
  readonly #pending = new Map<string, Promise<void>>();

  /** Clients hear only that a coordinator is not available: an operator has to be told why. */
  constructor(broker: () => TopicCreator, onRefused: (internalTopic: string, reason: string) => void = () => undefined) {
    this.#broker = broker;
    this.#onRefused = onRefused;
  }

  isUnderWay(name: string): boolean {
    return this.#pending.has(name);
  }

  /**
   * Creates the topics that do not exist; resolves when they can be used, or after a moment. What keeps one from being created
   * may pass, as a want of brokers does: the next client that asks begins again.
   */
  async create(names: readonly string[], configs: NewTopic['configs'] = []): Promise<void> {
    const creations = names.map((name) => this.#createOne(name, configs));
    await new Promise<void>((resolve) => {
      const timer = this.#broker().timers.setTimer(waitMs, resolve);
      void Promise.all(creations).finally(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  /** One that the broker itself needs in a certain form. Resolves with the reason when it is not there and led in time. */
  async createAs(topic: NewTopic): Promise<string | null> {
    const broker = this.#broker();
    try {
      const request = { topics: [topic], timeoutMs: controllerTimeoutMs, validateOnly: false };
      const { topics } = await broker.controller.call(controllerApis.createTopics, request, controllerTimeoutMs);
      const { errorCode = ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage = null } = topics[0] ?? {};
      if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS)
        return errorMessage ?? errorName(errorCode);
      const isLed = await whenImageShows(broker, (image) => hasLeaders(image, topic.name), broker.clock.monotonicMs() + waitMs);
      return isLed ? null : 'it has no leader yet';
    } catch (error) {
      return error instanceof Error ? error.message : String(error);
    }
  }

  #createOne(name: string, configs: NewTopic['configs']): Promise<void> {
    const pending = this.#pending.get(name);
    if (pending !== undefined) return pending;
    if (invalidTopicName(name) !== null || this.#pending.size >= maxPending) return Promise.resolve();
    const creation = this.#ask(name, configs).finally(() => this.#pending.delete(name));
    this.#pending.set(name, creation);
    return creation;
  }

  async #ask(name: string, configs: NewTopic['configs']): Promise<void> {
    const broker = this.#broker();
    try {
      const response = await broker.controller.call(
        controllerApis.createTopics,
        {
          topics: [{ ...newTopic(broker, name), ...(configs.length > 0 && { configs }) }],
          timeoutMs: controllerTimeoutMs,
          validateOnly: false,
        },
        controllerTimeoutMs,
      );
      const { errorCode = ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage = null } = response.topics[0] ?? {};
      const isInternal = coordinatorTopicNamed(name) !== undefined;
      if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS) {
        if (isInternal) this.#onRefused(name, errorMessage ?? errorName(errorCode));
        return;
      }
      await whenImageShows(broker, (image) => hasLeaders(image, name), broker.clock.monotonicMs() + waitMs);
      // Whoever looks for a coordinator asks again by itself.
      if (!isInternal) await sleep(broker.timers, spreadMs);
    } catch {
      // Nobody could be asked: whoever wants the topic asks again.
    }
  }
}

function hasLeaders(image: MetadataImage, name: string): boolean {
  const topic = image.topicByName(name);
  if (topic === null) return false;
  for (const { leader } of topic.partitions.values()) if (leader < 0) return false;
  return true;
}

function newTopic(broker: TopicCreator, name: string): NewTopic {
  const { view, voters } = broker.config;
  const coordinator = coordinatorTopicNamed(name);
  if (coordinator === undefined) {
    // Those of the broker that was asked, not of whoever is the controller.
    const numPartitions = view.number('num.partitions');
    return { name, numPartitions, replicationFactor: view.number('default.replication.factor'), assignments: [], configs: [] };
  }
  const { settings, compressionType, cleanup } = coordinator;
  const overrides = broker.image().overridesOf(configResourceTypes.broker, '');
  const wanted = Number(overrides.get(settings.replicationFactor) ?? view.number(settings.replicationFactor));
  // A cluster that can never have so many brokers would wait for them for ever.
  const replicationFactor = Math.min(wanted, Math.max(voters.length, broker.image().brokers.size));
  return {
    name,
    numPartitions: view.number(settings.numPartitions),
    replicationFactor,
    assignments: [],
    configs: [
      ...Object.entries(cleanup).map(([key, value]) => ({ name: key, value })),
      { name: 'compression.type', value: compressionType },
      { name: 'segment.bytes', value: String(Math.max(minCoordinatorSegmentBytes, view.number(settings.segmentBytes))) },
      ...minIsrOf(settings, { replicationFactor, wanted, view }),
    ],
  };
}

/** With fewer replicas than were wanted, one of them may still be away, as long as there are two. */
function minIsrOf(
  { minIsr }: CoordinatorTopic['settings'],
  { replicationFactor, wanted, view }: { replicationFactor: number; wanted: number; view: BrokerConfig['view'] },
): { name: string; value: string }[] {
  if (minIsr === undefined) return [];
  const most = replicationFactor < wanted ? Math.max(1, replicationFactor - 1) : replicationFactor;
  return [{ name: 'min.insync.replicas', value: String(Math.min(view.number(minIsr), most)) }];
}
