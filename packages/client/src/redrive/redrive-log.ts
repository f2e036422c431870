/**
 * Remembers which records of a dead-letter topic have been redriven or discarded, in a compacted topic next to it. Committed
 * offsets would not do: they expire, and cannot describe a selection.
 *
 * A record's key is `<id of the dead-letter topic>:<partition>`, so a re-created topic starts afresh. Its value is the JSON list
 * of all handled ranges of that partition, as `[from, to]` pairs. Readers merge all values, so that concurrent redrives do not
 * undo each other's entries. A topic that a mirror has promoted also has the entries of the topic that it was copied from.
 *
 * Records with the key `claim` hold the short-lived claims of claims.ts. Releases before 0.8.0 skip them.
 */
import { utf8Decode } from '@jackdaw/base';
import { ErrorCode, redriveLogOf } from '@jackdaw/protocol';
import { findTopic } from '../admin/find-topic.ts';
import { listOffsets } from '../admin/offsets.ts';
import { createTopics, factorUnlessDefault } from '../admin/topics.ts';
import type { Cluster } from '../cluster.ts';
import { KafkaError } from '../errors.ts';
import type { TopicMetadata } from '../metadata.ts';
import type { ProducerRecord } from '../records.ts';
import { formerTopicsOf, type FormerTopic } from './former-topics.ts';
import { clampRanges, countOffsets, mergeRanges, rangeAt, subtractRanges, type OffsetRange } from './offset-ranges.ts';
import type { PageReader } from './page-reader.ts';
import { redriveLogConfigs } from './redrive-log-topic.ts';

/**
 * The most offset ranges in one partition's entry of the redrive log. It keeps the entry well below the default maximum record
 * size.
 */
const maxRanges = 20_000;
/**
 * The most ranges that are accepted when loading the redrive log. Concurrent redrives can each add `maxRanges`, but an even
 * longer list cannot have come from redrives.
 */
const maxLoadedRanges = 4 * maxRanges;
const maxEntryLength = 1024 * 1024;
const claimKey = 'claim';
const maxClaims = 1_000;
const maxClaimBytes = 256;

export interface Claim {
  readonly partition: number;
  readonly offset: number;
  readonly id: string;
  readonly isReleased: boolean;
}

export class RedriveLog {
  readonly #topic: TopicMetadata;
  /** The offsets that each partition of the dead-letter topic had when the log was loaded. */
  readonly #bounds: readonly OffsetRange[];
  readonly #formerTopics: readonly FormerTopic[];
  readonly #handled: OffsetRange[][];
  readonly #reader: PageReader;
  /** The offset of the first entry that has not been read. */
  #nextOffset = 0;
  readonly #lastValues = new Map<number, string>();
  /** The latest claims that have not been released, by id, in the log's order. */
  readonly #claims = new Map<string, Claim & { readonly timestamp: number }>();

