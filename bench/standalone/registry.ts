/**
 * Measures the schema registry's startup cost and registration rate with a large `_schemas` topic.
 *
 *   node dist/bench/standalone/registry.js [--records 1000000] [--schemas 100000] [--registrations 20000]
 *     [--callers 64] [--profile DIR]
 *
 * A producer fills the topic on three brokers. They are restarted first without the registry and then with it; the difference
 * is the registry's cost. Then concurrent callers, spread over all brokers, register new schemas, each of which must get a new
 * id. `--profile` writes a CPU profile of each broker, with the registry enabled, to the directory.
 */
import { mkdirSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { Cluster, createTopics, Producer } from '@jackdaw/client';
import { makeDirectory, retryUntil } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { BrokerProcess } from '../cluster/broker-process.ts';
import { jackdaw } from '../cluster/jackdaw.ts';
import type { NodePlan } from '../cluster/side.ts';
import { busyCores, cpuSeconds, expectProc, memoryMb } from '../measure/proc.ts';
import { BenchError } from '../run/bench-error.ts';

interface Version {
  readonly id: number;
  readonly version: number;
  readonly schema: string;
}

const { values } = parseArgs({
  options: {
    records: { type: 'string', default: '1000000' },
    schemas: { type: 'string', default: '100000' },
    registrations: { type: 'string', default: '20000' },
    callers: { type: 'string', default: '64' },
    profile: { type: 'string' },
  },
});
const records = Number(values.records);
const schemas = Number(values.schemas);
const versionsOfSubject = 10;
const topic = '_schemas';
const deadlineMs = 300_000;
const retryBackoffMs = 20;
const directory = makeDirectory('bench');
const ports = await freePorts(12);
const nodes = [0, 1, 2].map((i): NodePlan => {
  const own = join(directory, `node-${i + 1}`);
  mkdirSync(own);
  const [port = 0, controllerPort = 0, adminPort = 0] = ports.slice(4 * i);
  return { nodeId: i + 1, port, controllerPort, adminPort, dataDir: join(own, 'data'), directory: own, settings: [] };
});
const agent = new Agent({ keepAlive: true });
let failedAttempts = 0;
let brokers: readonly BrokerProcess[] = [];

function registryPortOf(nodeId: number): number {
  return ports[4 * nodeId - 1] ?? 0;
}

/** Returns record `i` of the topic. Subjects are interleaved, so that adjacent records are far apart in memory. */
function versionAt(i: number): Version & { readonly subject: string } {
  const subjects = Math.ceil(records / versionsOfSubject);
  const [subject, version] = [i % subjects, Math.floor(i / subjects) + 1];
  const id = ((subject * versionsOfSubject + version - 1) % schemas) + 1;
  return { subject: `topic-${subject}-value`, version, id, schema: schemaText(id) };
}

/** Returns an Avro schema of about 400 bytes. All of these schemas are compatible with each other. */
function schemaText(n: number): string {
  const fields = ['id', 'customer', 'article', 'currency', 'note', `extra${n}`].map(
    (name) => `{"name":"${name}","type":["null","string"],"default":null}`,
  );
  return `{"type":"record","name":"Order","namespace":"com.example.shop","fields":[${fields.join(',')}]}`;
}

async function sendRequest(port: number, path: string, body?: unknown): Promise<string> {
  const method = body === undefined ? 'GET' : 'POST';
  const headers = { 'content-type': 'application/json' };
  return await new Promise((resolve, reject) => {
    const sent = request({ host: '127.0.0.1', port, path, method, headers, agent }, (response) => {
      const { statusCode } = response;
      text(response).then(
        (responseBody) => (statusCode === 200 ? resolve(responseBody) : reject(new BenchError(`${path}: ${responseBody}`))),
        reject,
      );
    });
    sent.on('error', reject).end(JSON.stringify(body));
  });
}

/** Retries `attempt` until it succeeds or the deadline passes. */
async function retry<Result>(what: string, attempt: () => Promise<Result>): Promise<Result> {
  const check = async (): Promise<{ result: Result }> => {
    for (const broker of brokers) broker.expectAlive();
    try {
      return { result: await attempt() };
    } catch (error) {
      failedAttempts++;
      throw error;
    }
  };
  return (await retryUntil(what, check, { timeoutMs: deadlineMs, intervalMs: retryBackoffMs })).result;
}

/**
 * Stops any running brokers and restarts all three on their data. Once they are ready, returns the time at which they were
 * started.
 */
async function start({ hasRegistry }: { readonly hasRegistry: boolean }): Promise<number> {
  await Promise.all(brokers.map((broker) => broker.stop('SIGTERM')));
  const isProfiled = hasRegistry && values.profile !== undefined;
  brokers = nodes.map((node) => {
    const settings = hasRegistry
      ? [`schema.registry.port=${registryPortOf(node.nodeId)}`, `schema.registry.max.bytes=${2 ** 30}`]
      : [];
    const command = jackdaw.command(node, { nodes, voters: nodes.length, settings, hasProbe: false, isProfiled });
    const flags = isProfiled
      ? ['--cpu-prof', `--cpu-prof-dir=${values.profile}`, `--cpu-prof-name=${node.nodeId}.cpuprofile`]
      : [];
    return new BrokerProcess(node.nodeId, join(node.directory, 'output.log'), { ...command, args: [...flags, ...command.args] });
  });
  const beganMs = performance.now();
  for (const broker of brokers) broker.start();
  for (const { nodeId, adminPort } of nodes) await retry(`broker ${nodeId}`, () => sendRequest(adminPort ?? 0, '/health/ready'));
  return beganMs;
}

async function fill(): Promise<void> {
  const cluster = await Cluster.connect({ bootstrapServers: nodes.map(({ port }) => `127.0.0.1:${port}`).join(',') });
  // Delay compaction: it would remove nothing, but its CPU time would be counted.
  const configs = { 'cleanup.policy': 'compact', 'min.insync.replicas': '2', 'min.compaction.lag.ms': '3600000' };
  const [created] = await createTopics(cluster, [{ name: topic, partitions: 1, replicationFactor: nodes.length, configs }]);
  if (created?.error !== undefined) throw new BenchError(`${topic}: ${created.error.message}`);
  const producer = new Producer(cluster, { acks: -1, batchSizeBytes: 256 * 1024 });
  const together = 10_000;
  for (let first = 0; first < records; first += together) {
    const sends = Array.from({ length: Math.min(together, records - first) }, (_, i) => {
      const { subject, version, id, schema } = versionAt(first + i);
      const key = JSON.stringify({ keytype: 'SCHEMA', subject, version, magic: 1 });
      return producer.send({ topic, partition: 0, key, value: JSON.stringify({ subject, version, id, schema, deleted: false }) });
    });
    await Promise.all(sends);
  }
  await producer.close();
  await cluster.close();
}

/** Waits until every broker's registry serves the last record of the topic. */
async function whenRegistriesReady(): Promise<void> {
  const { subject, id, schema } = versionAt(records - 1);
  const path = `/subjects/${subject}/versions/latest`;
  for (const { nodeId } of nodes) {
    const found = JSON.parse(
      await retry(`the registry of broker ${nodeId}`, () => sendRequest(registryPortOf(nodeId), path)),
    ) as Version;
    if (found.id !== id || found.schema !== schema) throw new BenchError(`broker ${nodeId} has another ${path}`);
  }
}

/** Registers new schemas, numbered from `first`. Each is added to an existing subject, so it needs a compatibility check. */
async function register({ first, count, callers }: Record<'first' | 'count' | 'callers', number>): Promise<void> {
  const ids = new Set<number>();
  let next = 0;
  const call = async (_: unknown, caller: number): Promise<void> => {
    while (next < count) {
      const n = first + next++;
      const path = `/subjects/${versionAt(n % records).subject}/versions`;
      const port = registryPortOf((caller % nodes.length) + 1);
      // Retry as real clients do, because the leader may change on a busy machine.
      const response = await retry(path, () => sendRequest(port, path, { schema: schemaText(n) }));
      const { id } = JSON.parse(response) as Version;
      if (id >= first) ids.add(id);
    }
  };
  await Promise.all(Array.from({ length: callers }, call));
  if (ids.size !== count) throw new BenchError(`${count} new schemas have got ${ids.size} new ids`);
}

async function measureRegistrations(load: Record<'first' | 'count' | 'callers', number>): Promise<void> {
  const before = cpuOfEach();
  failedAttempts = 0;
  const beganMs = performance.now();
  await register(load);
  const rate = Math.round((load.count * 1000) / (performance.now() - beganMs));
  const cpu = cpuOfEach().map((seconds, i) => (((seconds - (before[i] ?? 0)) * 1000) / load.count).toFixed(2));
  console.log(`${load.count} registrations, ${load.callers} at once: ${rate} a second; CPU for each ${cpu.join(', ')} ms`);
  if (failedAttempts > 0) console.log(`  ${failedAttempts} requests failed, and were sent again`);
}

function cpuOfEach(): number[] {
  return brokers.map(({ pid }) => cpuSeconds([pid])).map(({ user, system }) => user + system);
}

function printStart(what: string, beganMs: number): void {
  const seconds = ((performance.now() - beganMs) / 1000).toFixed(1);
  const cpu = cpuOfEach().map((one) => one.toFixed(1));
  const memory = brokers.map(({ pid }) => Math.round(memoryMb(pid).resident));
  console.log(`${what} after ${seconds} s; CPU ${cpu.join(', ')} s; memory ${memory.join(', ')} MB`);
}

try {
  expectProc();
  console.log(`${records} records, ${schemas} schemas; others keep ${(await busyCores(1_000)).toFixed(1)} cores busy`);
  await start({ hasRegistry: false });
  await fill();
  printStart('without a registry: ready', await start({ hasRegistry: false }));
  const beganMs = await start({ hasRegistry: true });
  await whenRegistriesReady();
  printStart('with a registry: all three answer', beganMs);
  const count = Number(values.registrations);
  await measureRegistrations({ first: schemas + 1, count, callers: Number(values.callers) });
  await measureRegistrations({ first: schemas + 1 + count, count: Math.ceil(count / 20), callers: 1 });
} finally {
  agent.destroy();
  await Promise.all(brokers.map((broker) => broker.stop(values.profile === undefined ? 'SIGKILL' : 'SIGTERM')));
}
