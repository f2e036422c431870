/**
 * Benchmarks tiered storage and backup against a real S3 server:
 *
 * - produce throughput of a tiered topic, relative to an ordinary one
 * - the same in a second cluster that also has backup enabled
 * - the brokers' CPU time for both, including the uploads.
 * - the speed of a consumer that reads the tier, relative to a plain download of the same objects
 * - the p99 latency of a tail consumer during that read and that download, relative to an idle broker
 *
 *   bash test/storage/run.sh seaweedfs node dist/bench/standalone/tier.js [--mb 2048] [--rounds 4]
 *     [--brokers 1] [--tail-seconds 10]
 *
 * The three topics take turns, and each round writes an equal part of `--mb`. The backup makes a point every second, so that it
 * uploads while the producer writes. The tier is read by a separate process.
 */
import { execFileSync, fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { apis, Cluster, Consumer, createTopics, describeBackup, fetchBatches, Producer } from '@jackdaw/client';
import { installNodeRsCrc32c } from '@jackdaw/codecs';
import { until } from '@jackdaw/harness';
import { batchLastOffset, eachBatch, encodeBatch, ErrorCode, errorName } from '@jackdaw/protocol';
import { listAll, openStore, resolveStoreSettings } from '@jackdaw/store';
import { startBrokerProcesses } from '../../test/tier/broker-processes.ts';
import { cpuSeconds } from '../measure/proc.ts';
import { BenchError } from '../run/bench-error.ts';

const { values } = parseArgs({
  options: {
    mb: { type: 'string', default: '2048' },
    rounds: { type: 'string', default: '4' },
    brokers: { type: 'string', default: '1' },
    'tail-seconds': { type: 'string', default: '10' },
    /** Makes this process the reader: `BOOTSTRAP-SERVERS/END-OFFSET`. */
    read: { type: 'string' },
    /** Makes this process download the pieces below a URL. */
    download: { type: 'string' },
  },
});

const mebibyte = 1024 * 1024;
const recordsPerBatch = 500;
const batchesInFlight = 5;
const tailIntervalMs = 5;
const earliestLocal = -4;

if (values.read !== undefined) await readTier(values.read);
else if (values.download !== undefined) await downloadPieces(values.download);
else await runBenchmark();

function countOf(name: 'mb' | 'rounds' | 'brokers' | 'tail-seconds'): number {
  const count = Number(values[name]);
  if (!Number.isSafeInteger(count) || count < 1) throw new BenchError(`--${name} ${values[name]}: it must be 1 or more`);
  return count;
}

async function runBenchmark(): Promise<void> {
  const { AWS_ENDPOINT_URL: endpoint = '', S3_BUCKET, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY } = process.env;
  if (!endpoint.startsWith('http://127.0.0.1:')) throw new BenchError('there is no S3 server: run this with test/storage/run.sh');
  const url = `s3://${S3_BUCKET}/bench-${randomBytes(4).toString('hex')}`;
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-bench-tier-'));
  const settings = [
    `jackdaw.store.endpoint=${endpoint}`,
    `jackdaw.store.access.key.id=${AWS_ACCESS_KEY_ID}`,
    `jackdaw.store.secret.access.key=${AWS_SECRET_ACCESS_KEY}`,
    'remote.log.manager.task.interval.ms=200',
  ];
  const brokers = await startBrokerProcesses(countOf('brokers'), directory, [...settings, `jackdaw.store.url=${url}`]);
  const backedUpBrokers = await startBrokerProcesses(countOf('brokers'), join(directory, 'backed-up'), [
    ...settings,
    `jackdaw.store.url=${url}-backed-up`,
    'jackdaw.backup.enable=true',
    `jackdaw.backup.encryption.key=${randomBytes(32).toString('hex')}`,
    'jackdaw.backup.interval.ms=1000',
  ]);
  const cluster = await Cluster.connect({ bootstrapServers: brokers.bootstrapServers });
  const backedUp = await Cluster.connect({ bootstrapServers: backedUpBrokers.bootstrapServers });
  try {
    const tieredEnd = await compareProducing(cluster, backedUp, [...brokers.pids(), ...backedUpBrokers.pids()]);
    await backedUpBrokers.killAll();
    // Otherwise the tail's fsyncs would wait for the write-back of the S3 server's files.
    execFileSync('sync');
    const tailMs = countOf('tail-seconds') * 1_000;
    await tailP99Ms(cluster, sleep(tailMs / 5));
    const idleP99Ms = await tailP99Ms(cluster, sleep(tailMs));
    const download = await measureReader(cluster, ['--download', url]);
    const read = await measureReader(cluster, ['--read', `${brokers.bootstrapServers}/${tieredEnd}`]);
    report('reading, MiB/s', ['plain download', download.rate], ['consumer', read.rate]);
    report("tail consumer's p99, ms", ['idle', idleP99Ms], ['during the plain download', download.p99Ms]);
    report("tail consumer's p99, ms", ['idle', idleP99Ms], ['while the tier is read', read.p99Ms]);
  } finally {
    await Promise.all([cluster.close(), backedUp.close()]);
    await Promise.all([brokers.killAll(), backedUpBrokers.killAll()]);
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Runs a reader in its own process, and measures a tail consumer meanwhile. */
async function measureReader(cluster: Cluster, args: readonly string[]): Promise<{ rate: number; p99Ms: number }> {
  const reader = fork(fileURLToPath(import.meta.url), args);
  const exit = once(reader, 'exit').then(([code]: unknown[]) => {
    if (code !== 0) throw new BenchError('the reader has failed');
  });
  await Promise.race([once(reader, 'message'), exit]);
  const reading = Promise.race([once(reader, 'message'), exit]);
  const p99Ms = await tailP99Ms(cluster, reading);
  const [rate] = (await reading) as [number];
  await exit;
  return { rate, p99Ms };
}

function report(what: string, [baseName, base]: [string, number], [name, value]: [string, number]): void {
  console.log(`${what}: ${baseName} ${base.toFixed(1)}, ${name} ${value.toFixed(1)}; ratio ${(value / base).toFixed(2)}`);
}

/** Resolves to the offset below which the tiered topic's records are only in the store. */
async function compareProducing(cluster: Cluster, backedUp: Cluster, pids: readonly number[]): Promise<number> {
  const [rounds, replicationFactor] = [countOf('rounds'), countOf('brokers')];
  const roundBytes = (countOf('mb') * mebibyte) / rounds;
  const common = { 'segment.bytes': String(Math.max(mebibyte, Math.min(128 * mebibyte, Math.floor(roundBytes / 4)))) };
  const configsByTopic = {
    plain: { ...common, 'retention.bytes': '1' },
    tiered: { ...common, 'remote.storage.enable': 'true', 'local.retention.ms': '2000' },
    tail: {},
  };
  const topics = Object.entries(configsByTopic).map(([name, configs]) => ({ name, partitions: 1, replicationFactor, configs }));
  for (const one of [cluster, backedUp]) {
    for (const { error } of await createTopics(one, topics)) if (error !== undefined) throw error;
    await produce(one, 'plain', roundBytes / 4);
  }
  await nextRestorePoint(backedUp);
  const seconds = { plain: 0, tiered: 0, uploading: 0, backedUp: 0, backingUp: 0 };
  const cpu = { plain: 0, tiered: 0, backedUp: 0 };
  let cpuBefore = totalCpuSeconds(pids);
  const endTurn = (name: keyof typeof cpu): void => {
    const now = totalCpuSeconds(pids);
    cpu[name] += ((now - cpuBefore) * 1024) / countOf('mb');
    cpuBefore = now;
    execFileSync('sync');
  };
  let end = 0;
  for (let round = 0; round < rounds; round++) {
    seconds.plain += (await produce(cluster, 'plain', roundBytes)).seconds;
    endTurn('plain');
    const written = await produce(cluster, 'tiered', roundBytes);
    end += written.records;
    seconds.tiered += written.seconds;
    // The uploads of one turn must not slow down the next.
    seconds.uploading += await secondsUntil(async () => (await localStartOf(cluster)) >= end);
    endTurn('tiered');
    // In production, records stay on disk for longer than the backup needs, so it does not read them back from the tier.
    await setLocalRetention(backedUp, 600_000);
    seconds.backedUp += (await produce(backedUp, 'tiered', roundBytes)).seconds;
    seconds.backingUp += await nextRestorePoint(backedUp);
    await setLocalRetention(backedUp, 2_000);
    await secondsUntil(async () => (await localStartOf(backedUp)) >= end);
    endTurn('backedUp');
  }
  const rateOf = (total: number): number => countOf('mb') / total;
  report('producing, MiB/s', ['without a tier', rateOf(seconds.plain)], ['tiered', rateOf(seconds.tiered)]);
  report('producing, MiB/s', ['with neither', rateOf(seconds.plain)], ['with tier and backup', rateOf(seconds.backedUp)]);
  report("brokers' CPU, s/GiB", ['without a tier', cpu.plain], ['tiered', cpu.tiered]);
  report("brokers' CPU, s/GiB", ['with neither', cpu.plain], ['with tier and backup', cpu.backedUp]);
  console.log(`the disk was empty ${(seconds.uploading / rounds).toFixed(1)} s after a round, with a local retention of 2 s`);
  console.log(`a restore point had all records ${(seconds.backingUp / rounds).toFixed(1)} s after a round`);
  return end;
}

async function setLocalRetention(cluster: Cluster, retentionMs: number): Promise<void> {
  const configs = [{ name: 'local.retention.ms', configOperation: 0, value: String(retentionMs) }];
  const request = { resources: [{ resourceType: 2, resourceName: 'tiered', configs }], validateOnly: false };
  const errorCode = (await cluster.callAny(apis.incrementalAlterConfigs, request)).responses[0]?.errorCode ?? -1;
  if (errorCode !== ErrorCode.NONE) throw new BenchError(`cannot change the local retention: ${errorName(errorCode)}`);
}

function totalCpuSeconds(pids: readonly number[]): number {
  const { user, system } = cpuSeconds(pids);
  return user + system;
}

/** Resolves to the number of seconds that it took. */
function nextRestorePoint(cluster: Cluster): Promise<number> {
  const afterMs = Date.now();
  return secondsUntil(async () => ((await describeBackup(cluster)).newestPoint?.timeMs ?? 0) > afterMs);
}

async function secondsUntil(isDone: () => Promise<boolean>): Promise<number> {
  const startMs = performance.now();
  await until('the uploads end', isDone, { timeoutMs: 600_000, intervalMs: 100 });
  return (performance.now() - startMs) / 1_000;
}

async function produce(cluster: Cluster, name: string, bytes: number): Promise<{ seconds: number; records: number }> {
  const newRecord = () => ({ key: null, value: randomBytes(1_000), headers: [], timestamp: Date.now() });
  const records = encodeBatch({ records: Array.from({ length: recordsPerBatch }, newRecord) });
  const request = { acks: -1, timeoutMs: 30_000, topicData: [{ name, partitionData: [{ index: 0, records }] }] };
  const leader = await cluster.retrying(() => cluster.leaderOf(name, 0), { what: `find the leader of ${name}` });
  const batches = Math.ceil(bytes / records.length);
  let left = batches;
  const send = async (): Promise<void> => {
    while (left-- > 0) {
      const { responses } = await cluster.callNode(leader, apis.produce, request, { maxVersion: 12 });
      const errorCode = responses[0]?.partitionResponses[0]?.errorCode ?? -1;
      if (errorCode !== ErrorCode.NONE) throw new BenchError(`cannot write to ${name}: ${errorName(errorCode)}`);
    }
  };
  const startMs = performance.now();
  await Promise.all(Array.from({ length: batchesInFlight }, send));
  return { seconds: (performance.now() - startMs) / 1_000, records: batches * recordsPerBatch };
}

async function localStartOf(cluster: Cluster): Promise<number> {
  const topics = [{ name: 'tiered', partitions: [{ partitionIndex: 0, timestamp: earliestLocal }] }];
  const request = { replicaId: -1, isolationLevel: 0, topics, timeoutMs: 0 };
  const response = await cluster.callNode(await cluster.leaderOf('tiered', 0), apis.listOffsets, request);
  return response.topics[0]?.partitions[0]?.offset ?? -1;
}

/** Downloads each piece with one request. Sends the same messages as `readTier`. */
async function downloadPieces(url: string): Promise<void> {
  const resolved = resolveStoreSettings({ url, endpoint: process.env['AWS_ENDPOINT_URL'] ?? '' }, process.env);
  if (!resolved.ok) throw new BenchError(resolved.error);
  const store = openStore(resolved.settings);
  process.send?.('reading');
  const startMs = performance.now();
  let bytes = 0;
  for await (const { key, sizeBytes } of listAll(store, '')) {
    if (key.endsWith('.piece')) bytes += (await store.get(key, { maxBytes: sizeBytes })).body.length;
  }
  store.close();
  process.send?.(bytes / mebibyte / ((performance.now() - startMs) / 1_000));
  process.disconnect?.();
}

/** Sends a message when it starts to read, and then one with the rate in MiB/s. */
async function readTier(argument: string): Promise<void> {
  const [bootstrapServers = '', end] = argument.split('/');
  installNodeRsCrc32c();
  const cluster = await Cluster.connect({ bootstrapServers });
  process.send?.('reading');
  const startMs = performance.now();
  let bytes = 0;
  for (let offset = 0; offset < Number(end);) {
    const from = [{ partition: 0, offset }];
    const [range] = await fetchBatches(cluster, {
      topic: 'tiered',
      from,
      isolationLevel: 'read_uncommitted',
      maxBytes: 4 * mebibyte,
    });
    if (range?.kind !== 'data') throw new BenchError(`there are no records at offset ${offset}`);
    for (const position of eachBatch(range.bytes)) offset = batchLastOffset(range.bytes, position) + 1;
    bytes += range.bytes.length;
  }
  process.send?.(bytes / mebibyte / ((performance.now() - startMs) / 1_000));
  await cluster.close();
  process.disconnect?.();
}

/** Measures the time from sending a record to receiving it, until `end` settles. */
async function tailP99Ms(cluster: Cluster, end: Promise<unknown>): Promise<number> {
  const state = { isOver: false };
  const stop = (): void => void (state.isOver = true);
  end.then(stop, stop);
  const producer = new Producer(cluster, { lingerMs: 0 });
  const consumer = new Consumer(cluster);
  const send = () => producer.send({ topic: 'tail', partition: 0, value: String(performance.now()) });
  consumer.assign([{ topic: 'tail', partition: 0, start: (await send()).offset + 1 }]);
  const sender = setInterval(() => void send(), tailIntervalMs);
  const latencies: number[] = [];
  while (!state.isOver) {
    for (const { value } of await consumer.poll(100))
      latencies.push(performance.now() - Number(Buffer.from(value ?? []).toString()));
  }
  clearInterval(sender);
  await Promise.all([producer.close(), consumer.close()]);
  return latencies.sort((a, b) => a - b)[Math.floor(latencies.length * 0.99)] ?? NaN;
}
