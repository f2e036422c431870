/**
 * Runs a producer and a consumer group while brokers are restarted, and prints a report when standard input closes.
 *
 *   node client.js BOOTSTRAP-SERVER TOPIC
 */
import { Cluster, GroupConsumer, Producer } from '@jackdaw/client';
import { setTimeout as sleep } from 'node:timers/promises';

export interface ClientReport {
  readonly sent: number;
  /** The number of records consumed, including duplicates. */
  readonly received: number;
  readonly different: number;
  readonly errors: readonly string[];
  /** The longest wait for an acknowledgement. */
  readonly longestWaitMs: number;
}

const pauseMs = 2;
/** How long to wait for the last records to be consumed. */
const drainMs = 30_000;

async function main(bootstrapServer: string, topic: string): Promise<void> {
  const errors: string[] = [];
  const recordError = (error: unknown): void => void errors.push(String(error));
  const cluster = await Cluster.connect({ bootstrapServers: bootstrapServer });
  const producer = new Producer(cluster, { deliveryTimeoutMs: 60_000 });
  const consumer = new GroupConsumer(cluster, { groupId: 'kubernetes', topics: [topic], autoOffsetReset: 'earliest' });
  const seen = new Set<string>();
  let sent = 0;
  let received = 0;
  let longestWaitMs = 0;
  let isOver = false;
  process.stdin.on('end', () => (isOver = true)).resume();

  const producing = (async () => {
    while (!isOver) {
      const startMs = performance.now();
      await producer.send({ topic, value: String(sent) }).then(() => sent++, recordError);
      longestWaitMs = Math.max(longestWaitMs, performance.now() - startMs);
      await sleep(pauseMs);
    }
  })();
  let endMs = Number.POSITIVE_INFINITY;
  while (performance.now() < endMs && !(isOver && seen.size >= sent)) {
    const records = await consumer.poll(200).catch((error: unknown) => (recordError(error), []));
    for (const { value } of records) seen.add(String(value));
    received += records.length;
    if (isOver && endMs === Number.POSITIVE_INFINITY) endMs = performance.now() + drainMs;
  }
  await producing;
  await consumer.close();
  await producer.close();
  await cluster.close();
  const report: ClientReport = { sent, received, different: seen.size, errors, longestWaitMs: Math.round(longestWaitMs) };
  process.stdout.write(`${JSON.stringify(report)}\n`);
}

const [, , bootstrapServer = '', topic = ''] = process.argv;
await main(bootstrapServer, topic);
