/** Tracks the records of a topic on their way to one consumer group, and judges what a fault did to them. */

/** A record that a producer was asked to send. Times are those of `performance.now()` in the measuring process. */
export interface SentRecord {
  readonly sentMs: number;
  state: 'pending' | 'sent' | 'failed';
}

/** The records that were sent from shortly before a fault until the cluster should have recovered from it. */
export interface Window {
  readonly startMs: number;
  readonly endMs: number;
}

export interface Damage {
  /** The longest time from a send to its first delivery. */
  readonly pauseMs: number;
  /** Records that are in the log, and that the group passed over. */
  readonly skipped: number;
  /** Records whose send succeeded, and that are not in the log. */
  readonly lost: number;
  readonly repeated: number;
  readonly failedSends: number;
}

interface Delivery {
  readonly atMs: number;
  readonly partition: number;
  readonly offset: number;
}

export class Deliveries {
  readonly #sent: ReadonlyMap<string, SentRecord>;
  readonly #partitionCount: number;
  readonly #byId = new Map<string, Delivery>();
  readonly #repeatsAtMs: number[] = [];
  /** For each partition, the offsets that were delivered. A producer's retry can store one record at several offsets. */
  readonly #offsets: Set<number>[];

  constructor(sent: ReadonlyMap<string, SentRecord>, partitionCount: number) {
    this.#sent = sent;
    this.#partitionCount = partitionCount;
    this.#offsets = Array.from({ length: partitionCount }, () => new Set());
  }

  add(id: string, partition: number, offset: number, atMs: number): void {
    this.#offsets[partition]?.add(offset);
    const known = this.#byId.get(id);
    if (known === undefined) this.#byId.set(id, { atMs, partition, offset });
    else this.#repeatsAtMs.push(atMs);
  }

  /** Whether every partition has delivered a record that was sent after that time, and the group has committed it. */
  hasCommittedAfter(atMs: number, committed: ReadonlyMap<number, number>): boolean {
    return this.#coversAllPartitions(atMs, ({ partition, offset }) => (committed.get(partition) ?? -1) > offset);
  }

  hasDeliveredAfter(atMs: number): boolean {
    return this.#coversAllPartitions(atMs, () => true);
  }

  #coversAllPartitions(atMs: number, counts: (delivery: Delivery) => boolean): boolean {
    const partitions = new Set<number>();
    for (const [id, delivery] of this.#byId) {
      if ((this.#sent.get(id)?.sentMs ?? -Infinity) > atMs && counts(delivery)) partitions.add(delivery.partition);
    }
    return partitions.size === this.#partitionCount;
  }

  /** `hasRecovered` says that the group has read past the window, so that a record that has not arrived never will. */
  damageIn({ startMs, endMs }: Window, hasRecovered: boolean): Damage {
    let [pauseMs, missing, failedSends] = [0, 0, 0];
    const repeated = this.#repeatsAtMs.filter((atMs) => atMs >= startMs).length;
    const firstOffsets = new Map<number, number>();
    for (const [id, { sentMs, state }] of this.#sent) {
      const delivery = this.#byId.get(id);
      if (sentMs < startMs) {
        if (delivery !== undefined) firstOffsets.set(delivery.partition, delivery.offset);
        continue;
      }
      if (state === 'failed') failedSends++;
      if (delivery === undefined && state === 'sent' && sentMs <= endMs) missing++;
      if (delivery === undefined) continue;
      pauseMs = Math.max(pauseMs, delivery.atMs - sentMs);
    }
    let skipped = 0;
    for (const [partition, first] of firstOffsets) {
      const later = [...(this.#offsets[partition] ?? [])].filter((offset) => offset >= first);
      skipped += Math.max(...later) - first + 1 - later.length;
    }
    return {
      pauseMs: Math.round(pauseMs),
      skipped,
      lost: hasRecovered ? Math.max(0, missing - skipped) : 0,
      repeated,
      failedSends,
    };
  }
}
