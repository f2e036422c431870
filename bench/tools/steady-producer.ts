/**
 * A closed-loop load generator: each of `inFlight` senders produces its next record once the previous one is acknowledged. All
 * sides use this same producer.
 */
import { Cluster, Producer } from '@jackdaw/client';
import { percentile } from '../report/statistics.ts';
import { BenchError } from '../run/bench-error.ts';

export interface SteadyLoad {
  readonly bootstrap: string;
  /** The topics to produce to, in round-robin order. */
  readonly topics: readonly string[];
  readonly recordBytes: number;
  readonly inFlight: number;
  /** Defaults to all in-sync replicas. */
  readonly acks?: -1 | 1;
  readonly warmupSeconds: number;
  readonly seconds: number;
}

export interface SteadyResult {
  readonly records: number;
  readonly recordsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

export async function produceSteadily(load: SteadyLoad): Promise<SteadyResult> {
  const { topics, inFlight, acks = -1, warmupSeconds, seconds } = load;
  const cluster = await Cluster.connect({ bootstrapServers: load.bootstrap });
  try {
    await cluster.fetchMetadata(topics);
    const producer = new Producer(cluster, { acks, lingerMs: 0 });
    const value = Buffer.alloc(load.recordBytes, 'x');
    const latencies: number[] = [];
    const from = performance.now() + warmupSeconds * 1000;
    const until = from + seconds * 1000;
    let next = 0;
    const sendInTurn = async (): Promise<void> => {
      for (let sentAt = performance.now(); sentAt < until; sentAt = performance.now()) {
        await producer.send({ topic: topics[next++ % topics.length] as string, partition: 0, value });
        if (sentAt >= from) latencies.push(performance.now() - sentAt);
      }
    };
    await Promise.all(Array.from({ length: inFlight }, sendInTurn));
    if (latencies.length === 0) throw new BenchError(`nothing was acknowledged within ${seconds} s`);
    return {
      records: next,
      recordsPerSecond: latencies.length / seconds,
      p50Ms: percentile(latencies, 50),
      p99Ms: percentile(latencies, 99),
    };
  } finally {
    await cluster.close();
  }
}
