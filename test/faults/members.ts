/**
 * A two-member consumer group that keeps reading while faults are injected. If either member is evicted, both rejoin, and that
 * is counted.
 */
import { Cluster, GroupConsumer } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import type { FaultRun } from './fault-run.ts';

const groupId = 'members';
const count = 2;
const joinWithinMs = 30_000;
const sessionTimeoutMs = 10_000;

export class Members {
  readonly #clusters: Cluster[] = [];
  readonly #consumers: GroupConsumer[] = [];
  readonly #polling: Promise<void>[] = [];
  /** Each member's id and generation when the group was last stable. */
  #settled: readonly string[] = [];
  #isLeaving = false;

  private constructor() {}

  static async join({ cluster, topic }: FaultRun): Promise<Members> {
    const members = new Members();
    for (let i = 0; i < count; i++) {
      const client = await Cluster.connect({
        bootstrapServers: cluster.bootstrap,
        clientId: `member-${i + 1}`,
        connectTimeoutMs: 2_000,
        requestTimeoutMs: 5_000,
        deadlineMs: 60_000,
      });
      const consumer = new GroupConsumer(client, {
        groupId,
        topics: [topic],
        sessionTimeoutMs,
        autoOffsetReset: 'earliest',
        autoCommitIntervalMs: 500,
        heartbeatIntervalMs: 500,
      });
      members.#clusters.push(client);
      members.#consumers.push(consumer);
      members.#polling.push(members.#poll(consumer));
    }
    return members;
  }

  /** Waits until all members have an assignment in the same generation. */
  async settle(): Promise<void> {
    const check = async (): Promise<true | undefined> => {
      const isComplete = this.#consumers.every(({ assignment }) => assignment.length > 0);
      const generations = new Set(this.#consumers.map(({ generationId }) => generationId));
      return isComplete && generations.size === 1 ? true : undefined;
    };
    await retryUntil('the group has its members', check, { timeoutMs: joinWithinMs });
    this.#settled = this.#identities();
  }

  /** Returns the number of members whose id or generation has changed since the group was last stable. */
  rejoined(): number {
    return this.#identities().filter((identity, i) => identity !== this.#settled[i]).length;
  }

  async leave(): Promise<void> {
    this.#isLeaving = true;
    for (const consumer of this.#consumers) consumer.interrupt();
    // The brokers may be gone by now, so close the clients to stop pending requests from retrying until their deadline.
    for (const client of this.#clusters) await client.close();
    await Promise.all(this.#polling);
  }

  #identities(): string[] {
    return this.#consumers.map(({ memberId, generationId }) => `${memberId} in generation ${generationId}`);
  }

  async #poll(consumer: GroupConsumer): Promise<void> {
    while (!this.#isLeaving) await consumer.poll(500).catch(() => []);
  }
}
