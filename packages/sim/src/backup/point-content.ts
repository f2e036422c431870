/** Reads what a restore point or a restored cluster contains, in one form for the checks. */
import { Buffer } from 'node:buffer';
import { committedBatches, nodeCodecs, type OpenPoint, type PartitionBackup } from '@jackdaw/broker';
import { Consumer, fetchOffsets, listOffsets, type Cluster } from '@jackdaw/client';
import { decodeRecords, eachBatch, endOfBatch, isControlBatch, Reader } from '@jackdaw/protocol';
import { readNote } from '@jackdaw/schedule';
import type { TierStage } from '../tier/tier-stage.ts';
import { eventsGroup, writers, type Entry } from './backup-applications.ts';

export interface PartitionContent {
  readonly startOffset: number;
  readonly endOffset: number;
  /** What a `read_committed` consumer gets. */
  readonly records: readonly (Entry & { readonly offset: number; readonly timestamp: number })[];
}

export interface Content {
  readonly name: string;
  readonly partition: (topic: string, partition: number) => Promise<PartitionContent>;
  /** Each group's committed offset, by group id. Every group in this workload commits for only one partition. */
  readonly groupOffsets: ReadonlyMap<string, number>;
}

const limits = { maxDecompressedBytes: 1 << 24 };
const offsetCommitKeyVersion = 1;
const textOf = (bytes: Uint8Array | null): string | null => bytes && Buffer.from(bytes).toString();

export function backupOf({ image, partitions }: OpenPoint, topic: string, index: number): PartitionBackup | undefined {
  return partitions.find(({ topicId, partition }) => topicId === image.topicIdsByName.get(topic) && partition === index);
}

export async function contentOfPoint(point: OpenPoint): Promise<Content> {
  const recordsOf = async (backup: PartitionBackup | undefined): Promise<ReturnType<typeof decodeRecords>> => {
    const records: ReturnType<typeof decodeRecords> = [];
    if (backup === undefined) return records;
    for await (const batch of committedBatches(point.folder, backup, () => undefined)) {
      records.push(...decodeRecords(batch, nodeCodecs, limits).filter(({ offset }) => offset >= backup.startOffset));
    }
    return records;
  };
  const groupOffsets = new Map<string, number>();
  for (const partition of point.image.topicByName('__consumer_offsets')?.partitions.keys() ?? []) {
    for (const { key, value } of await recordsOf(backupOf(point, '__consumer_offsets', partition))) {
      const ofKey = new Reader(key ?? new Uint8Array(2));
      if (ofKey.int16() === offsetCommitKeyVersion && value !== null)
        groupOffsets.set(ofKey.string(), new Reader(value, 2).int64());
    }
  }
  return {
    name: `point ${point.header.sequence}`,
    groupOffsets,
    partition: async (topic, partition) => {
      const backup = backupOf(point, topic, partition);
      const startOffset = backup?.startOffset ?? 0;
      const records = (await recordsOf(backup)).map((one) => ({ ...one, key: textOf(one.key), value: textOf(one.value) }));
      return { startOffset, endOffset: backup?.extents.at(-1)?.endOffset ?? startOffset, records };
    },
  };
}

/** Returns the time of the last delivery round in the point's copy of a schedule partition, or null if it has none. */
export async function lastDeliveryMsOf(point: OpenPoint, topic: string): Promise<number | null> {
  let lastMs: number | null = null;
  for (const extent of backupOf(point, topic, 0)?.extents ?? []) {
    const bytes = await point.folder.readExtent(extent);
    for (const position of eachBatch(bytes)) {
      const note = isControlBatch(bytes, position) ? readNote(bytes.subarray(position, endOfBatch(bytes, position))) : null;
      if (note?.kind === 'round') lastMs = Math.max(lastMs ?? 0, note.atMs);
    }
  }
  return lastMs;
}

export async function contentOfCluster(stage: TierStage, cluster: Cluster, name: string): Promise<Content> {
  const groupOffsets = new Map<string, number>();
  for (const group of [eventsGroup, ...writers]) {
    const [committed] = await stage.retrying('fetch offsets', () => fetchOffsets(cluster, group));
    if (committed !== undefined) groupOffsets.set(group, committed.offset);
  }
  return { name, groupOffsets, partition: (topic, partition) => readPartition(stage, cluster, topic, partition) };
}

async function readPartition(stage: TierStage, cluster: Cluster, topic: string, partition: number): Promise<PartitionContent> {
  const offsetAt = async (at: 'earliest' | 'latest'): Promise<number> => {
    let offset = -1;
    await stage.until('FinalRead', 90_000, async () => {
      const [listed] = await listOffsets(cluster, [{ topic, partition, at }]);
      offset = listed?.offset ?? -1;
      return offset < 0 ? `${topic}-${partition} has no ${at} offset` : null;
    });
    return offset;
  };
  const [startOffset, endOffset] = [await offsetAt('earliest'), await offsetAt('latest')];
  const consumer = new Consumer(cluster, { isolationLevel: 'read_committed', autoOffsetReset: 'none' });
  consumer.assign([{ topic, partition, start: startOffset }]);
  const records: PartitionContent['records'][number][] = [];
  await stage.until('FinalRead', 120_000, async () => {
    for (const one of await consumer.poll(100)) records.push({ ...one, key: textOf(one.key), value: textOf(one.value) });
    const position = consumer.position(topic, partition) ?? startOffset;
    return position >= endOffset ? null : `${topic}-${partition} can be read only up to ${position} of ${endOffset}`;
  });
  await consumer.close();
  return { startOffset, endOffset, records };
}
