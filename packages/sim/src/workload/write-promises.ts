/**
 * Judges the steady writers' results at the end of a run. Other faults may break each of these promises legitimately, so a
 * scenario lists those that hold under its own.
 *
 * - NoAcksOneLoss: every acknowledged acks=1 record is in the final log (A32).
 * - NoFailedAppend: no write or offset commit fails and is stored too, so a retry would make no duplicate (A32).
 * - NoOvertaking: no write succeeds that was in flight behind a rejected one on its connection (A32, A33).
 * - MostRecordsElected: a leader that dies loses only what it was still sending to its best follower (A33).
 * - IsolatedLeaderStops: 0.3 s after its first unanswered write, an isolated leader stops acknowledging. It resumes only when the
 *   network is back, and only if it has not been replaced (A33).
 * - AcksOneDoesNotWait: every acks=1 write is acknowledged at once (A33).
 * - ReplicationKeepsPace: a leader that is short of CPU, and then dies, loses only its last few writes (A32).
 */
import { fail, type Check } from '../checks/check.ts';
import { logBytesFrom } from '../checks/log-bytes.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { FaultAction } from '../faults/actions.ts';
import type { HistoryEvent } from '../history/history.ts';
import { metadataOf } from './group-offsets.ts';
import type { SteadyWritersPlan, WritePromise } from './plan.ts';
import type { Write } from './steady-writers.ts';

const maxIsolatedMs = 300;
/** Generous for a network and disks that take about half a millisecond. */
const instantMs = 20;
const maxUnsentWrites = 5;

export class WritePromises implements Check {
  readonly name = 'WritePromises';
  /** In the order in which they were sent. */
  readonly writes: Write[] = [];
  readonly #plan: SteadyWritersPlan;
  /** The values that the final read found. */
  readonly #stored = new Set<string>();
  readonly #failedCommits: number[] = [];
  #isolation = { fromMs: Infinity, untilMs: Infinity };

  constructor(plan: SteadyWritersPlan) {
    this.#plan = plan;
  }

  onHistory(_: SimCluster, event: HistoryEvent): void {
    if (event.op === 'poll' && event.isFinal) for (const [, value] of event.records) this.#stored.add(value);
    if (event.op === 'group-commit' && event.type === 'info') this.#failedCommits.push(event.offset);
  }

  onFault({ world: { loop } }: SimCluster, { kind, durationMs }: FaultAction): void {
    if (kind === 'isolate-leader') this.#isolation = { fromMs: loop.nowMs, untilMs: loop.nowMs + durationMs };
  }

  atEnd(cluster: SimCluster): void {
    for (const promise of this.#plan.promises) {
      const write = this.#findViolation(promise);
      if (write === undefined) continue;
      const { value, nodeId, sentMs, endedMs, outcome } = write;
      const result = `${outcome} at ${endedMs.toFixed(1)} ms, ${this.#stored.has(value) ? 'stored' : 'not stored'}`;
      fail(promise, `${value} was sent to node ${nodeId} at ${sentMs.toFixed(1)} ms: ${result}`);
    }
    if (this.#plan.promises.includes('NoFailedAppend')) expectNotStored(cluster, this.#failedCommits);
  }

  #findViolation(promise: WritePromise): Write | undefined {
    const { writes } = this;
    const isAcknowledged = ({ outcome }: Write): boolean => outcome === 'acknowledged';
    const isLost = (write: Write): boolean => isAcknowledged(write) && !this.#stored.has(write.value);
    const respondedMs = ({ endedMs }: Write): number => endedMs - this.#plan.responseDelayMs;
    switch (promise) {
      case 'NoAcksOneLoss':
        return writes.find(isLost);
      case 'NoFailedAppend':
        return writes.find((write) => !isAcknowledged(write) && this.#stored.has(write.value));
      case 'NoOvertaking': {
        const rejected = writes.filter(({ outcome }) => outcome === 'rejected');
        return writes.find((write) => isAcknowledged(write) && rejected.some((earlier) => isInFlightBehind(write, earlier)));
      }
      case 'MostRecordsElected': {
        const lost = writes.filter(isLost);
        return lost.find(({ sentMs }) => sentMs + instantMs < (lost.at(-1)?.sentMs ?? 0));
      }
      case 'IsolatedLeaderStops': {
        const { fromMs, untilMs } = this.#isolation;
        const first = writes.find(({ sentMs }) => sentMs >= fromMs);
        const late = writes.filter((one) => one.nodeId === first?.nodeId && respondedMs(one) > first.sentMs + maxIsolatedMs);
        return late.find((write) => isLost(write) || (isAcknowledged(write) && respondedMs(write) < untilMs));
      }
      case 'AcksOneDoesNotWait':
        return writes.find((one) => one.acks === 1 && (!isAcknowledged(one) || respondedMs(one) > one.sentMs + instantMs));
      case 'ReplicationKeepsPace':
        return writes.filter(isLost)[maxUnsentWrites];
      case 'FailoverDoesNotWait':
      case 'BacklogBeforeElection':
        // checks/handover-safety.ts checks these after every event.
        return undefined;
    }
  }
}

function isInFlightBehind({ connection, sentMs }: Write, earlier: Write): boolean {
  return connection === earlier.connection && sentMs > earlier.sentMs && sentMs < earlier.endedMs;
}

/** Searches the offsets topic for the metadata of each commit. */
function expectNotStored(cluster: SimCluster, failedCommits: readonly number[]): void {
  for (const { node, partition } of cluster.replicas()) {
    if (partition.topicName !== '__consumer_offsets' || partition.log === null) continue;
    const text = logBytesFrom(partition.log, node.disk, 0).toString('latin1');
    const stored = failedCommits.find((offset) => new RegExp(`${metadataOf(offset)}(?!\\d)`).test(text));
    if (stored !== undefined) fail('NoFailedAppend', `the commit of offset ${stored} failed, and node ${node.id} has stored it`);
  }
}
