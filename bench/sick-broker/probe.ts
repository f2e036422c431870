/**
 * Measures what the cluster offers, apart from any client's timeouts. The probe keeps one `acks=all` write in flight for each
 * partition, polls the healthy brokers for new leaders, and abandons a request as soon as its leader is replaced.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { apis, Cluster } from '@jackdaw/client';
import { batchOf } from '../../test/hardening/broker-probe.ts';
import type { Interval } from './pauses.ts';

export const partitions = [0, 1, 2];
const periodMs = 200;
const retryBackoffMs = 50;
const metadataIntervalMs = 150;

export class Probe {
  /** "PARTITION VALUE" of each acknowledged record. */
  readonly acknowledged: string[] = [];
  readonly #writes: Interval[] = [];
  readonly #client: Cluster;
  readonly #topic: string;

  constructor(bootstrapServers: readonly string[], topic: string, healthyIds: readonly number[]) {
    this.#client = Cluster.create({ bootstrapServers, clientId: 'probe' });
    this.#topic = topic;
    for (const nodeId of healthyIds) void this.#watchLeaders(nodeId);
    for (const partition of partitions) void this.#keepWriting(partition);
  }

  /** The writes in this period, including their retries. A write that is still pending ends at `toMs`. */
  writesBetween(fromMs: number, toMs: number): Interval[] {
    return this.#writes
      .filter(({ startMs, endMs }) => endMs > fromMs && startMs < toMs)
      .map(({ startMs, endMs }) => ({ startMs, endMs: Math.min(endMs, toMs) }));
  }

  close(): Promise<void> {
    return this.#client.close();
  }

  async #watchLeaders(from: number): Promise<void> {
    while (!this.#client.isClosed) {
      await this.#client.fetchMetadata([this.#topic], { from }).catch(() => undefined);
      await sleep(metadataIntervalMs);
    }
  }

  async #keepWriting(partition: number): Promise<void> {
    for (let n = 0; ; n++) {
      const write = { startMs: performance.now(), endMs: Infinity };
      this.#writes.push(write);
      while (!(await this.#tryWrite(partition, String(n)))) {
        if (this.#client.isClosed) return;
        await sleep(retryBackoffMs);
      }
      write.endMs = performance.now();
      this.acknowledged.push(`${partition} ${n}`);
      await sleep(periodMs);
    }
  }

  async #tryWrite(index: number, value: string): Promise<boolean> {
    const leader = this.#client.cachedLeaderOf(this.#topic, index);
    if (leader === undefined) return false;
    const lane = `partition-${index}`;
    const topicData = [{ name: this.#topic, partitionData: [{ index, records: batchOf(value) }] }];
    const draft = { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData };
    const response = this.#client.callNode(leader, apis.produce, draft, { lane, maxVersion: 12 }).then(
      ({ responses }) => responses[0]?.partitionResponses[0]?.errorCode === 0,
      () => false,
    );
    while (this.#client.cachedLeaderOf(this.#topic, index) === leader) {
      const isWritten = await Promise.race([response, sleep(retryBackoffMs, null)]);
      if (isWritten !== null) return isWritten;
    }
    this.#client.closeLane(lane);
    return false;
  }
}
