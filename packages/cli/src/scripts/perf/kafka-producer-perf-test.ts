/**
 * `kafka-producer-perf-test`: sends generated records with Jackdaw's client, and prints their throughput and latency.
 *
 * Unlike Kafka's tool, it stops with exit code 1 once a record has failed.
 */
import { randomUUID } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Producer, TransactionalProducer } from '@jackdaw/client';
import { UsageError } from '../../failure.ts';
import { parseInteger } from '../../input/quantities.ts';
import type { Output } from '../../output/output.ts';
import { sleep } from '../../sleep.ts';
import { ClientConfig } from '../console/client-config.ts';
import { deprecatedOptions, givenName, propertiesOfOptions, type Renames } from '../console/console-args.ts';
import { producerOptionsOf, recordOverheadBytes, waitForTopic } from '../console/producer-setup.ts';
import { warnOfOperands } from '../option-rules.ts';
import type { ScriptArgs } from '../script-args.ts';
import type { KafkaScript } from '../script.ts';
import { recordGenerator, recordOptions, type RecordGenerator } from './generated-records.ts';
import { perfOptions, positiveInteger } from './perf-options.ts';
import { SendStats } from './send-stats.ts';

const renames: Renames = new Map([
  ['command-property', 'producer-props'],
  ['command-config', 'producer.config'],
]);

export const script: KafkaScript = {
  usage: '--bootstrap-server HOST:PORT --topic NAME --num-records N --record-size BYTES --throughput N [OPTION…]',
  options: {
    ...perfOptions,
    ...recordOptions,
    throughput: { takes: 'value', describe: 'Records per second, or -1 for no limit' },
    'warmup-records': { takes: 'value', describe: 'Also print a summary that omits this many first records' },
    'transactional-id': { takes: 'value', describe: 'Send the records in transactions' },
    'transaction-duration-ms': { takes: 'value', describe: 'Commit each transaction after this time; default 3000' },
    ...deprecatedOptions(renames),
    'producer-props': { takes: 'values', describe: 'The old name of --command-property' },
  },
  connection: (args) => ({
    'bootstrap-server': args.value('bootstrap-server'),
    'command-config': args.value(givenName(args, renames, 'command-config')),
    'command-property': [
      ...args.values(givenName(args, renames, 'command-property')),
      ...propertiesOfOptions(args, { 'transactional-id': 'transactional.id' }),
    ],
  }),
  run: async (args, context) => {
    warnOfOperands(args, context);
    const { out } = context;
    const config = new ClientConfig(context);
    if (config.text('bootstrap.servers') === undefined) args.required('bootstrap-server');
    const options = { ...producerOptionsOf(config), isolatesRejections: false };
    const workload = workloadOf(args, out);
    const transactionalId =
      config.text('transactional.id') ??
      (args.has('transaction-duration-ms') ? `performance-producer-${randomUUID()}` : undefined);
    if (transactionalId !== undefined && (options.acks !== -1 || options.idempotent === false))
      throw new UsageError('transactions require acks=all and enable.idempotence=true');
    const transactionTimeoutMs = config.durationMs('transaction.timeout.ms', 60_000);
    for (const [name, old] of renames) {
      if (args.has(old))
        out.line(`Option --${old} has been deprecated and will be removed in a future version. Use --${name} instead.`);
    }
    const defaults = { clientId: 'perf-producer-client', deadlineMs: config.durationMs('max.block.ms', 60_000) };
    await config.withClient(defaults, async (cluster) => {
      await waitForTopic(context, cluster, workload.topic);
      const producer =
        transactionalId === undefined
          ? new Producer(cluster, options)
          : await TransactionalProducer.open(cluster, { ...options, transactionalId, transactionTimeoutMs });
      await sendRecords(producer, workload, options.bufferBytes, out);
    });
  },
};

interface Workload {
  readonly topic: string;
  readonly count: number;
  readonly warmupCount: number;
  readonly recordsPerSecond: number;
  readonly transactionMs: number;
  readonly reportingIntervalMs: number;
  readonly generate: RecordGenerator;
}

function workloadOf(args: ScriptArgs, out: Output): Workload {
  const count = positiveInteger(args, 'num-records');
  const throughput = Number(args.required('throughput'));
  if (Number.isNaN(throughput) || throughput === 0)
    throw new UsageError(`--throughput: "${args.required('throughput')}" is not a positive number`, 'use -1 for no limit');
  return {
    topic: args.required('topic'),
    count,
    warmupCount: parseInteger(args.value('warmup-records') ?? '0', '--warmup-records', { min: 0, max: count - 1 }),
    recordsPerSecond: throughput < 0 ? Infinity : throughput,
    transactionMs: positiveInteger(args, 'transaction-duration-ms', 3_000),
    reportingIntervalMs: positiveInteger(args, 'reporting-interval', 5_000),
    generate: recordGenerator(args, out),
  };
}

/** The client sends and receives only while the loop that generates records yields. */
const maxTurnMs = 1;

async function sendRecords(
  producer: Producer | TransactionalProducer,
  workload: Workload,
  bufferBytes: number,
  out: Output,
): Promise<void> {
  const { topic, count, warmupCount } = workload;
  if (warmupCount > 0)
    out.line(`Warmup first ${warmupCount} records. Steady state results will print after the complete test summary.`);
  const transactions = producer instanceof TransactionalProducer ? producer : undefined;
  const total = new SendStats();
  let interval = new SendStats();
  let steady: SendStats | undefined;
  const pending = { bytes: 0, errors: [] as unknown[] };
  const send = async (index: number): Promise<void> => {
    const { key, value } = workload.generate(index);
    const sentMs = performance.now();
    pending.bytes += value.length + recordOverheadBytes;
    try {
      await producer.send({ topic, key, value });
      const latencyMs = performance.now() - sentMs;
      for (const stats of [total, interval, index < warmupCount ? undefined : steady]) stats?.record(latencyMs, value.length);
      if (interval.elapsedMs >= workload.reportingIntervalMs) {
        out.line(interval.progressLine());
        interval = new SendStats();
      }
    } catch (error) {
      pending.errors.push(error);
    }
    pending.bytes -= value.length + recordOverheadBytes;
  };
  try {
    transactions?.begin();
    for (let index = 0, yieldedMs = 0, begunMs = 0; index < count && pending.errors.length === 0; index++) {
      const dueMs = (index / workload.recordsPerSecond) * 1_000;
      while (total.elapsedMs < dueMs || pending.bytes >= bufferBytes) await sleep(Math.max(1, dueMs - total.elapsedMs));
      if (total.elapsedMs - yieldedMs >= maxTurnMs) {
        await nextTurn();
        yieldedMs = total.elapsedMs;
      }
      if (transactions !== undefined && total.elapsedMs - begunMs >= workload.transactionMs) {
        await transactions.commit();
        transactions.begin();
        begunMs = total.elapsedMs;
      }
      if (index > 0 && index === warmupCount) steady = new SendStats();
      void send(index);
    }
    if (pending.errors.length === 0) await transactions?.commit();
  } finally {
    await producer.close();
  }
  if (total.count > 0) out.line(total.summaryLine('records'));
  if (pending.errors.length > 0) throw pending.errors[0];
  if (steady !== undefined) out.line(steady.summaryLine('steady state records'));
}
