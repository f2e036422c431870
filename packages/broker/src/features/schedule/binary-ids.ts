/**
 * Recovers the binary `deliver-id` headers of scheduled records while the leader replays a partition. The control batches that
 * describe the records store each id as text, which is lossy for binary ids, so those are read from the records themselves.
 * Batches whose ids are all text are not decoded.
 */
import type { Offset } from '@jackdaw/base';
import { batchBaseOffset, batchSizeInBytes, eachBatch, isControlBatch, RecordCursor } from '@jackdaw/protocol';
import { exactIdKey, maxScheduleHeaderBytes, replacementCharacter, scanHeaders } from '@jackdaw/schedule';
import type { ScheduleLeaderOptions } from './scheduling-broker.ts';

const lossyMarker = Buffer.from(replacementCharacter);

export class BinaryIds {
  readonly #options: ScheduleLeaderOptions;
  /**
   * True if the control batches just read contain a lossy id, so the next client batch must be decoded. That batch may arrive in
   * a later chunk.
   */
  #isNextBatchLossy = false;

  constructor(options: ScheduleLeaderOptions) {
    this.#options = options;
  }

  /** Returns the exact key of each binary id from `fromOffset` on, by offset. Chunks must be passed in log order. */
  async read(chunks: readonly Uint8Array[], fromOffset: Offset): Promise<ReadonlyMap<Offset, string>> {
    const batches: Uint8Array[] = [];
    let isLossy = this.#isNextBatchLossy;
    for (const chunk of chunks) {
      if (!isLossy && !hasLossyMarker(chunk)) continue;
      for (const position of eachBatch(chunk)) {
        if (batchBaseOffset(chunk, position) < fromOffset) continue;
        const batch = chunk.subarray(position, position + batchSizeInBytes(chunk, position));
        const isControl = isControlBatch(batch, 0);
        if (!isControl && isLossy) batches.push(batch);
        isLossy = isControl && (isLossy || hasLossyMarker(batch));
      }
    }
    const keys = new Map<Offset, string>();
    if (batches.length > 0) await this.#readKeys(batches, keys);
    this.#isNextBatchLossy = isLossy;
    return keys;
  }

  #readKeys(batches: readonly Uint8Array[], keys: Map<Offset, string>): Promise<void> {
    const { replica, broker } = this.#options;
    const { decompressionCeilingBytes } = broker.topicConfigs;
    return broker.copier.read({ user: 'binary ids', source: replica.topicName, maxRecordBytes: 0 }, async () => {
      for (const batch of batches) {
        const baseOffset = batchBaseOffset(batch, 0);
        await broker.copier
          .withRecords(batch, decompressionCeilingBytes, (records) => addExactIds(records, baseOffset, keys))
          // A batch that cannot be decoded keeps its lossy ids, and must not keep the others from loading.
          .catch((error: unknown) => broker.onError(replica.topicName, error));
      }
    });
  }
}

export function hasLossyMarker({ buffer, byteOffset, length }: Uint8Array): boolean {
  return Buffer.from(buffer, byteOffset, length).includes(lossyMarker);
}

/** Adds the exact key of each binary id in a batch's uncompressed records to `keys`. */
export function addExactIds(records: Uint8Array, baseOffset: Offset, keys: Map<Offset, string>): void {
  for (const cursor = new RecordCursor(records); !cursor.isAtEnd();) {
    cursor.advance();
    const id = scanHeaders(cursor).headers.find(({ key }) => key === 'deliver-id')?.value ?? null;
    const key = id === null || id.length > maxScheduleHeaderBytes ? null : exactIdKey(id);
    if (key !== null) keys.set(baseOffset + cursor.offsetDelta, key);
  }
}
