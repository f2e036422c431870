/**
 * A well-behaved client of one broker. It sequentially writes a record to a partition that only this broker has and reads it
 * back. Its latencies show how a fault affects other clients.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { createTopics } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { ErrorCode, errorName } from '@jackdaw/protocol';
import { batchOf, fetch, produce, valuesOf } from '../hardening/broker-probe.ts';
import { RawConnection } from '../hardening/raw-connection.ts';
import type { FaultCluster } from './cluster.ts';
import { percentile } from './recorder.ts';

const topic = 'probe';
const readyTimeoutMs = 30_000;
const recordBytes = 1_000;
const pauseMs = 5;
/** The number of intervals that a measurement is split into, so that one brief stall cannot dominate the result. */
const intervalCount = 5;

export interface Latencies {
  readonly produceP50Ms: number;
  readonly produceP99Ms: number;
  readonly fetchP50Ms: number;
  readonly fetchP99Ms: number;
  readonly count: number;
}

/** Creates the probe's topic, with one unreplicated partition on each broker. */
export async function createProbeTopic(cluster: FaultCluster): Promise<void> {
  const assignments = cluster.nodeIds.map((nodeId) => [nodeId]);
  const created = await createTopics(await cluster.client(), [{ name: topic, assignments, configs: cluster.keepingRecords() }]);
  const error = created[0]?.error;
  if (error !== undefined && error.code !== ErrorCode.TOPIC_ALREADY_EXISTS) throw error;
  for (const nodeId of cluster.nodeIds) {
    const check = async (): Promise<true | undefined> => {
      const probe = await Probe.open(cluster, nodeId);
      const { error: errorCode } = await probe.write('first').finally(() => probe.close());
      return errorCode === ErrorCode.NONE ? true : undefined;
    };
    await retryUntil(`broker ${nodeId} serves ${topic}`, check, { timeoutMs: readyTimeoutMs });
  }
}

export class Probe {
  readonly #connection: RawConnection;
  readonly #partition: number;

  private constructor(connection: RawConnection, partition: number) {
    this.#connection = connection;
    this.#partition = partition;
  }

  static async open(cluster: FaultCluster, nodeId: number): Promise<Probe> {
    const { host, port } = cluster.layoutOf(nodeId);
    return new Probe(await RawConnection.open(port, host), cluster.nodeIds.indexOf(nodeId));
  }

  /** Produces one record, and returns its offset and the response's error code. */
  async write(value: string): Promise<{ readonly error: number; readonly offset: number }> {
    const { errorCode, baseOffset } = await produce(this.#connection, {
      topic,
      partition: this.#partition,
      records: batchOf(value),
    });
    return { error: errorCode, offset: baseOffset };
  }

  /** Throws unless the record at `offset` has this value. */
  async expectRecord(offset: number, value: string): Promise<void> {
    const { errorCode, records } = await fetch(this.#connection, { topic, partition: this.#partition, offset });
    assert.equal(errorCode, ErrorCode.NONE, `a fetch of the probe is answered with ${errorName(errorCode)}`);
    assert.equal(valuesOf(records)[0], value, 'the probe reads what it has written');
  }

  /** Measures produce and fetch latency for the given duration. Throws on any incorrect response. */
  async measure(durationMs: number): Promise<Latencies> {
    const [produced, fetched]: [number[], number[]] = [[], []];
    const endMs = performance.now() + durationMs;
    while (performance.now() < endMs) {
      const value = `${produced.length} ${'x'.repeat(recordBytes)}`;
      const beganMs = performance.now();
      const { error, offset } = await this.write(value);
      const writtenMs = performance.now();
      assert.equal(error, ErrorCode.NONE, `a record of the probe is answered with ${errorName(error)}`);
      await this.expectRecord(offset, value);
      produced.push(writtenMs - beganMs);
      fetched.push(performance.now() - writtenMs);
      await sleep(pauseMs);
    }
    return {
      produceP50Ms: percentile(produced, 0.5),
      produceP99Ms: percentile(produced, 0.99),
      fetchP50Ms: percentile(fetched, 0.5),
      fetchP99Ms: percentile(fetched, 0.99),
      count: produced.length,
    };
  }

  /** Like `measure`, but returns the median of each metric over several intervals, which filters out brief hiccups. */
  async measureInIntervals(durationMs: number): Promise<Latencies> {
    const measured: Latencies[] = [];
    while (measured.length < intervalCount) measured.push(await this.measure(durationMs / intervalCount));
    const median = (metric: keyof Latencies): number =>
      percentile(
        measured.map((one) => one[metric]),
        0.5,
      );
    return {
      produceP50Ms: median('produceP50Ms'),
      produceP99Ms: median('produceP99Ms'),
      fetchP50Ms: median('fetchP50Ms'),
      fetchP99Ms: median('fetchP99Ms'),
      count: measured.reduce((sum, { count }) => sum + count, 0),
    };
  }

  close(): void {
    this.#connection.close();
  }
}
