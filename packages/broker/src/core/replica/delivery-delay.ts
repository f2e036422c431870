/**
 * Applies a topic's delivery delay (`jackdaw.delivery.delay.ms`) to one replica. It connects the state machines in
 * `@jackdaw/replication` to the clock, the log and the due offsets on disk. Every replica has one, because a delay can be set at
 * any time.
 */
import { sometimes, type Clock, type Offset, type Timers } from '@jackdaw/base';
import { DelayedEnd, ExposedEnd, type DelayedReplica, type DeliveryEnds, type PartitionLeader } from '@jackdaw/replication';
import type { DueOffsets } from './due-offsets.ts';
import { DueSearch } from './due-search.ts';
import type { Partition } from './partition.ts';
import type { Visibility } from './visibility.ts';

export interface DeliveryDelayOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly dueOffsets: DueOffsets;
  /** Returns the topic's delivery delay, or 0 if it has none. */
  readonly delayMsOf: (topicName: string) => number;
  readonly isMirrored: (topicName: string) => boolean;
  /** Called on a follower when it has persisted a due offset to report to its leader. */
  readonly onStored: (partition: Partition) => void;
}

/** The state that exists from setting a delay until removing it. */
interface ActiveDelay {
  readonly end: DelayedEnd;
  readonly search: DueSearch;
  /** Starts writing a due offset to disk. */
  readonly store: (dueOffset: Offset) => void;
  /** Makes the callbacks of pending writes do nothing. */
  readonly abort: () => void;
}

export class DeliveryDelay implements Visibility {
  readonly #partition: Partition;
  readonly #options: DeliveryDelayOptions;
  readonly #exposed = new ExposedEnd();
  /** Null if the topic has no delay. */
  #active: ActiveDelay | null = null;
  /**
   * The end of the records that a mirror's source cluster shows to its consumers. While the topic is mirrored, no record beyond
   * it becomes due, because the source's delay may have grown.
   */
  #sourceVisibleEnd: Offset = 0;

  constructor(partition: Partition, options: DeliveryDelayOptions) {
    this.#partition = partition;
    this.#options = options;
  }

  get hiddenFrom(): Offset | null {
    return this.#active === null ? Infinity : this.#active.end.offset;
  }

  get ends(): DeliveryEnds | null {
    return this.#active?.end.ends ?? null;
  }

  get storedDueOffset(): Offset {
    return this.#active?.end.storedDueOffset ?? 0;
  }

  /** Applies the configured delay. Records that were already visible stay visible. */
  onConfig(): void {
    const delayMs = this.#options.delayMsOf(this.#partition.topicName);
    if (this.#active !== null && delayMs > 0) return this.#active.search.setDelay(delayMs);
    if (this.#active === null && delayMs === 0) return;
    this.close();
    this.#active = null;
    if (delayMs > 0) this.#start(delayMs);
    else sometimes('broker: delivery delay removed');
    this.#partition.notifyHighWatermark();
  }

  onLeaderPush(ends: DeliveryEnds | null): void {
    const { logEndOffset, highWatermark } = this.#partition.bounds;
    this.#exposed.onLeaderPush(ends, logEndOffset);
    this.#active?.end.learn(ends ?? { dueOffset: logEndOffset, visibleOffset: highWatermark });
  }

  onSourceVisibleEnd(offset: Offset): void {
    if (offset <= this.#sourceVisibleEnd) return;
    this.#sourceVisibleEnd = offset;
    this.#active?.search.restart();
  }

  beforeRoleChange(): void {
    this.#recordExposedEnd();
  }

  afterRoleChange(): void {
    if (this.#active !== null) this.#takeRole(this.#active);
  }

  onHighWatermark(): void {
    this.#active?.search.maybeStart();
  }

  onTruncated(): void {
    this.#exposed.onTruncated(this.#partition.bounds.logEndOffset);
    this.#active?.end.onTruncated();
  }

  close(): void {
    if (this.#active === null) return;
    this.#active.abort();
    this.#active.search.close();
    this.#partition.leader?.delayDelivery(null, this.#options.clock.monotonicMs());
  }

  #start(delayMs: number): void {
    const active = this.#newDelay();
    const { highWatermark, leader } = this.#partition;
    this.#recordExposedEnd();
    for (const ends of this.#exposed.initialEnds(highWatermark)) active.end.learn(ends);
    this.#active = active;
    // A follower reports its due offset to the leader when it has written it. Removing the delay cancels that report, so
    // write the offset again. Otherwise the follower of an idle partition would stay out of the ISR.
    if (active.end.dueOffset > 0) active.store(active.end.dueOffset);
    active.search.setDelay(delayMs);
    this.#takeRole(active, leader?.isHighWatermarkReady === true ? highWatermark : undefined);
  }

  #newDelay(): ActiveDelay {
    const partition = this.#partition;
    const { clock, timers, dueOffsets } = this.#options;
    let isAborted = false;
    const store = (dueOffset: Offset): void =>
      dueOffsets.set(partition, dueOffset, (storedOffset) => {
        if (!isAborted) this.#onStored(end, storedOffset);
      });
    const end: DelayedEnd = new DelayedEnd({
      replica: delayedReplicaOf(partition),
      storedDueOffset: dueOffsets.get(partition),
      store,
      onVisible: () => partition.notifyHighWatermark(),
    });
    const onFound = (leader: PartitionLeader, dueOffset: Offset): void => {
      if (!end.onDue(dueOffset)) return;
      leader.onLocalProgress(clock.monotonicMs());
      partition.notifyHighWatermark();
    };
    const maxDueOffset = (): Offset => (this.#options.isMirrored(partition.topicName) ? this.#sourceVisibleEnd : Infinity);
    const search = new DueSearch({ partition, end, clock, timers, maxDueOffset, onFound });
    return { end, search, store, abort: () => void (isAborted = true) };
  }

  #takeRole({ end, search }: ActiveDelay, inherited?: Offset): void {
    end.onRoleChanged(inherited);
    this.#partition.leader?.delayDelivery(end, this.#options.clock.monotonicMs());
    search.restart();
  }

  #onStored(end: DelayedEnd, offset: Offset): void {
    end.onStored(offset);
    const { leader } = this.#partition;
    if (leader === null) this.#options.onStored(this.#partition);
    else leader.onLocalProgress(this.#options.clock.monotonicMs());
  }

  #recordExposedEnd(): void {
    const { leader, bounds } = this.#partition;
    if (leader !== null && this.#active === null) this.#exposed.onUndelayedLeader(bounds.logEndOffset);
  }
}

function delayedReplicaOf(partition: Partition): DelayedReplica {
  return {
    get isLeader() {
      return partition.leader !== null;
    },
    get logStartOffset() {
      return partition.bounds.localLogStartOffset;
    },
    get highWatermark() {
      return partition.highWatermark;
    },
    get logEndOffset() {
      return partition.bounds.logEndOffset;
    },
  };
}
