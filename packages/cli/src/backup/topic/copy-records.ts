/** Produces a topic's records from a restore point. */
import { expectDefined } from '@jackdaw/base';
import type { PartitionBackup } from '@jackdaw/broker';
import { deliveryDelayKey, Producer, type Delivery, type DeliveryListener, type ProducerRecord } from '@jackdaw/client';
import { codecNames } from '@jackdaw/protocol';
import { fromBroker } from '../../broker-package.ts';
import type { PlannedTopic, RestoredRecord, RestorePlan } from './restore-plan.ts';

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
        producer.dispatch(toProducerRecord(topic.name, restored), window.add(offset, timestamp, sizeBytes));
        count++;
      }
      if (window.sizeBytes >= windowBytes) await window.drain();
    }
    await window.close();
  };

  try {
    // Until the topic's metadata is cached, each record would wait for it in a promise of its own.
    await plan.cluster.retrying(() => plan.cluster.topic(topic.name), { what: `find topic ${topic.name}` });
    await forEachPartition(topic.backups, copyPartition);
  } finally {
    for (const producer of producers) producer.abandon();
  }
  return count;
}

/** Naming the fields is several times as fast as spreading them. */
function toProducerRecord(topic: string, { partition, key, value, headers, timestamp }: RestoredRecord): ProducerRecord {
  return { topic, partition, key: key ?? null, value, headers: headers ?? [], timestamp };
}

/** The records of one partition that have been sent, but whose acknowledgements have not been awaited yet. */
class SendWindow {
  sizeBytes = 0;
  /** Infinity while the window is empty. */
  firstTimestamp = Infinity;
  readonly #partition: number;
  readonly #onRestored: (oldOffset: number, newOffset: number) => void;
  #sent: SentRecord[] = [];
  #pendingCount = 0;
  #failure: Error | null = null;
  #wakeUp: (() => void) | null = null;
  #endOffset = 0;

  constructor(partition: number, onRestored: (oldOffset: number, newOffset: number) => void) {
    this.#partition = partition;
    this.#onRestored = onRestored;
  }

  /** Returns the listener for the record's outcome. */
  add(oldOffset: number, timestamp: number, sizeBytes: number): DeliveryListener {
    if (this.#sent.length === 0) this.firstTimestamp = timestamp;
    const record = new SentRecord(oldOffset, this.#onSettled);
    this.#sent.push(record);
    this.#pendingCount++;
    this.sizeBytes += sizeBytes;
    return record;
  }

  /** Throws as soon as a record has failed. */
  async drain(): Promise<void> {
    while (this.#pendingCount > 0 && this.#failure === null) await new Promise<void>((resolve) => (this.#wakeUp = resolve));
    if (this.#failure !== null) throw this.#failure;
    for (const { oldOffset, partition, offset } of this.#sent) {
      // A scheduled record may have moved to the partition of its id.
      if (partition !== this.#partition) continue;
      this.#onRestored(oldOffset, offset);
      this.#endOffset = offset + 1;
    }
    [this.#sent, this.sizeBytes, this.firstTimestamp] = [[], 0, Infinity];
  }

  readonly #onSettled = (error: Error | null): void => {
    this.#failure ??= error;
    if (--this.#pendingCount === 0 || error !== null) this.#wakeUp?.();
  };

  async close(): Promise<void> {
    await this.drain();
    this.#onRestored(Infinity, this.#endOffset);
  }
}

/** Remembers where a record was written. */
class SentRecord implements DeliveryListener {
  readonly oldOffset: number;
  partition = -1;
  offset = -1;
  readonly #onSettled: (error: Error | null) => void;

  constructor(oldOffset: number, onSettled: (error: Error | null) => void) {
    this.oldOffset = oldOffset;
    this.#onSettled = onSettled;
  }

  resolve({ partition, offset }: Delivery): void {
    this.partition = partition;
    this.offset = offset;
    this.#onSettled(null);
  }

  reject(error: Error): void {
    this.#onSettled(error);
  }
}
