/**
 * The part of a verification that reads records from both clusters. A deep verification compares every copied partition.
 *
 * Otherwise, only the last batch is compared, and only where the mirror is not fetching, for example because it is paused.
 * An unclean election can replace records without changing the end offset, and a mirror finds that out when it fetches.
 */
import { errorMessageOf, expectDefined, pushAll } from '@jackdaw/base';
import {
  fetchBatches,
  fetchMirrorSource,
  KafkaError,
  type Cluster,
  type MirrorStatus,
  type TopicPartition,
} from '@jackdaw/client';
import { CorruptRecordError, ErrorCode } from '@jackdaw/protocol';
import { copiesByName } from './compare-inventories.ts';
import { compareBatches, compareKeyStates, compareLastBatch, type ComparedRange, type ReadChunk } from './compare-records.ts';
import { copiedEnds, isPromoted, recopyRemedy, type Copy } from './compare-topics.ts';
import type { Finding, LocalInventory } from './findings.ts';
import type { SourceTopic } from './source-topics.ts';

export interface RecordOptions {
  readonly isDeep: boolean;
  readonly timeoutMs: number;
  /** Called before a deep verification reads a topic. */
  readonly onTopic?: ((topic: string) => void) | undefined;
}

interface Comparison extends TopicPartition {
  readonly copy: Copy;
  /** Describes the first difference, or returns null if there is none. */
  readonly run: () => Promise<string | null>;
}

const deepFetchBytes = 4 * 1024 * 1024;
/** A fetch returns at least one whole batch, whatever its limit. */
const lastBatchFetchBytes = 1_024;
const lastBatchesAtOnce = 16;
/** A mirror that is fetching gets a response from its source at least this often. */
const maxContactAgeMs = 2_000;

/** Skips the topics and partitions that `compareInventories` reports as missing or unreadable. */
export async function verifyRecords(
  cluster: Cluster,
  topics: readonly SourceTopic[],
  local: LocalInventory,
  options: RecordOptions,
): Promise<Finding[]> {
  const comparisons = [...comparisonsOf(cluster, topics, local, options)];
  const step = options.isDeep ? 1 : lastBatchesAtOnce;
  const findings: Finding[] = [];
  for (let start = 0; start < comparisons.length; start += step) {
    const chunk = comparisons.slice(start, start + step);
    const topic = chunk[0]?.topic;
    if (options.isDeep && topic !== undefined && topic !== comparisons[start - 1]?.topic) options.onTopic?.(topic);
    pushAll(findings, (await Promise.all(chunk.map((one) => findingsOf(one, local.status)))).flat());
  }
  return findings;
}

function* comparisonsOf(
  cluster: Cluster,
  topics: readonly SourceTopic[],
  { status, topics: localTopics }: LocalInventory,
  { isDeep, timeoutMs }: RecordOptions,
): Generator<Comparison> {
  const copies = copiesByName(status);
  const maxBytes = isDeep ? deepFetchBytes : lastBatchFetchBytes;
  for (const { localName: topic, isRecreated, configs, partitions } of topics) {
    const [copy, local] = [copies.get(topic), localTopics.get(topic)];
    if (copy === undefined || local === undefined || 'error' in local || isRecreated) continue;
    const policies = [configs.find(({ name }) => name === 'cleanup.policy')?.value, local.configs.get('cleanup.policy')];
    const isCompacted = policies.some((policy) => policy?.includes('compact'));
    const ends = copiedEnds(copy);
    const unattended = unattendedPartitions(copy, status);
    for (const { partition, startOffset, endOffset, lastStableOffset } of partitions) {
      if (!isDeep && !unattended.has(partition)) continue;
      const range: ComparedRange = {
        topic,
        partition,
        startOffset: Math.max(startOffset, local.startOffsets[partition] ?? 0),
        endOffset: Math.min(endOffset, isDeep && isCompacted ? lastStableOffset : Infinity, ends.get(partition) ?? 0),
        source: sourceReader(cluster, { mirror: status.name, topic, partition, maxBytes, timeoutMs }),
        local: (offset, isReadCommitted) => fetchChunk(cluster, { topic, partition, offset, isReadCommitted, maxBytes }),
      };
      const run = async (): Promise<string | null> => {
        if (!isDeep) return compareLastBatch(range, { isCompacted });
        return isCompacted ? compareKeyStates(range, codecsOf(cluster)) : compareBatches(range);
      };
      yield { topic, partition, copy, run };
    }
  }
}

