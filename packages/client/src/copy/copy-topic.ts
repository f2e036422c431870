/**
 * Copies a topic's committed records to another topic, exactly once, however often the copy is interrupted.
 *
 * The records are not written in transactions, because most consumers would then see the aborted records of an interrupted run.
 * Instead, each step first commits a checkpoint that lists the batches that it is about to write, with their producer id and
 * sequence numbers. The next run searches the target for those batches, and writes the missing ones under the same sequence
 * numbers. If the earlier run is still alive, the broker therefore stores each batch once, and that run is fenced at its next
 * checkpoint.
 */
import { createHash } from 'node:crypto';
import { abridged, expectDefined } from '@jackdaw/base';
import { apis, ErrorCode, type BatchProducer } from '@jackdaw/protocol';
import { listOffsets, type OffsetSpec } from '../admin/offsets.ts';
import type { Cluster } from '../cluster.ts';
import { expectSuccess, KafkaError } from '../errors.ts';
import type { TopicMetadata } from '../metadata.ts';
import { findOpenTransactions } from '../transaction-status.ts';
import { CheckpointStore, maxPendingBatches, type Checkpoint, type CopyIdentity } from './checkpoints.ts';
import { CopyError } from './copy-error.ts';
import type { ClusterTopic, CopyParams } from './copy-params.ts';
import { PartitionWriter, type IdentifiedTopic } from './partition-writer.ts';
import { expectAcls } from './required-acls.ts';
import { SourceReader, truncatedError, type ReadRange, type SourceRange } from './source-reader.ts';
import { awaitTopic, createTarget, planTarget, type TargetPlan } from './target-topic.ts';

export interface CopyReport {
  /** The group and transactional id that store the progress. */
  readonly name: string;
  /** The number of records that this run has written. */
  readonly records: number;
  /** False if the signal has stopped the copy. */
  readonly isComplete: boolean;
  /** True if the source has deleted records before the copy reached them. */
  readonly hasGaps: boolean;
}

/** Copies the records that are committed when it starts. Throws CopyError, or the errors of the client. */
export async function copyTopic(params: CopyParams): Promise<CopyReport> {
  const { source, target } = params;
  if (source.topic === target.topic && source.cluster.clusterId === target.cluster.clusterId) {
    throw new CopyError('SAME_TOPIC', `${source.topic} is both the source and the target`);
  }
  const [described] = (await source.cluster.fetchMetadata([source.topic])).topics;
  const name = nameOfCopy(params, described?.topicId ?? '');
  await expectAcls(source, target, name);
  const metadata = await source.cluster.topic(source.topic);
  const all = metadata.partitions.map(({ partition }) => partition);
  const unknown = params.partitions?.find((partition) => !all.includes(partition));
  if (unknown !== undefined) throw new RangeError(`${source.topic} has partitions 0 to ${all.length - 1}, but not ${unknown}`);
  const store = await CheckpointStore.open(target, name);
  try {
    const partitions = all.filter((partition) => params.partitions?.includes(partition) ?? true);
    const run = async (): Promise<Omit<CopyReport, 'name'>> =>
      new CopyRun(params, store, await planTarget(params, metadata, partitions)).run(metadata, partitions);
    const report = await run().catch(async (error: unknown) => {
      // The run that this one has fenced may still have created the target.
      if (!(error instanceof KafkaError) || error.code !== ErrorCode.TOPIC_ALREADY_EXISTS) throw error;
      await awaitTopic(target);
      return run();
    });
    return { name, ...report };
  } finally {
    await store.close();
  }
}

/** The name starts with the target's, so that an ACL for a prefix of topics, groups and transactional ids covers it. */
function nameOfCopy({ source, target, partitions, filter }: CopyParams, sourceId: string): string {
  const selected = partitions && [...new Set(partitions)].sort((a, b) => a - b);
  const identity = JSON.stringify([source.cluster.clusterId, source.topic, sourceId, selected, filter?.id]);
  return `${target.topic}.copy-${createHash('sha256').update(identity).digest('hex').slice(0, 16)}`;
}

/** A partition's position in this run. */
interface PartitionCopy {
  /** The source records below this offset have been written. */
  sourceOffset: number;
  readonly writer: PartitionWriter;
}

class CopyRun {
  readonly #params: CopyParams;
  readonly #store: CheckpointStore;
  readonly #plan: TargetPlan;
  readonly #copies = new Map<number, PartitionCopy>();
  #records = 0;
  #hasGaps = false;

  constructor(params: CopyParams, store: CheckpointStore, plan: TargetPlan) {
    this.#params = params;
    this.#store = store;
    this.#plan = plan;
  }

