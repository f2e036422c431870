/**
 * Produces at a fixed rate across many topics, which Kafka's tools cannot do, and measures acknowledgement latency. Both sides
 * use this same producer. It saturates one core at about 30,000 records/s.
 */
import { Cluster, Producer } from '@jackdaw/client';
import { percentile } from '../report/statistics.ts';
import { BenchError } from '../run/bench-error.ts';

export interface PacedLoad {
  readonly bootstrap: string;
  /** The topics to produce to, in round-robin order. */
  readonly topics: readonly string[];
  readonly recordBytes: number;
  readonly recordsPerSecond: number;
  readonly warmupSeconds: number;
  readonly seconds: number;
  /** Stops the load early. */
  readonly signal?: AbortSignal;
}

export interface PacedResult {
  /** The rate of acknowledgements during the measurement window, regardless of when the records were sent. */
  readonly recordsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
  readonly failures: number;
}

const tickMs = 5;
const bufferBytes = 256 << 20;
/** How long to keep sending after the planned end if the producer has fallen behind. */
const maxOverrunMs = 30_000;

export async function producePaced(load: PacedLoad): Promise<PacedResult> {
  const cluster = await Cluster.connect({ bootstrapServers: load.bootstrap });
  // The records of one tick are sent together, so a linger would only add to their latency.
  const producer = new Producer(cluster, { acks: -1, lingerMs: 0, batchSizeBytes: 128 << 10, bufferBytes });
  try {
    await cluster.fetchMetadata(load.topics);
    const began = performance.now();
    const acks = await sendAll(producer, load);
    const seconds = Math.min(load.seconds, (performance.now() - began) / 1000);
    await producer.close();
    return resultOf(acks, seconds);
  } finally {
    await cluster.close();
  }
}

interface Acks {
  /** For each record scheduled in the measurement window, the time from its scheduled send to its acknowledgement. */
  readonly latencies: number[];
  /** The number of acknowledgements received during the measurement window. */
  inTime: number;
  failures: number;
}

/**
 * Sends all records on schedule. Latency is measured from the scheduled send time rather than the actual one, so that a stall
 * counts against every record that it delays (no coordinated omission).
 */
async function sendAll(producer: Producer, { topics, recordBytes, ...load }: PacedLoad): Promise<Acks> {
  const acks: Acks = { latencies: [], inTime: 0, failures: 0 };
  const value = Buffer.alloc(recordBytes, 'x');
  const began = performance.now();
  const measureFrom = began + load.warmupSeconds * 1000;
  const until = measureFrom + load.seconds * 1000;
  const total = (load.warmupSeconds + load.seconds) * load.recordsPerSecond;
  const sendOne = (i: number): void => {
    const dueAt = began + (i * 1000) / load.recordsPerSecond;
    const onAcked = (): void => {
      const now = performance.now();
      if (dueAt >= measureFrom) acks.latencies.push(now - dueAt);
      if (now >= measureFrom && now < until) acks.inTime++;
    };
    producer.send({ topic: topics[i % topics.length] as string, partition: 0, value }).then(onAcked, () => acks.failures++);
  };
  for (let sent = 0; sent < total && performance.now() < until + maxOverrunMs && load.signal?.aborted !== true;) {
    const due = Math.min(total, 1 + Math.floor(((performance.now() - began) / 1000) * load.recordsPerSecond));
    while (sent < due) sendOne(sent++);
    await new Promise((resolve) => setTimeout(resolve, tickMs));
  }
  return acks;
}

function resultOf({ latencies, inTime, failures }: Acks, seconds: number): PacedResult {
  if (latencies.length === 0) throw new BenchError(`no record was acknowledged; ${failures} failed`);
  return {
    recordsPerSecond: inTime / seconds,
    p50Ms: percentile(latencies, 50),
    p99Ms: percentile(latencies, 99),
    maxMs: percentile(latencies, 100),
    failures,
  };
}
