/**
 * Runs Kafka's producer-perf, consumer-perf, share-consumer-perf and e2e-latency tools against a cluster.
 */
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import { runTool } from './java-tool.ts';
import {
  readConsumerSummary,
  readEndToEndSummary,
  readProducerSummary,
  readShareConsumerSummary,
  type ConsumerSummary,
  type EndToEndSummary,
  type ProducerSummary,
} from './perf-output.ts';

const toolTimeoutMs = 300_000;
const reportEveryMs = 1_000;

function connectionArgs({ bootstrap, encryption }: BenchCluster, topic: string): string[] {
  const security = encryption === null ? [] : ['--command-config', encryption.toolConfig];
  return ['--bootstrap-server', bootstrap, ...security, '--topic', topic];
}

/** Either random bytes of a fixed size, or lines that are chosen at random from a file. */
type Payload = { readonly recordBytes: number } | { readonly payloadFile: string };

export type ProduceLoad = Payload & {
  readonly topic: string;
  readonly records: number;
  /** The target rate in records per second. Unlimited if omitted. */
  readonly rate?: number;
  /** Producer properties in addition to acks=all, which is always set. */
  readonly properties: readonly string[];
  /** How many of `records` are warm-up and excluded from the summary. */
  readonly warmupRecords?: number;
};

export type Progress = (text: string) => void;

export async function produce(cluster: BenchCluster, load: ProduceLoad, progress: Progress): Promise<ProducerSummary> {
  const args = [
    ...connectionArgs(cluster, load.topic),
    '--num-records',
    String(load.records),
    ...('payloadFile' in load ? ['--payload-file', load.payloadFile] : ['--record-size', String(load.recordBytes)]),
    '--throughput',
    String(load.rate ?? -1),
    '--reporting-interval',
    String(reportEveryMs),
    ...(load.warmupRecords === undefined ? [] : ['--warmup-records', String(load.warmupRecords)]),
    '--command-property',
    'acks=all',
    ...load.properties,
  ];
  const onLine = (line: string): void => {
    const found = /records sent, [\d.]+ records\/sec \(([\d.]+) MB\/sec\), ([\d.]+) ms avg/.exec(line);
    if (found !== null) progress(`${found[1]} MB/s, ${found[2]} ms`);
  };
  return readProducerSummary(await runTool({ className: 'ProducerPerformance', args, timeoutMs: toolTimeoutMs, onLine }));
}

export async function consume(
  cluster: BenchCluster,
  load: { readonly topic: string; readonly records: number },
): Promise<ConsumerSummary> {
  const args = [...connectionArgs(cluster, load.topic), '--num-records', String(load.records), '--timeout', '60000'];
  return readConsumerSummary(await runTool({ className: 'ConsumerPerformance', args, timeoutMs: toolTimeoutMs }));
}

/** Consumes with a single share consumer that accepts every record. */
export async function shareConsume(
  cluster: BenchCluster,
  { topic, records, group }: { readonly topic: string; readonly records: number; readonly group: string },
): Promise<ConsumerSummary> {
  const args = [...connectionArgs(cluster, topic), '--num-records', String(records), '--group', group, '--timeout', '60000'];
  return readShareConsumerSummary(await runTool({ className: 'ShareConsumerPerformance', args, timeoutMs: toolTimeoutMs }));
}

export async function endToEnd(
  cluster: BenchCluster,
  load: { readonly topic: string; readonly records: number; readonly recordBytes: number },
): Promise<EndToEndSummary> {
  const args = [
    ...connectionArgs(cluster, load.topic),
    '--num-records',
    String(load.records),
    '--producer-acks',
    'all',
    '--record-size',
    String(load.recordBytes),
  ];
  return readEndToEndSummary(await runTool({ className: 'EndToEndLatency', args, timeoutMs: toolTimeoutMs }));
}
