/**
 * Turns a dead letter back into the record to send, reading the original from its source offset where the dead letter lacks a
 * part of it.
 *
 * A share group's record returns to its partition. A retry topic's goes to `jackdaw.retry.to` and a schedule topic's to
 * `deliver-to`, both without a further delay.
 */
import { apis, dedupIdHeader, queueNames } from '@jackdaw/protocol';
import { describeConfigs } from '../admin/configs.ts';
import { describeIds, type IdRules } from '../admin/describe-ids.ts';
import { isJackdawCluster } from '../admin/features.ts';
import { findTopic } from '../admin/find-topic.ts';
import { expectSuccess, KafkaError } from '../errors.ts';
import type { TopicMetadata } from '../metadata.ts';
import { partitionForKey } from '../murmur2.ts';
import { partitionKey, type ProducerRecord } from '../records.ts';
import { headersToRedrive, headerText, isTopicName, redrivenIdHeaders, type DeadLetter } from './dead-letter.ts';
import { allTopicIdsOf } from './former-topics.ts';
import type { PageReader, PageRecord } from './page-reader.ts';

/** Why a dead letter cannot be redriven. `gone` is final, whereas a `failed` one may succeed once the cause is fixed. */
export interface RedriveProblem {
  readonly kind: 'gone' | 'failed';
  readonly reason: string;
}

export type Restored =
  /** `lacksHeaders`: the dead letter has no copy of the original's headers, and the original is gone. */
  { readonly kind: 'restored'; readonly record: ProducerRecord; readonly lacksHeaders: boolean } | RedriveProblem;

/** The maximum number of topics whose metadata is cached. */
const maxCachedTopics = 1_000;

export class RecordRestorer {
  readonly #reader: PageReader;
  readonly #topicIds = new Map<string, Promise<string[]>>();
  readonly #topics = new Map<string, Promise<TopicMetadata | null>>();
  readonly #retryTargets = new Map<string, Promise<string | null>>();
  /** The last page of a source partition. Consecutive dead letters usually come from nearby offsets. */
  #page: { readonly key: string; readonly from: number; readonly to: number; readonly records: readonly PageRecord[] } | null =
    null;
  readonly #redriveChecks = new Map<string, Promise<boolean>>();
  readonly #idRules = new Map<string, Promise<IdRules>>();
  #isJackdaw: Promise<boolean> | undefined;

  constructor(reader: PageReader) {
    this.#reader = reader;
  }

