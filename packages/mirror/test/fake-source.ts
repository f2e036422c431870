/** An in-memory source broker and mirrored partition whose responses are controlled by the test. */
import type { Cluster } from '@jackdaw/client';
import { batchLastOffset, eachBatch, encodeBatch, ErrorCode, type FetchResponse } from '@jackdaw/protocol';
import { systemClientPlatform } from '@jackdaw/client';
import { Copier, type CopiedPartition } from '../src/index.ts';

type Part = FetchResponse['responses'][number]['partitions'][number];

export const batchOf = (baseOffset: number, lastOffset = baseOffset, leaderEpoch = 7): Uint8Array =>
  encodeBatch({ records: [{ key: null, value: Buffer.from('x') }], baseOffset, lastOffset, leaderEpoch });

export class FakePartition implements CopiedPartition {
  readonly topic = 'orders';
  readonly partition: number;
  readonly sourceTopic = 'orders';
  readonly sourceTopicId = '';
  readonly leaderEpoch = 3;
  isLeader = true;
  mayAppend = true;
  end: CopiedPartition['end'] = null;
  isCompacted = false;
  deleteRetentionMs = 86_400_000;
  createdAtMs = Date.now();
  readonly isDelayed = false;
  sourceVisibleEnd = 0;
  logStartOffset = 0;
  logEndOffset = 0;
  /** The replicated offset, or null if replication is instantaneous. */
  replicated: number | null = null;
  finishes = 0;
  readonly batches: Uint8Array[] = [];
  #endedAt: number | null = null;

  constructor(partition = 0) {
    this.partition = partition;
  }

  get highWatermark(): number {
    return this.replicated ?? this.logEndOffset;
  }
  get copiedEndOffset(): number {
    return Math.min(this.highWatermark, (this.#endedAt ?? Infinity) - 1);
  }
  get isEnding(): boolean {
    return this.#endedAt !== null;
  }
  get isFinished(): boolean {
    return this.#endedAt !== null && this.highWatermark >= this.#endedAt;
  }
  lastBatch(): Promise<Uint8Array | null> {
    return Promise.resolve(this.batches.at(-1) ?? null);
  }
  append(batches: Uint8Array): void {
    for (const position of eachBatch(batches)) this.logEndOffset = batchLastOffset(batches, position) + 1;
    this.batches.push(batches);
  }
  whenReplicated(_endOffset: number, callback: () => void): void {
    callback();
  }
  onSourceVisibleEnd(offset: number): void {
    this.sourceVisibleEnd = offset;
  }
  deleteBefore(offset: number): void {
    this.logStartOffset = Math.min(offset, this.highWatermark);
  }
  finish(): void {
    if (this.#endedAt !== null) return;
    this.finishes++;
    this.append(batchOf(this.logEndOffset));
    this.#endedAt = this.logEndOffset;
  }
}

export interface FakeSource {
  /** Returns the fetch response for a partition. */
  respond: (asked: { readonly partition: number; readonly fetchOffset: number }) => Partial<Part>;
  /** The offsets that ListOffsets returns. */
  offsets?: { earliest: number; latest: number };
  topicError?: number;
}

/** Mirrors `partitions` from the source until the test ends. */
export function copyFrom(
  context: { after: (clean: () => void) => void },
  { source, partitions }: { source: FakeSource; partitions: readonly FakePartition[] },
) {
  const seen = { requests: 0, mostPartitions: 0, problems: [] as string[] };
  const errorCode = source.topicError ?? 0;
  const topic = {
    name: 'orders',
    topicId: 'AAAAAAAAAAAAAAAAAAAAAA',
    errorCode,
    isInternal: false,
    partitions: partitions.map(({ partition }) => ({ partition, leaderId: 1, leaderEpoch: 0, replicas: [1], isr: [1] })),
  };
  const cluster = {
    isClosed: false,
    options: { requestTimeoutMs: 1_000 },
    close: () => Promise.resolve(),
    cachedTopic: () => (errorCode === 0 ? topic : undefined),
    cachedLeaderOf: () => 1,
    forgetTopic: () => undefined,
    fetchMetadata: () => Promise.resolve({ topics: [topic] }),
    leaderOf: () => Promise.resolve(1),
    retrying: <T>(attempt: () => Promise<T>) => attempt(),
    callLeader: async (
      _leader: number,
      _api: unknown,
      { topics }: { topics: { partitions: { partition: number; fetchOffset: number }[] }[] },
    ) => {
      seen.requests++;
      seen.mostPartitions = Math.max(seen.mostPartitions, topics.flatMap((one) => one.partitions).length);
      await new Promise((resolve) => void setTimeout(resolve, 1));
      const parts = topics.flatMap((one) => one.partitions).map((asked) => partOf(asked.partition, source.respond(asked)));
      return { errorCode: 0, responses: [{ topic: 'orders', topicId: '', partitions: parts }] };
    },
    callNode: (
      _node: number,
      _api: unknown,
      { topics }: { topics: { partitions: { partitionIndex: number; timestamp: number }[] }[] },
    ) => {
      const { earliest, latest } = source.offsets ?? { earliest: 0, latest: 0 };
      const partitionsOf = topics[0]?.partitions ?? [];
      const results = partitionsOf.map(({ partitionIndex, timestamp }) => ({
        partitionIndex,
        errorCode: ErrorCode.NONE,
        timestamp: -1,
        leaderEpoch: 0,
        offset: timestamp === -2 ? earliest : latest,
      }));
      return Promise.resolve({ topics: [{ name: 'orders', partitions: results }] });
    },
  };
  const copier = new Copier({
    mirror: 'old',
    host: { platform: systemClientPlatform, onProblem: ({ text }) => void seen.problems.push(text) },
    connect: () => Promise.resolve(cluster as unknown as Cluster),
    bytesPerSecond: () => null,
    isPaused: () => false,
    onCopied: () => undefined,
  });
  context.after(() => copier.close());
  for (const partition of partitions) copier.add(partition);
  return { copier, seen };
}

export function partOf(partitionIndex: number, part: Partial<Part>): Part {
  return {
    partitionIndex,
    errorCode: 0,
    highWatermark: 0,
    logStartOffset: 0,
    records: null,
    lastStableOffset: part.highWatermark ?? 0,
    abortedTransactions: null,
    preferredReadReplica: -1,
    divergingEpoch: { epoch: -1, endOffset: -1 },
    ...part,
  } as Part;
}
