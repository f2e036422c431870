/**
 * Tracks which of this broker's replicas have recent or waiting writes. Heartbeats report them, so that the controller handles
 * them first in a failover. Leaders and followers both report, because either may be the broker that dies.
 */
import type { Clock } from '@jackdaw/base';
import type { BrokerHeartbeatRequest } from '@jackdaw/protocol';

export interface WrittenReplica {
  readonly topicId: string;
  readonly partition: number;
  readonly leader: { readonly waitingProducers: number } | null;
}

type Report = BrokerHeartbeatRequest['busyPartitions'];

/** Each write adds this to its replica's score, which halves every `halfLifeMs`. A single write thus counts for about 10 s. */
const scorePerWrite = 16;
const halfLifeMs = 2_000;
/** Bounds the size of a heartbeat. Beyond it, the replicas with the highest scores are reported. */
export const maxBusyPartitions = 1_000;

export class BusyPartitions {
  readonly #clock: Clock;
  readonly #scores = new Map<WrittenReplica, number>();
  #halvedMs: number;
  /** Null if it has to be built again. */
  #report: Report | null = null;
  #hasNews = false;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#halvedMs = clock.monotonicMs();
  }

  /** Whether a replica has become busy since the last report. */
  get hasNews(): boolean {
    return this.#hasNews;
  }

  onWrite(replica: WrittenReplica): void {
    const score = this.#scores.get(replica) ?? 0;
    this.#scores.set(replica, score + scorePerWrite);
    if (score === 0) this.#hasNews = true;
  }

  takeReport(): Report {
    this.#decay();
    if (this.#report === null || this.#hasNews) this.#report = this.#buildReport();
    this.#hasNews = false;
    return this.#report;
  }

  #decay(): void {
    const halvings = Math.floor((this.#clock.monotonicMs() - this.#halvedMs) / halfLifeMs);
    if (halvings === 0) return;
    this.#halvedMs += halvings * halfLifeMs;
    this.#report = null;
    for (const [replica, score] of this.#scores) {
      const minScore = (replica.leader?.waitingProducers ?? 0) * scorePerWrite;
      const decayed = Math.max(minScore, Math.floor(score / 2 ** halvings));
      if (decayed === 0) this.#scores.delete(replica);
      else this.#scores.set(replica, decayed);
    }
  }

  #buildReport(): Report {
    const busiest = [...this.#scores];
    if (busiest.length > maxBusyPartitions) busiest.sort((a, b) => b[1] - a[1]);
    const byTopic = new Map<string, Report[number]>();
    for (const [{ topicId, partition }] of busiest.slice(0, maxBusyPartitions)) {
      const topic = byTopic.get(topicId) ?? { topicId, partitions: [] };
      topic.partitions.push(partition);
      byTopic.set(topicId, topic);
    }
    return [...byTopic.values()];
  }
}