  /**
   * Builds the record to send for a dead letter. Throws only if the cluster is unavailable. An error that concerns this dead
   * letter's source or target topic is returned as a problem.
   */
  async restore(letter: DeadLetter, retryId: string): Promise<Restored> {
    try {
      const found = letter.content === 'whole' ? letter : await this.#readOriginal(letter);
      const isGone = !('offset' in found);
      if (isGone && (found.kind === 'failed' || letter.content === 'none')) return found;
      const { key, value, headers } = isGone ? letter : found;
      const topic = await this.#targetOf(letter, headers);
      if (typeof topic !== 'string') return topic;
      const target = await this.#topic(topic);
      if (target === null) return failed(`its topic ${topic} does not exist`);
      const { partition } = letter.source;
      const isJob = letter.groupId === topic || letter.source.topic === queueNames(topic).scheduleTopic;
      // With a null value, an id header would release the id.
      const hasIds = isJob && value !== null && (await this.#supportsMarkers());
      const added = hasIds ? redrivenIdHeaders(headers, (await this.#checksRedrives(topic)) ? retryId : null) : [];
      const kept = [...headersToRedrive(headers, letter.kind), ...added].map((header) => ({
        key: header.key,
        value: copyOf(header.value),
      }));
      const record = { topic, key: copyOf(key), value: copyOf(value), headers: kept };
      const keepsPartition = letter.kind === 'share' && partition < target.partitions.length;
      const chosen = keepsPartition ? partition : hasIds ? await this.#partitionOfId(target, key, headers) : undefined;
      return { kind: 'restored', record: chosen === undefined ? record : { ...record, partition: chosen }, lacksHeaders: isGone };
    } catch (error) {
      if (error instanceof KafkaError) return failed(error.message);
      throw error;
    }
  }

  /** Returns the partition of a job whose id selects it. */
  async #partitionOfId(
    { name, partitions }: TopicMetadata,
    key: Uint8Array | null,
    headers: PageRecord['headers'],
  ): Promise<number | undefined> {
    const id = headers.findLast((header) => header.key === dedupIdHeader)?.value ?? null;
    if (id === null) return undefined;
    const { cluster } = this.#reader;
    const describe = (): Promise<IdRules> =>
      cluster.retrying(() => describeIds(cluster, name), { what: `check the ids of ${name}` });
    const isById = key === null || (await cached(this.#idRules, name, describe)).jobIdScope === 'queue';
    return isById ? partitionForKey(id, partitions.length) : undefined;
  }

  #supportsMarkers(): Promise<boolean> {
    const { cluster } = this.#reader;
    return (this.#isJackdaw ??= cluster.retrying(() => isJackdawCluster(cluster), { what: 'describe the features' }));
  }

  /** Whether the topic's leaders store each dead letter once. Other topics get their records without the header for that. */
  #checksRedrives(topicName: string): Promise<boolean> {
    const { cluster } = this.#reader;
    const describe = async (): Promise<boolean> => {
      const { errorCode, windowMs, checksRedrives } = await cluster.callAny(apis.describeDeduplication, { topicName });
      expectSuccess(errorCode);
      return checksRedrives || windowMs > 0;
    };
    return cached(this.#redriveChecks, topicName, () => cluster.retrying(describe, { what: `check the ids of ${topicName}` }));
  }

  async #targetOf({ kind, source }: DeadLetter, headers: PageRecord['headers']): Promise<string | RedriveProblem> {
    if (kind === 'share') return source.topic;
    if (kind === 'schedule') {
      const target = headerText(headers, 'deliver-to');
      return target !== null && isTopicName(target) ? target : failed('it has no valid deliver-to header');
    }
    const target = await cached(this.#retryTargets, source.topic, () => this.#describeRetryTarget(source.topic));
    return target ?? failed(`${source.topic} is no longer a retry topic, so the record's destination is unknown`);
  }

  async #describeRetryTarget(name: string): Promise<string | null> {
    if ((await this.#topic(name)) === null) return null;
    const [described] = await describeConfigs(this.#reader.cluster, [{ type: 'topic', name }]);
    if (described?.error !== undefined)
      throw new KafkaError(described.error.code, `cannot read the config of ${name}: ${described.error.message}`);
    const target = described?.entries.find((entry) => entry.name === 'jackdaw.retry.to')?.value ?? '';
    return target === '' ? null : target;
  }

  async #readOriginal(letter: DeadLetter): Promise<PageRecord | RedriveProblem> {
    const { source } = letter;
    const position = `offset ${source.offset} of ${source.topic}-${source.partition}`;
    const topic = await this.#topic(source.topic);
    if (topic === null) return gone(`topic ${source.topic} was deleted`);
    const topicIds = await cached(this.#topicIds, topic.name, () => allTopicIdsOf(this.#reader.cluster, topic));
    const isRecreated = !topicIds.includes(source.topicId ?? topic.topicId) || source.partition >= topic.partitions.length;
    if (isRecreated) return gone(`topic ${source.topic} was deleted and created again`);
    const key = partitionKey(source.topic, source.partition);
    if (this.#page?.key !== key || source.offset < this.#page.from || source.offset >= this.#page.to) {
      const page = await this.#reader.read(source, source.offset, 'read_uncommitted');
      if (page.kind === 'outside') return gone(`${position} was deleted`);
      if (page.kind === 'unreadable') return failed(`${position} cannot be read: ${page.reason}`);
      this.#page = { key, from: source.offset, to: page.nextOffset, records: page.records };
    }
    const record = this.#page.records.find(({ offset }) => offset === source.offset);
    if (record === undefined) return gone(`${position} was removed by compaction`);
    if (source.topicId !== null || isOriginalOf(letter, record)) return record;
    return gone(`${position} holds a different or newer record, so the topic was probably created again`);
  }

  #topic(name: string): Promise<TopicMetadata | null> {
    return cached(this.#topics, name, () => findTopic(this.#reader.cluster, name));
  }
}

/**
 * Whether the record at a dead letter's source offset is its original. Without a topic id, only the key and value, or else the
 * timestamp, can reveal that the offset belongs to a re-created topic.
 */
function isOriginalOf(letter: DeadLetter, record: PageRecord): boolean {
  if (letter.content === 'none') return record.timestamp <= letter.timestamp;
  return isSame(letter.key, record.key) && isSame(letter.value, record.value);
}

function isSame(one: Uint8Array | null, other: Uint8Array | null): boolean {
  return one === null || other === null ? one === other : Buffer.compare(one, other) === 0;
}

/** Copies the bytes, because a view would keep its whole batch in memory until the record is sent. */
function copyOf(bytes: Uint8Array | null): Uint8Array | null {
  return bytes === null ? null : new Uint8Array(bytes);
}

function cached<T>(cache: Map<string, T>, key: string, load: () => T): T {
  const value = cache.get(key) ?? load();
  if (cache.size >= maxCachedTopics) cache.clear();
  cache.set(key, value);
  return value;
}

function gone(reason: string): RedriveProblem {
  return { kind: 'gone', reason };
}

function failed(reason: string): RedriveProblem {
  return { kind: 'failed', reason };
}