  private constructor(
    reader: PageReader,
    topic: TopicMetadata,
    bounds: readonly OffsetRange[],
    formerTopics: readonly FormerTopic[],
  ) {
    this.#reader = reader;
    this.#topic = topic;
    this.#bounds = bounds;
    this.#formerTopics = formerTopics;
    // A mirror's end marker takes an offset, but is no dead letter.
    this.#handled = bounds.map((_bounds, partition) => {
      const markers = formerTopics.flatMap(({ copiedEndOffsets }) => copiedEndOffsets[partition] ?? []);
      return mergeRanges(markers.map((from) => ({ from, to: from + 1 })));
    });
  }

  /** Reads the log of a dead-letter topic. If there is no log, nothing has been redriven. */
  static async load(reader: PageReader, deadLetterTopic: TopicMetadata): Promise<RedriveLog> {
    const { cluster } = reader;
    const { name, partitions } = deadLetterTopic;
    const [bounds, formerTopics] = await Promise.all([boundsOf(cluster, name, partitions.length), formerTopicsOf(cluster, name)]);
    const log = new RedriveLog(reader, deadLetterTopic, bounds, formerTopics);
    if ((await findTopic(cluster, redriveLogOf(name))) !== null) await log.refresh();
    return log;
  }

  /** Returns, for each partition, the offsets that have not been handled. */
  get remaining(): OffsetRange[][] {
    return this.#bounds.map((bounds, partition) => subtractRanges(mergeRanges([bounds]), this.#handled[partition] ?? []));
  }

  isHandled(partition: number, offset: number): boolean {
    return rangeAt(this.#handled[partition] ?? [], offset) !== undefined;
  }

  /** Returns a name that no other dead letter has. */
  idOf(partition: number, offset: number): string {
    return `${this.#keyOf(partition)}:${offset}`;
  }

  /** Returns undefined for a partition that does not exist. */
  endOffsetOf(partition: number): number | undefined {
    return this.#bounds[partition]?.to;
  }

  get remainingCount(): number {
    return countOffsets(this.remaining.flat());
  }

  /**
   * Throws if marking these offsets as handled would split the partition's entry into too many ranges. Offsets that do not
   * increase the number of ranges always fit.
   */
  expectRoom(partition: number, ranges: readonly OffsetRange[]): void {
    const handled = this.#handled[partition] ?? [];
    if (mergeRanges([...handled, ...ranges]).length <= Math.max(maxRanges, handled.length)) return;
    throw new KafkaError(
      ErrorCode.POLICY_VIOLATION,
      `the redriven records of ${this.#topic.name}-${partition} would form more than ${maxRanges} separate ranges; ` +
        'redrive or discard the dead letters between them first',
    );
  }

  /** Marks offsets as handled. The caller must then write the partition's {@link entryOf}. */
  add(partition: number, ranges: readonly OffsetRange[]): void {
    const from = this.#bounds[partition]?.from ?? 0;
    // Offsets past the loaded end are kept, because a concurrent redrive may have handled them.
    this.#handled[partition] = clampRanges(mergeRanges([...(this.#handled[partition] ?? []), ...ranges]), { from, to: Infinity });
  }

  entryOf(partition: number): ProducerRecord {
    return redriveEntryOf(this.#topic, partition, this.#handled[partition] ?? []);
  }

  claimEntryOf(claim: Claim): ProducerRecord {
    return { topic: redriveLogOf(this.#topic.name), partition: 0, key: claimKey, value: JSON.stringify(claim) };
  }

  /** Returns the earliest claim on the same dead letter that was written from `sinceMs` on, and has not been released. */
  firstClaimOf({ partition, offset }: Claim, sinceMs: number): Claim | undefined {
    return [...this.#claims.values()].find(
      (one) => one.partition === partition && one.offset === offset && one.timestamp >= sinceMs,
    );
  }

  /** Returns the value of the partition's last entry that has been read. */
  lastValueOf(partition: number): string | undefined {
    return this.#lastValues.get(partition);
  }

  /** Creates the log's topic if it does not exist, with as many replicas as the dead-letter topic. */
  async createTopic(cluster: Cluster): Promise<void> {
    const name = redriveLogOf(this.#topic.name);
    if ((await findTopic(cluster, name)) !== null) return;
    const replicationFactor = await factorUnlessDefault(cluster, name, this.#topic.partitions[0]?.replicas.length ?? -1);
    const [created] = await createTopics(cluster, [{ name, partitions: 1, replicationFactor, configs: redriveLogConfigs }]);
    if (created?.error !== undefined && created.error.code !== ErrorCode.TOPIC_ALREADY_EXISTS)
      throw new KafkaError(
        created.error.code,
        `cannot create ${name}, which records what was redriven: ${created.error.message}`,
      );
    await cluster.retrying(() => cluster.leaderOf(name, 0), { what: `create topic ${name}` });
  }

  #keyOf(partition: number): string {
    return `${this.#topic.topicId}:${partition}`;
  }

  /** Reads the entries that were written since the last call. The log's topic must exist. */
  async refresh(): Promise<void> {
    const reader = this.#reader;
    const topic = redriveLogOf(this.#topic.name);
    const keys = redriveKeysOf(this.#topic.topicId, this.#bounds.length, this.#formerTopics);
    const [{ from, to } = { from: 0, to: 0 }] = await boundsOf(reader.cluster, topic, 1);
    for (let offset = Math.max(from, this.#nextOffset); offset < to;) {
      const page = await reader.readCommitted({ topic, partition: 0 }, offset);
      if (page.kind === 'unreadable') throw corruptLog(topic, offset);
      const found = new Map<number, OffsetRange[][]>();
      for (const { key, value, timestamp, offset: at } of page.records) {
        const name = key === null ? '' : utf8Decode(key);
        if (name === claimKey) this.#onClaim(parseClaim(value), timestamp);
        const known = keys.get(name);
        if (known === undefined || value === null) continue;
        const { partition, endOffset } = known;
        const text = utf8Decode(value);
        const ranges = parseRedriveEntry(text);
        this.#lastValues.set(partition, text);
        if (ranges === null) throw corruptLog(topic, at);
        found.set(partition, [...(found.get(partition) ?? []), clampRanges(ranges, { from: 0, to: endOffset })]);
      }
      for (const [partition, entries] of found) {
        this.add(partition, entries.flat());
        if ((this.#handled[partition]?.length ?? 0) > maxLoadedRanges) throw corruptLog(topic, offset);
      }
      this.#nextOffset = offset = page.nextOffset;
    }
  }

  #onClaim(claim: Claim | null, timestamp: number): void {
    if (claim === null) return;
    if (claim.isReleased) this.#claims.delete(claim.id);
    else this.#claims.set(claim.id, { ...claim, timestamp });
    const [oldestId = ''] = this.#claims.keys();
    if (this.#claims.size > maxClaims) this.#claims.delete(oldestId);
  }
}

/** Returns the entry that lists the handled offsets of a dead-letter partition. */
export function redriveEntryOf(
  { name, topicId }: Pick<TopicMetadata, 'name' | 'topicId'>,
  partition: number,
  handled: readonly OffsetRange[],
): ProducerRecord {
  const value = JSON.stringify(handled.map(({ from, to }) => [from, to]));
  return { topic: redriveLogOf(name), partition: 0, key: `${topicId}:${partition}`, value };
}

/** Returns the keys of a dead-letter topic's entries. Only the offsets below a key's `endOffset` count. */
export function redriveKeysOf(
  topicId: string,
  partitionCount: number,
  formerTopics: readonly FormerTopic[],
): Map<string, { readonly partition: number; readonly endOffset: number }> {
  const keys = new Map<string, { partition: number; endOffset: number }>();
  for (let partition = 0; partition < partitionCount; partition++)
    keys.set(`${topicId}:${partition}`, { partition, endOffset: Infinity });
  // After a forced promotion, the source's entries can include offsets that were not copied, and that new dead letters get.
  for (const former of formerTopics) {
    for (const [partition, endOffset] of former.copiedEndOffsets.entries())
      keys.set(`${former.topicId}:${partition}`, { partition, endOffset });
  }
  return keys;
}

async function boundsOf(cluster: Cluster, topic: string, partitionCount: number): Promise<OffsetRange[]> {
  const offsetsAt = (at: 'earliest' | 'latest') => {
    const queries = Array.from({ length: partitionCount }, (_unused, partition) => ({ topic, partition, at }));
    return listOffsets(cluster, queries, { isolationLevel: 'read_committed' });
  };
  const [starts, ends] = await Promise.all([offsetsAt('earliest'), offsetsAt('latest')]);
  return starts.map(({ offset: from }, partition) => ({ from, to: ends[partition]?.offset ?? from }));
}

/** Returns null if the text is not a list of ranges. */
export function parseRedriveEntry(text: string): OffsetRange[] | null {
  const isPair = (pair: unknown): pair is [number, number] =>
    Array.isArray(pair) && pair.length === 2 && pair.every((offset) => Number.isSafeInteger(offset));
  if (text.length > maxEntryLength) return null;
  try {
    const pairs: unknown = JSON.parse(text);
    return Array.isArray(pairs) && pairs.every(isPair) ? pairs.map(([from, to]) => ({ from, to })) : null;
  } catch {
    return null;
  }
}

/** Returns null for a malformed claim. Claims only order concurrent calls, so it does not make the log corrupt. */
function parseClaim(value: Uint8Array | null): Claim | null {
  try {
    return value === null || value.length > maxClaimBytes ? null : (JSON.parse(utf8Decode(value)) as Claim | null);
  } catch {
    return null;
  }
}

function corruptLog(topic: string, offset: number): KafkaError {
  const remedy = 'to count all dead letters as not redriven, set jackdaw.protected=false on the topic and delete it';
  return new KafkaError(ErrorCode.INVALID_RECORD, `offset ${offset} of ${topic} is not a list of redriven records; ${remedy}`);
}
