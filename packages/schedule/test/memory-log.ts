/** A test helper: the log of a schedule partition. */
import { batchCrc, batchLastOffsetDelta, batchSizeInBytes, eachBatch, encodeBatch, patchBaseOffset } from '@jackdaw/protocol';
import { encodeNotes, encodeWritten, type PlannedRecord, type ScheduleNote } from '../src/index.ts';

export const writer = { principal: 'User:ann', host: '10.0.0.1' };

/** An in-memory log that assigns offsets to batches. */
export class Log {
  readonly batches: Uint8Array[] = [];
  endOffset = 0;

  append(bytes: Uint8Array): number {
    const first = this.endOffset;
    for (const position of eachBatch(bytes)) {
      const batch = bytes.slice(position, position + batchSizeInBytes(bytes, position));
      patchBaseOffset(batch, 0, this.endOffset);
      this.batches.push(batch);
      this.endOffset += batchLastOffsetDelta(batch, 0) + 1;
    }
    return first;
  }

  schedule(records: readonly PlannedRecord[], producerId = -1, from = writer): number {
    const values = records.map((_, index) => ({ key: null, value: new Uint8Array([index]), timestamp: 0 }));
    const isTransactional = producerId >= 0;
    const batch = encodeBatch({ records: values, producerId, producerEpoch: isTransactional ? 0 : -1, isTransactional });
    this.append(encodeWritten({ crc: batchCrc(batch, 0), writer: from, records }, 0));
    return this.append(batch);
  }

  note(note: ScheduleNote): void {
    this.append(encodeNotes([note], 0));
  }
}
