/**
 * Divides a worker's free slots among the partition leaders. A fetch reserves its slots until it returns, because every acquired
 * job uses up an attempt and must start at once.
 *
 * - While some leader has a backlog, the leaders take turns with all free slots, and no fetch waits.
 * - When none has, each leader gets a share of the slots for a long poll, so that a new job starts without delay.
 * - If there are too few slots for that, or fetches must be sequential, the leaders take turns with short polls.
 */

export interface LeaderState {
  /** False while a request is in flight or the leader is backing off. */
  readonly isReady: boolean;
  readonly partitions: readonly unknown[];
  readonly hasBacklog: boolean;
  readonly fetchedAtMs: number;
  /** True if handlers are running for this leader's jobs. Their outcomes cannot be sent during a poll. */
  readonly hasRunningJobs: boolean;
}

export interface Slots {
  /** Slots without a running job. */
  readonly idle: number;
  /** The part of `idle` that fetches in flight have reserved. */
  readonly reserved: number;
  readonly isSequential: boolean;
}

export interface PlannedFetch<Leader> {
  readonly leader: Leader;
  readonly maxRecords: number;
  readonly maxWaitMs: number;
}

const longPollMs = 500;
export const shortPollMs = 25;

export function planFetches<Leader extends LeaderState>(
  leaders: readonly Leader[],
  { idle, reserved, isSequential }: Slots,
  nowMs: number,
): PlannedFetch<Leader>[] {
  const free = idle - reserved;
  if (free <= 0 || (isSequential && reserved > 0)) return [];
  // Fetch more often from a leader with more partitions, so that all partitions advance at a similar rate.
  const urgency = ({ fetchedAtMs, partitions }: Leader): number => (nowMs - fetchedAtMs) * partitions.length;
  const ready = leaders.filter(({ isReady }) => isReady).toSorted((a, b) => (urgency(a) > urgency(b) ? -1 : 1));
  const pollMs = ({ hasRunningJobs }: Leader): number => (hasRunningJobs ? shortPollMs : longPollMs);
  if (leaders.length === 1) return ready.map((leader) => ({ leader, maxRecords: free, maxWaitMs: pollMs(leader) }));
  if (leaders.some(({ hasBacklog }) => hasBacklog)) {
    const leader = ready.find(({ hasBacklog, fetchedAtMs }) => hasBacklog || nowMs - fetchedAtMs >= shortPollMs);
    return leader === undefined ? [] : [{ leader, maxRecords: free, maxWaitMs: 0 }];
  }
  if (isSequential || idle < leaders.length) {
    return ready.slice(0, 1).map((leader) => ({ leader, maxRecords: free, maxWaitMs: shortPollMs }));
  }
  const maxRecords = Math.min(free, Math.floor(idle / leaders.length));
  return ready.slice(0, Math.floor(free / maxRecords)).map((leader) => ({ leader, maxRecords, maxWaitMs: pollMs(leader) }));
}
