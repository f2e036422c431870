/**
 * The deep part of a verification: reads every copied partition from both clusters, and reports those whose records differ.
 */
import { errorMessageOf, expectDefined } from '@jackdaw/base';
import { fetchBatches, fetchMirrorSource, type Cluster, type TopicPartition } from '@jackdaw/client';
import { CorruptRecordError } from '@jackdaw/protocol';
import { copiesByName } from './compare-inventories.ts';
import { compareBatches, compareKeyStates, type ComparedRange, type ReadChunk } from './compare-records.ts';
import { copiedEnds, recopyRemedy } from './compare-topics.ts';
import type { Finding, LocalInventory } from './findings.ts';
import type { SourceTopic } from './source-topics.ts';

export interface DeepOptions {
  readonly timeoutMs: number;
  /** Called before each topic is read. */
  readonly onTopic?: ((topic: string) => void) | undefined;
}

const maxBytes = 4 * 1024 * 1024;

/** Skips the topics and partitions that `compareInventories` reports as missing or unreadable. */
export async function verifyRecords(
  cluster: Cluster,
  topics: readonly SourceTopic[],
  { status, topics: localTopics }: LocalInventory,
  { timeoutMs, onTopic }: DeepOptions,
): Promise<Finding[]> {
  const copies = copiesByName(status);
  const findings: Finding[] = [];
  for (const { localName: topic, isRecreated, configs, partitions } of topics) {
    const [copy, local] = [copies.get(topic), localTopics.get(topic)];
    if (copy === undefined || local === undefined || 'error' in local || isRecreated) continue;
    onTopic?.(topic);
    const policies = [configs.find(({ name }) => name === 'cleanup.policy')?.value, local.configs.get('cleanup.policy')];
    const isCompacted = policies.some((policy) => policy?.includes('compact'));
    const ends = copiedEnds(copy);
    for (const { partition, startOffset, endOffset, lastStableOffset } of partitions) {
      const range: ComparedRange = {
        topic,
        partition,
        startOffset: Math.max(startOffset, local.startOffsets[partition] ?? 0),
        endOffset: Math.min(endOffset, isCompacted ? lastStableOffset : Infinity, ends.get(partition) ?? 0),
        source: sourceReader(cluster, status.name, { topic, partition }, timeoutMs),
        local: localReader(cluster, { topic, partition }),
      };
      const where = `topic ${topic}, partition ${partition}`;
      const common = { code: 'records-differ', resource: topic, resolvedBy: 'operator' } as const;
      try {
        const difference = await (isCompacted ? compareKeyStates(range, codecsOf(cluster)) : compareBatches(range));
        if (difference === null) continue;
        findings.push({
          ...common,
          severity: 'difference',
          message: `${where}: ${difference}`,
          remedy: recopyRemedy(status, copy),
        });
      } catch (error) {
        const message = `${where}: cannot compare the records: ${errorMessageOf(error)}`;
        const remedy =
          error instanceof CorruptRecordError ? 'find the corrupt replica with `jackdaw log dump`' : 'verify this topic again';
        findings.push({ ...common, severity: 'unknown', message, remedy });
      }
    }
  }
  return findings;
}

function codecsOf({ options: { codecs } }: Cluster): NonNullable<Cluster['options']['codecs']> {
  if (codecs === undefined) throw new RangeError('the client has no compression codecs configured');
  return codecs;
}

function sourceReader(cluster: Cluster, mirror: string, topicPartition: TopicPartition, timeoutMs: number): ReadChunk {
  return async (offset, isReadCommitted) => {
    const response = await fetchMirrorSource(cluster, {
      mirror,
      ...topicPartition,
      offset,
      isReadCommitted,
      maxBytes,
      timeoutMs,
    });
    if (response.sourceError !== null) throw new Error(response.sourceError);
    return { bytes: response.batches, aborted: response.abortedTransactions, endOffset: response.endOffset };
  };
}

function localReader(cluster: Cluster, topicPartition: TopicPartition): ReadChunk {
  return (offset, isReadCommitted) => fetchChunk(cluster, { ...topicPartition, offset, isReadCommitted, maxBytes });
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
