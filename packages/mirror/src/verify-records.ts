/**
 * The part of a verification that reads records from both clusters. An unclean election, or a topic that is recreated without a
 * topic id, can replace records without changing any offset. A mirror detects that from the last batch that it has copied.
 *
 * - Where the mirror is not fetching, for example because it is paused, the last batch is compared here.
 * - The source of a compacted topic may no longer have that batch, so the keys of such a topic are always compared.
 * - A deep verification also compares every batch of the other topics.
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
import { CorruptCompressedError, CorruptRecordError, DecompressedTooLargeError, ErrorCode, type Codecs } from '@jackdaw/protocol';
import { copiesByName } from './compare-inventories.ts';
import { compareKeyStates, type KeyLimits } from './compare-keys.ts';
import { compareBatches, compareLastBatch, type ComparedRange, type ReadChunk } from './compare-records.ts';
import { copiedEnds, isPromoted, recopyRemedy, type Copy } from './compare-topics.ts';
import type { Finding, LocalInventory } from './findings.ts';
import { ScanMonitor, ScanTimeoutError, type ScanOptions } from './scan-monitor.ts';
import type { SourceTopic } from './source-topics.ts';

export interface RecordOptions extends ScanOptions {
  /** How long a broker may wait for each response of the source. */
  readonly timeoutMs: number;
  /** Whether to compare all records of the topics that are not compacted too. */
  readonly isDeep?: boolean;
  /** Defaults to the client's codecs. */
  readonly codecs?: Codecs;
  readonly keyLimits?: KeyLimits;
}

interface RecordContext extends RecordOptions {
  readonly monitor: ScanMonitor;
  readonly copies: ReadonlyMap<string, Copy>;
}

type Difference = Pick<Finding, 'severity' | 'message'> & { readonly remedy?: string };

interface Comparison extends TopicPartition {
  readonly kind: 'last batch' | 'batches' | 'keys';
  readonly copy: Copy;
  /** Returns the first difference, or null if there is none. */
  readonly run: () => Promise<Difference | null>;
}

const scanFetchBytes = 4 * 1024 * 1024;
/**
 * The fetch size for reading a single batch. It can be small, because a fetch returns at least one whole batch whatever its
 * limit.
 */
const lastBatchFetchBytes = 1_024;
const lastBatchesAtOnce = 16;
/** A mirror that is fetching gets a response from its source at least this often. */
const maxContactAgeMs = 2_000;

/** Skips the topics and partitions that `compareInventories` reports as missing, stopped, or unreadable at the source. */
export async function verifyRecords(
  cluster: Cluster,
  topics: readonly SourceTopic[],
  local: LocalInventory,
  options: RecordOptions,
): Promise<Finding[]> {
  const monitor = new ScanMonitor(cluster.options.platform, options);
  const copies = copiesByName(local.status);
  const comparisons = topics.flatMap((topic) => [...comparisonsOf(cluster, topic, local, { ...options, monitor, copies })]);
  const lastBatches = comparisons.filter(({ kind }) => kind === 'last batch');
  const findings: Finding[] = [];
  for (let start = 0; start < lastBatches.length; start += lastBatchesAtOnce) {
    const chunk = lastBatches.slice(start, start + lastBatchesAtOnce);
    pushAll(findings, (await Promise.all(chunk.map((one) => findingsOf(one, local.status)))).flat());
  }
  for (const one of comparisons) if (one.kind !== 'last batch') pushAll(findings, await findingsOf(one, local.status));
  return findings;
}

