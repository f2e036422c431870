/** Finds the records of a schedule or retry partition that were pending at a restore point, by replaying it as a leader would. */
import type { Offset } from '@jackdaw/base';
import { nodeCodecs } from '@jackdaw/codecs';
import {
  batchBaseOffset,
  batchBaseSequence,
  batchMaxTimestamp,
  batchProducerId,
  isControlBatch,
  uncompressedRecords,
} from '@jackdaw/protocol';
import { readNote, SchedulePartition, type RoundNote, type Shipment, type WaitingRecord } from '@jackdaw/schedule';
import { addExactIds, hasLossyMarker } from '../../schedule/binary-ids.ts';
import type { PartitionBackup } from '../points/catalog.ts';
import { batchesIn } from './committed-batches.ts';
import type { OpenPoint } from './find-point.ts';
import { maxRestoredBatchBytes } from './point-records.ts';
import { readExtents } from './read-extents.ts';

export type PendingRecord = Pick<WaitingRecord, 'dueMs' | 'target' | 'repeat'>;

/** A replay delivers nothing, so these limits have no effect. */
const deliveryLimits = { recordsPerSecond: 1, recordsPerRound: 1 };

/** Returns the pending records by offset. A record that was being delivered counts unless its target has it at the point. */
export async function readPendingRecords(
  point: OpenPoint,
  backup: PartitionBackup,
  options: { readonly skipsDamaged: boolean },
): Promise<Map<Offset, PendingRecord>> {
  const state = new SchedulePartition(deliveryLimits);
  /** The delivery rounds that have begun but not ended, by route. */
  const openRounds = new Map<string, RoundNote>();
  let hasBinaryIds = false;
  for await (const { batches } of readExtents(point.folder, backup.extents, options)) {
    for (const batch of batchesIn(batches)) {
      const exactIds = new Map<Offset, string>();
      if (isControlBatch(batch, 0)) {
        hasBinaryIds ||= hasLossyMarker(batch);
        const note = readNote(batch);
        if (note?.kind === 'round') openRounds.set(JSON.stringify(note.route), note);
        if (note?.kind === 'settled') openRounds.delete(JSON.stringify(note.route));
      } else if (hasBinaryIds) {
        hasBinaryIds = false;
        const records = uncompressedRecords(batch, nodeCodecs, { maxDecompressedBytes: maxRestoredBatchBytes });
        addExactIds(records, batchBaseOffset(batch, 0), exactIds);
      }
      state.replay(batch, backup.startOffset, exactIds);
    }
  }
  const offsets = new Set(state.offsets(Infinity));
  for (const round of openRounds.values()) {
    for (const shipment of round.shipments) {
      if (await hasArrived(point, round, shipment)) for (const offset of shipment.offsets) offsets.delete(offset);
    }
  }
  return new Map(state.at(offsets, point.header.timeMs).map((record) => [record.offset, record]));
}

/** Searches the target backward, until its records are older than the round. If in doubt, the records are delivered again. */
async function hasArrived(point: OpenPoint, round: RoundNote, { partition, baseSequence }: Shipment): Promise<boolean> {
  const target = point.partitions.find((one) => one.topicId === round.topicId && one.partition === partition);
  for (const extent of target?.extents.toReversed() ?? []) {
    let hasNewerRecords = false;
    for await (const { batches } of readExtents(point.folder, [extent], { skipsDamaged: true })) {
      for (const batch of batchesIn(batches)) {
        if (batchProducerId(batch, 0) === round.producerId && batchBaseSequence(batch, 0) === baseSequence) return true;
        hasNewerRecords ||= batchMaxTimestamp(batch, 0) >= round.atMs;
      }
    }
    if (!hasNewerRecords) break;
  }
  return false;
}
