/**
 * Reads a partition's newly committed batches, in order, directly from the leader's simulated disk.
 *
 * This bypasses the simulated I/O. It assumes that committed data never changes, so it is valid only in runs without disk
 * corruption or unclean elections.
 */
import type { Partition } from '@jackdaw/broker';
import { batchBaseOffset, batchHeaderBytes, batchLastOffset, batchSizeInBytes } from '@jackdaw/protocol';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimNode } from '../node/sim-node.ts';
import { segmentPath } from './segment-path.ts';

export class CommittedBatches {
  /** The offset after the last batch returned. */
  end = 0;

  takeNew(node: SimNode, replica: Partition): Uint8Array[] {
    if (replica.highWatermark <= this.end) return [];
    const batches = batchesOnDisk(node, replica, this.end).filter((batch) => batchLastOffset(batch, 0) < replica.highWatermark);
    const last = batches.at(-1);
    if (last !== undefined) this.end = batchLastOffset(last, 0) + 1;
    return batches;
  }
}

/** Returns the batches on a node's disk whose base offset is at least `fromOffset`. */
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

/** Returns the node that handled the last event. No other node's state can have changed. */
export function nodeOfEvent({ nodes, world }: SimCluster): SimNode | null {
  const owner = world.loop.current;
  return owner === null || owner.isDead ? null : (nodes.find(({ process }) => process === owner) ?? null);
}

export function wallMsOf({ process }: SimNode): number {
  return process?.clock.wallMs() ?? -Infinity;
}
