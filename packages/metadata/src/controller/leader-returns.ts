/**
 * Brings the next preferred leader election forward when a broker has recovered, so that its leaderships do not stay on the other
 * brokers for the rest of `leader.imbalance.check.interval.seconds`.
 *
 * A broker has recovered when it is readmitted, or unfenced after a pause or a restart. Kafka leaves the second case to the
 * interval, so an interval that the operator has set still governs it. Nothing here is replicated: to a new controller, every
 * broker has just been unfenced. All times are monotonic.
 */

import type { NodeId } from '@jackdaw/base';
import type { ConfigView } from '../config/config-view.ts';
import type { MetadataImage } from '../image.ts';
import { hasPreferredLeader } from '../partition-registration.ts';
import { noLeader } from '../records.ts';
import { partitionsWhere } from './many-partitions.ts';

interface Recovery {
  readonly brokerEpoch: number;
  /** `out`: the broker is fenced or stopping. */
  readonly state: 'admitted' | 'sidelined' | 'out';
  /** When to check the broker's partitions next. Infinite unless it is admitted and waits for leaderships. */
  dueMs: number;
  delayMs: number;
  /** When an election was last brought forward for the broker. */
  returnedMs: number;
}

/** How long a broker must stay admitted before it leads again, and the interval of the checks while it rejoins ISRs. */
const returnDelayMs = 20_000;
/** The delay doubles, up to this limit, for a broker that is out again within as long of getting its leaderships back. */
const maxDelayMs = 300_000;

export class LeaderReturns {
  readonly #image: MetadataImage;
  readonly #isEnabled: boolean;
  readonly #isIntervalSet: boolean;
  /** One entry per registered broker. */
  readonly #recoveries = new Map<NodeId, Recovery>();

  constructor(image: MetadataImage, view: ConfigView) {
    this.#image = image;
    this.#isEnabled = view.boolean('auto.leader.rebalance.enable');
    this.#isIntervalSet = view.isSet('leader.imbalance.check.interval.seconds');
  }

  /** Returns whether the preferred leader election should run now. Call it on every tick. */
  poll(nowMs: number): boolean {
    if (!this.#isEnabled) return false;
    const recovered = this.#trackBrokers(nowMs);
    const due = [...this.#recoveries].filter(([, { dueMs }]) => dueMs <= nowMs);
    if (recovered.length + due.length === 0) return false;
    const { displaced, electable } = findDisplacedLeaders(this.#image);
    for (const [id, recovery] of recovered) if (displaced.has(id)) recovery.dueMs = nowMs + recovery.delayMs;
    for (const [id, recovery] of due) {
      recovery.dueMs = displaced.has(id) ? nowMs + returnDelayMs : Infinity;
      if (electable.has(id)) recovery.returnedMs = nowMs;
    }
    return due.some(([id]) => electable.has(id));
  }

  /** Returns the brokers that have recovered since the last call. */
  #trackBrokers(nowMs: number): [NodeId, Recovery][] {
    const image = this.#image;
    const recovered: [NodeId, Recovery][] = [];
    for (const id of this.#recoveries.keys()) if (!image.brokers.has(id)) this.#recoveries.delete(id);
    for (const { brokerId, brokerEpoch } of image.brokers.values()) {
      const before = this.#recoveries.get(brokerId);
      const state = !image.isActiveBroker(brokerId) ? 'out' : image.isSidelined(brokerId) ? 'sidelined' : 'admitted';
      if (before?.state === state && before.brokerEpoch === brokerEpoch) continue;
      const { delayMs = returnDelayMs, returnedMs = -Infinity } = before ?? {};
      const recovery: Recovery = { brokerEpoch, state, dueMs: Infinity, delayMs, returnedMs };
      this.#recoveries.set(brokerId, recovery);
      const isReadmitted = before?.state === 'sidelined';
      if (state !== 'admitted' || (this.#isIntervalSet && !isReadmitted)) continue;
      // A readmitted broker has served a probation, which has a backoff of its own.
      const isFlapping = !isReadmitted && nowMs - returnedMs < maxDelayMs;
      recovery.delayMs = isFlapping ? Math.min(2 * delayMs, maxDelayMs) : returnDelayMs;
      recovered.push([brokerId, recovery]);
    }
    return recovered;
  }
}

/**
 * A broker is `displaced` if it is the preferred replica of a partition that it does not lead. It is also `electable` if it is
 * in the ISR of at least one such partition.
 */
function findDisplacedLeaders(image: MetadataImage): Record<'displaced' | 'electable', ReadonlySet<NodeId>> {
  const displaced = new Set<NodeId>();
  const electable = new Set<NodeId>();
  for (const [, , { replicas, isr }] of partitionsWhere(image, (partition) => !hasPreferredLeader(partition))) {
    const [preferred = noLeader] = replicas;
    displaced.add(preferred);
    if (isr.includes(preferred)) electable.add(preferred);
  }
  return { displaced, electable };
}
