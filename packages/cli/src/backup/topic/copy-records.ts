/** Produces a topic's records from a restore point. */
import { expectDefined } from '@jackdaw/base';
import type { PartitionBackup } from '@jackdaw/broker';
import { deliveryDelayKey, Producer, type Delivery } from '@jackdaw/client';
import { codecNames } from '@jackdaw/protocol';
import { fromBroker } from '../../broker-package.ts';
import type { PlannedTopic, RestorePlan } from './restore-plan.ts';

export interface CopyEvents {
  readonly onTimestamp: (timestamp: number) => void;
  readonly onProgress: (sizeBytes: number) => void;
}

/** After sending this many bytes to a partition, the restore waits for their acknowledgements. */
const windowBytes = 4 * 1024 * 1024;
const recordOverheadBytes = 256;
/** A delay hides a batch until its last record is due, so a batch with hidden records spans at most this time. */
const maxHiddenSpanMs = 1_000;

/** Returns the number of records. A partition is compressed like its first batch. */
export async function copyRecords(plan: RestorePlan, topic: PlannedTopic, events: CopyEvents): Promise<number> {
  const [forEachPartition, committedRecords] = [await fromBroker('forEachPartition'), await fromBroker('committedRecords')];
  const maxRequestSizeBytes = await fromBroker('maxRestoredBatchBytes');
  const options = { batchSizeBytes: 512 * 1024, lingerMs: 5, maxRequestSizeBytes, autoCreateTopics: false };
  const producers = codecNames.map((compression) => new Producer(plan.cluster, { ...options, compression }));
  const delayMs = Number(topic.configs.get(deliveryDelayKey) ?? 0);
  const hiddenFromMs = delayMs > 0 ? Date.now() - delayMs : Infinity;
  let count = 0;

  const copyPartition = async (backup: PartitionBackup, hasFailed: () => boolean): Promise<void> => {
    const window = new SendWindow(backup.partition, topic.offsets.recorderFor(backup.partition));
    let producer: Producer | undefined;
    const readOptions = { ...plan.readOptions, onProgress: events.onProgress };
    for await (const { codec, records } of committedRecords(plan.point, backup, readOptions)) {
      if (hasFailed()) return;
      producer ??= expectDefined(producers[codec], 'a stored batch has a known codec');
      for (const record of records) {
        const { offset, timestamp, key, value } = record;
        const restored = topic.select(backup.partition, record);
        if (restored === null) continue;
        if (timestamp >= hiddenFromMs && timestamp > window.firstTimestamp + maxHiddenSpanMs) await window.drain();
        events.onTimestamp(timestamp);
        const sizeBytes = recordOverheadBytes + (key?.length ?? 0) + (value?.length ?? 0);
        window.add({ offset, timestamp, sizeBytes }, producer.send({ topic: topic.name, ...restored }));
        count++;
      }
      if (window.sizeBytes >= windowBytes) await window.drain();
    }
    await window.close();
  };

  try {
    await forEachPartition(topic.backups, copyPartition);
  } finally {
    for (const producer of producers) producer.abandon();
  }
  return count;
}

/** The records of one partition that have been sent, but whose acknowledgements have not been awaited yet. */
class SendWindow {
  sizeBytes = 0;
  /** Infinity while the window is empty. */
  firstTimestamp = Infinity;
  readonly #partition: number;
  readonly #onRestored: (oldOffset: number, newOffset: number) => void;
  #sent: { readonly oldOffset: number; readonly delivery: Promise<Delivery> }[] = [];
  #endOffset = 0;

  constructor(partition: number, onRestored: (oldOffset: number, newOffset: number) => void) {
    this.#partition = partition;
    this.#onRestored = onRestored;
  }

  add(record: { offset: number; timestamp: number; sizeBytes: number }, delivery: Promise<Delivery>): void {
    // Prevents an unhandled rejection. A failed send throws later, in `drain`.
    delivery.catch(() => undefined);
    if (this.#sent.length === 0) this.firstTimestamp = record.timestamp;
    this.#sent.push({ oldOffset: record.offset, delivery });
    this.sizeBytes += record.sizeBytes;
  }

  async drain(): Promise<void> {
    for (const { oldOffset, delivery } of this.#sent) {
      const { partition, offset } = await delivery;
      // A scheduled record may have moved to the partition of its id.
      if (partition !== this.#partition) continue;
      this.#onRestored(oldOffset, offset);
      this.#endOffset = offset + 1;
    }
    [this.#sent, this.sizeBytes, this.firstTimestamp] = [[], 0, Infinity];
  }

  async close(): Promise<void> {
    await this.drain();
    this.#onRestored(Infinity, this.#endOffset);
  }
}
