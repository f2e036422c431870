/**
 * The committed batches of a partition, each once and in order, read from the disk of whoever leads it.
 *
 * No simulated read takes place. For runs without damaged disks and unclean elections: what is committed stays as it is.
 */
import type { Partition } from '@jackdaw/broker';
import { batchBaseOffset, batchHeaderBytes, batchLastOffset, batchSizeInBytes } from '@jackdaw/protocol';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimNode } from '../node/sim-node.ts';
import { segmentPath } from './segment-path.ts';

export class CommittedBatches {
  /** Behind the last batch that was taken. */
  end = 0;

  takeNew(node: SimNode, hosted: Partition): Uint8Array[] {
    if (hosted.highWatermark <= this.end) return [];
    const batches = batchesOnDisk(node, hosted, this.end).filter((batch) => batchLastOffset(batch, 0) < hosted.highWatermark);
    const last = batches.at(-1);
    if (last !== undefined) this.end = batchLastOffset(last, 0) + 1;
    return batches;
  }
}

/** Those that begin at or behind the offset. */
export function batchesOnDisk({ disk }: SimNode, { log }: Partition, fromOffset: number): Uint8Array[] {
  if (log === null) return [];
  const batches: Uint8Array[] = [];
  const segments = log.segmentBaseOffsets;
  const first = segments.findLastIndex((baseOffset) => baseOffset <= fromOffset);
  for (const segment of segments.slice(Math.max(0, first))) {
    const bytes = disk.contentOf(segmentPath(log.directory, segment)) ?? new Uint8Array();
    for (let position = 0; bytes.length - position >= batchHeaderBytes;) {
      const end = position + batchSizeInBytes(bytes, position);
      if (end < position + batchHeaderBytes || end > bytes.length) break;
      if (batchBaseOffset(bytes, position) >= fromOffset) batches.push(Uint8Array.from(bytes.subarray(position, end)));
      position = end;
    }
  }
  return batches;
}

/** The broker to which the last event belonged: no other can have changed. */
export function nodeOfEvent({ nodes, world }: SimCluster): SimNode | null {
  const owner = world.loop.current;
  return owner === null || owner.isDead ? null : (nodes.find(({ process }) => process === owner) ?? null);
}

export function wallMsOf({ process }: SimNode): number {
  return process?.clock.wallMs() ?? -Infinity;
}