/** Returns the partitions that the mirror is not fetching, except those that it already reports a problem for. */
function unattendedPartitions(copy: Copy, { isPaused }: MirrorStatus): Set<number> {
  if (isPromoted(copy) || copy.state !== 'mirroring') return new Set();
  const unattended = copy.partitions.filter(
    ({ problem, lastContactAgeMs }) => problem === null && (isPaused || (lastContactAgeMs ?? Infinity) > maxContactAgeMs),
  );
  return new Set(unattended.map(({ partition }) => partition));
}

async function findingsOf({ topic, partition, copy, run }: Comparison, status: MirrorStatus): Promise<Finding[]> {
  const where = `topic ${topic}, partition ${partition}`;
  const common = { code: 'records-differ', resource: topic } as const;
  try {
    const difference = await run();
    if (difference === null) return [];
    const remedy = recopyRemedy(status, copy);
    return [{ ...common, severity: 'difference', message: `${where}: ${difference}`, remedy, resolvedBy: 'operator' }];
  } catch (error) {
    const message = `${where}: cannot compare the records: ${errorMessageOf(error)}`;
    // A promotion fetches from the source, so the mirror then compares the last batch itself.
    return [{ ...common, severity: 'unknown', message, remedy: readRemedy(error), resolvedBy: 'promotion' }];
  }
}

function readRemedy(error: unknown): string {
  if (error instanceof CorruptRecordError) return 'find the corrupt replica with `jackdaw log dump`';
  const isDenied = error instanceof KafkaError && error.code === ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  return isDenied ? 'verify as a user who has READ on the topic' : 'verify this topic again';
}

function codecsOf({ options: { codecs } }: Cluster): NonNullable<Cluster['options']['codecs']> {
  if (codecs === undefined) throw new RangeError('the client has no compression codecs configured');
  return codecs;
}

function sourceReader(
  cluster: Cluster,
  params: TopicPartition & { readonly mirror: string; readonly maxBytes: number; readonly timeoutMs: number },
): ReadChunk {
  return async (offset, isReadCommitted) => {
    const response = await fetchMirrorSource(cluster, { ...params, offset, isReadCommitted });
    if (response.sourceError !== null) throw new Error(response.sourceError);
    return { bytes: response.batches, aborted: response.abortedTransactions, endOffset: response.endOffset };
  };
}

/** Fetches from one partition, and waits out a quota's throttle time. Rejects if the offset is out of range. */
export async function fetchChunk(
  cluster: Cluster,
  params: TopicPartition & { readonly offset: number; readonly isReadCommitted: boolean; readonly maxBytes: number },
): ReturnType<ReadChunk> {
  const { topic, partition, offset } = params;
  const isolationLevel = params.isReadCommitted ? 'read_committed' : 'read_uncommitted';
  for (;;) {
    const [range] = await fetchBatches(cluster, {
      topic,
      from: [{ partition, offset }],
      isolationLevel,
      maxBytes: params.maxBytes,
    });
    const { kind, bytes, aborted, end } = expectDefined(range, 'a fetch has one result per partition');
    if (kind === 'outside')
      throw new Error(`offset ${offset} of ${topic}-${partition} is out of range; it may have just expired`);
    if (kind !== 'later') return { bytes, aborted, endOffset: end };
  }
}