  async run(metadata: TopicMetadata, partitions: readonly number[]): Promise<Omit<CopyReport, 'name'>> {
    const { source, target, filter, findSchema, signal, events } = this.#params;
    const { state, maxBatchBytes, isCompacted, onKeyChanged } = this.#plan;
    const saved = state.kind === 'existing' ? await this.#readCheckpoints(state.metadata.topicId, partitions) : [];
    const startedMs = saved[0]?.startedMs ?? target.cluster.options.platform.clock.wallMs();
    if (saved.length > 0) events.onContinued(startedMs);
    const selector = (await filter?.open(startedMs, isCompacted)) ?? null;
    const reader = new SourceReader(
      { ...source, topicId: metadata.topicId },
      { selector, findSchema, maxBatchBytes, onKeyChanged },
    );
    const producer = await newProducer(target.cluster);
    for (const checkpoint of saved)
      await this.#recover({ ...target, topicId: checkpoint.targetId }, checkpoint, reader, producer);

    const ranges = await this.#findRanges(partitions, selector?.sinceTimestamp);
    const totalOffsets = offsetsIn(ranges);
    // The first step is read before the target is created, so that most problems with the records leave no topic behind.
    let step = await this.#readStep(reader, ranges);
    const targetId = state.kind === 'existing' ? state.metadata.topicId : await createTarget(this.#params, state.planned);
    const targetOffsets = await offsetsOf(target, partitions, 'latest');
    for (const { partition, offset } of ranges) {
      if (this.#copies.has(partition)) continue;
      const writer = new PartitionWriter({ ...target, topicId: targetId }, partition, producer, targetOffsets(partition));
      this.#copies.set(partition, { sourceOffset: offset, writer });
    }
    const identity = { targetId, startedMs };
    await this.#commitAll(identity);
    let doneOffsets = 0;
    while (step.results.length + step.remaining.length > 0 && !signal.aborted) {
      const { results, remaining } = step;
      const next = this.#readStep(reader, remaining);
      await allFinished([this.#write(identity, results), next]);
      doneOffsets = totalOffsets - offsetsIn(remaining);
      events.onProgress({ records: this.#records, doneOffsets, totalOffsets });
      step = await next;
    }
    await this.#commitAll(identity);
    return { records: this.#records, isComplete: doneOffsets === totalOffsets, hasGaps: this.#hasGaps };
  }

  /** Throws if a partition has records but no checkpoint: they may be from a copy with another filter, or from an expired one. */
  async #readCheckpoints(targetId: string, partitions: readonly number[]): Promise<(Checkpoint & CopyIdentity)[]> {
    const { target, isAppending } = this.#params;
    // The offsets are read first, because any run commits a partition's checkpoint before it writes records.
    const [starts, ends] = [await offsetsOf(target, partitions, 'earliest'), await offsetsOf(target, partitions, 'latest')];
    const saved = await this.#store.read(targetId, partitions);
    const started = new Set(saved.map(({ partition }) => partition));
    if (isAppending || partitions.every((partition) => started.has(partition) || starts(partition) >= ends(partition)))
      return saved;
    const reason = 'there is no saved progress of a copy with this source and these filters';
    throw new CopyError('TARGET_NOT_EMPTY', `${target.topic} has records, and ${reason}, so the copy could repeat some of them`);
  }

  /** Writes those of the checkpoint's pending batches that the target does not have yet. */
  async #recover(target: IdentifiedTopic, checkpoint: Checkpoint, reader: SourceReader, producer: BatchProducer): Promise<void> {
    const { partition, pending } = checkpoint;
    let { sourceOffset, targetOffset } = checkpoint;
    let nextProducer = producer;
    if (pending !== null) {
      const { batches, ...earlier } = pending;
      const writer = new PartitionWriter(target, partition, earlier, targetOffset);
      const written = await writer.skipWritten(batches.map(([count]) => count));
      for (const [index, [count, endOffset]] of batches.entries()) {
        if (index >= written) {
          const [batch, another] = await reader.readAgain({ partition, offset: sourceOffset, endOffset });
          if (batch?.count !== count || another !== undefined) {
            // The batch cannot be rebuilt, usually because the source has been compacted. A higher epoch fences the earlier run.
            nextProducer = { producerId: earlier.producerId, producerEpoch: earlier.producerEpoch + 1, baseSequence: 0 };
            break;
          }
          this.#plan.checkBatch(partition, batch);
          await writer.write(batch);
          this.#records += count;
        }
        sourceOffset = endOffset;
      }
      targetOffset = writer.offset;
    }
    this.#copies.set(partition, { sourceOffset, writer: new PartitionWriter(target, partition, nextProducer, targetOffset) });
  }

  /** Returns the offsets to copy, which end at each partition's last stable offset. */
  async #findRanges(partitions: readonly number[], sinceTimestamp: number | undefined): Promise<SourceRange[]> {
    const { source, events } = this.#params;
    const { cluster, topic } = source;
    const open = await findOpenTransactions(
      cluster,
      partitions.map((partition) => ({ topic, partition })),
    );
    if (open.length > 0) {
      const positions = abridged(open.map(({ partition, offset }) => `${topic}-${partition} from offset ${offset}`));
      events.onWarning(`an open transaction holds back the records of ${positions}; run the copy again when it has ended`);
    }
    const stableEnds = await offsetsOf(source, partitions, 'latest', 'read_committed');
    const ends = await offsetsOf(source, partitions, 'latest');
    const starts = await offsetsOf(source, partitions, sinceTimestamp === undefined ? 'earliest' : { timestamp: sinceTimestamp });
    return partitions.map((partition) => {
      const [start, endOffset] = [starts(partition), stableEnds(partition)];
      const offset = this.#copies.get(partition)?.sourceOffset ?? (start < 0 ? endOffset : Math.min(start, endOffset));
      if (offset > ends(partition)) throw truncatedError(topic, partition, offset);
      return { partition, offset, endOffset: Math.max(offset, endOffset) };
    });
  }

  async #readStep(reader: SourceReader, ranges: readonly SourceRange[]): Promise<Step> {
    const unread = ranges.filter(isUnread);
    const results = unread.length === 0 ? [] : await reader.read(unread);
    for (const { partition, batches } of results) for (const batch of batches) this.#plan.checkBatch(partition, batch);
    const nextOffsets = new Map(results.map(({ partition, nextOffset }) => [partition, nextOffset]));
    const remaining = unread.map((range) => ({ ...range, offset: nextOffsets.get(range.partition) ?? range.offset }));
    return { results, remaining: remaining.filter(isUnread) };
  }

  async #write(identity: CopyIdentity, results: readonly ReadRange[]): Promise<void> {
    let start = 0;
    for (let active = results; active.length > 0; active = active.filter(({ batches }) => batches.length > start)) {
      const writes = active.map(({ partition, batches }) => ({
        partition,
        batches: batches.slice(start, start + maxPendingBatches),
      }));
      await this.#store.commit(
        identity,
        writes.map(({ partition, batches }) => this.#checkpointOf(partition, batches)),
      );
      await allFinished(writes.map(({ partition, batches }) => this.#writeBatches(partition, batches)));
      start += maxPendingBatches;
    }
    for (const { partition, nextOffset, isDeleted } of results) {
      const copy = this.#copyOf(partition);
      if (isDeleted) {
        const range = `offsets ${copy.sourceOffset} to ${nextOffset - 1} of ${this.#params.source.topic}-${partition}`;
        this.#params.events.onWarning(`${range} were deleted before they could be copied`);
        this.#hasGaps = true;
      }
      copy.sourceOffset = nextOffset;
    }
  }

  async #writeBatches(partition: number, batches: ReadRange['batches']): Promise<void> {
    const copy = this.#copyOf(partition);
    for (const batch of batches) {
      await copy.writer.write(batch);
      copy.sourceOffset = batch.endOffset;
      this.#records += batch.count;
    }
  }

  /** Commits every partition, because each one's checkpoint expires by its own age. */
  #commitAll(identity: CopyIdentity): Promise<void> {
    const checkpoints = [...this.#copies.keys()].map((partition) => this.#checkpointOf(partition, []));
    return this.#store.commit(identity, checkpoints);
  }

  #checkpointOf(partition: number, batches: ReadRange['batches']): Checkpoint {
    const { sourceOffset, writer } = this.#copyOf(partition);
    const pending = { ...writer.producer, batches: batches.map(({ count, endOffset }) => [count, endOffset] as const) };
    return { partition, sourceOffset, targetOffset: writer.offset, pending: batches.length === 0 ? null : pending };
  }

  #copyOf(partition: number): PartitionCopy {
    return expectDefined(this.#copies.get(partition), 'every selected partition has a writer');
  }
}

interface Step {
  readonly results: readonly ReadRange[];
  readonly remaining: readonly SourceRange[];
}

function isUnread({ offset, endOffset }: SourceRange): boolean {
  return offset < endOffset;
}

function offsetsIn(ranges: readonly SourceRange[]): number {
  return ranges.reduce((sum, { offset, endOffset }) => sum + endOffset - offset, 0);
}

/** Returns a function from each of the partitions to its offset. */
async function offsetsOf(
  { cluster, topic }: ClusterTopic,
  partitions: readonly number[],
  at: OffsetSpec,
  isolationLevel: 'read_committed' | 'read_uncommitted' = 'read_uncommitted',
): Promise<(partition: number) => number> {
  const queries = partitions.map((partition) => ({ topic, partition, at }));
  const offsets = new Map((await listOffsets(cluster, queries, { isolationLevel })).map((one) => [one.partition, one.offset]));
  return (partition) => expectDefined(offsets.get(partition), 'the partition was queried');
}

function newProducer(cluster: Cluster): Promise<BatchProducer> {
  const attempt = async (): Promise<BatchProducer> => {
    const body = await cluster.callAny(apis.initProducerId, { transactionalId: null, transactionTimeoutMs: 60_000 });
    expectSuccess(body.errorCode);
    return { producerId: body.producerId, producerEpoch: body.producerEpoch, baseSequence: 0 };
  };
  return cluster.retrying(attempt, { what: 'get a producer id' });
}

/** Like `Promise.all`, but leaves nothing running when it throws. */
async function allFinished(promises: readonly Promise<unknown>[]): Promise<void> {
  await Promise.allSettled(promises);
  await Promise.all(promises);
}