function* comparisonsOf(
  cluster: Cluster,
  { localName: topic, isRecreated, configs, partitions }: SourceTopic,
  { status, topics: localTopics }: LocalInventory,
  { isDeep = false, timeoutMs, codecs = cluster.options.codecs, keyLimits, monitor, copies }: RecordContext,
): Generator<Comparison> {
  const [copy, found] = [copies.get(topic), localTopics.get(topic)];
  if (copy === undefined || found === undefined || isRecreated) return;
  // Compare the records even if the local topic cannot be described, because the operator may accept that failure.
  const local = 'error' in found ? undefined : found;
  const sourceConfig = (key: string): string => configs.find(({ name }) => name === key)?.value ?? '';
  const isCompacted = [sourceConfig('cleanup.policy'), local?.configs.get('cleanup.policy')].some((one) =>
    one?.includes('compact'),
  );
  const isDelayed = Number(sourceConfig('jackdaw.delivery.delay.ms')) > 0;
  const ends = copiedEnds(copy);
  const unattended = unattendedPartitions(copy, status);
  const stopped = new Set(
    isPromoted(copy) ? [] : copy.partitions.flatMap((one) => (one.problem === null ? [] : [one.partition])),
  );
  const partitionCount = isPromoted(copy) ? ends.size : copy.partitionCount;
  for (const { partition, startOffset, endOffset, lastStableOffset } of partitions) {
    if (partition >= partitionCount || stopped.has(partition)) continue;
    const rangeOf = (maxBytes: number, limit = Infinity): ComparedRange => {
      const copiedEnd = ends.get(partition);
      if (copiedEnd === undefined) throw new Error('it has no leader that responds in this cluster');
      return {
        topic,
        partition,
        startOffset: Math.max(startOffset, local?.startOffsets[partition] ?? 0),
        endOffset: Math.min(endOffset, copiedEnd, limit),
        source: sourceReader(cluster, { mirror: status.name, topic, partition, maxBytes, timeoutMs }),
        local: (offset, isReadCommitted) => fetchChunk(cluster, { topic, partition, offset, isReadCommitted, maxBytes }),
      };
    };
    const common = { topic, partition, copy };
    if (unattended.has(partition) && (isCompacted || !isDeep)) {
      const run = async () => differenceOf(await compareLastBatch(rangeOf(lastBatchFetchBytes), { isCompacted }));
      yield { ...common, kind: 'last batch', run };
    }
    if (isCompacted) {
      // Compare keys only up to the source's last stable offset and its first delayed record. The source does not compact beyond
      // those, so the mirror's last-batch check covers the rest.
      const run = async (): Promise<Difference | null> => {
        const visibleEnd = isDelayed ? (await rangeOf(lastBatchFetchBytes).source(startOffset, true)).endOffset : Infinity;
        const range = monitor.watch(rangeOf(scanFetchBytes, Math.min(lastStableOffset, visibleEnd)));
        const difference = await compareKeyStates(range, expectDefined(codecs, 'a verification has codecs'), keyLimits);
        if (difference?.mayBeDeletedLater !== true || !isPromoted(copy)) return differenceOf(difference?.message ?? null);
        const remedy = 'check whether your applications have deleted the key here since the promotion';
        return { severity: 'warning', message: difference.message, remedy };
      };
      yield { ...common, kind: 'keys', run };
    } else if (isDeep) {
      yield {
        ...common,
        kind: 'batches',
        run: async () => differenceOf(await compareBatches(monitor.watch(rangeOf(scanFetchBytes)))),
      };
    }
  }
}

function differenceOf(message: string | null): Difference | null {
  return message === null ? null : { severity: 'difference', message };
}

/** Returns the partitions that the mirror is not fetching, except those that it already reports a problem for. */
function unattendedPartitions(copy: Copy, { isPaused }: MirrorStatus): Set<number> {
  if (isPromoted(copy) || (copy.state !== 'mirroring' && copy.state !== 'draining')) return new Set();
  const unattended = copy.partitions.filter(
    ({ problem, lastContactAgeMs }) => problem === null && (isPaused || (lastContactAgeMs ?? Infinity) > maxContactAgeMs),
  );
  return new Set(unattended.map(({ partition }) => partition));
}

async function findingsOf({ kind, topic, partition, copy, run }: Comparison, status: MirrorStatus): Promise<Finding[]> {
  const where = `topic ${topic}, partition ${partition}`;
  const common = {
    code: kind === 'keys' ? 'keys-differ' : 'records-differ',
    resource: topic,
    isPromoted: isPromoted(copy),
  } as const;
  try {
    const difference = await run();
    if (difference === null) return [];
    const { severity, message, remedy = recopyRemedy(status, copy) } = difference;
    return [{ ...common, severity, message: `${where}: ${message}`, remedy, resolvedBy: 'operator' }];
  } catch (error) {
    const message = `${where}: cannot compare the ${kind === 'keys' ? 'keys' : 'records'}: ${errorMessageOf(error)}`;
    const lasting = lastingRemedy(error);
    const remedy = lasting ?? `verify this topic again; if this persists, ${recopyRemedy(status, copy)}`;
    // A failed batch comparison does not block a promotion, because the mirror compares the last batch itself when it fetches. A
    // failed key comparison does, because nothing else compares the keys.
    const resolvedBy = kind !== 'keys' ? 'promotion' : lasting === null ? 'mirror' : 'operator';
    return [{ ...common, severity: 'unknown', message, remedy, resolvedBy }];
  }
}

/** Returns the remedy for a permanent comparison error, or null if a retry may succeed. */
function lastingRemedy(error: unknown): string | null {
  if (error instanceof CorruptRecordError || error instanceof CorruptCompressedError)
    return 'find the corrupt replica with `jackdaw log dump`';
  if (error instanceof DecompressedTooLargeError)
    return "compare the topic with your own consumer, because the batch exceeds this comparison's size limit";
  if (error instanceof ScanTimeoutError) return 'run `jackdaw mirror verify`, which has no time limit';
  const isDenied = error instanceof KafkaError && error.code === ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  return isDenied ? 'run this as a user who has READ on the topic in this cluster' : null;
}

export function sourceReader(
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
