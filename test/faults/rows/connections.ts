/**
 * Fault rows with abusive clients: 10,000 idle connections, 100 consumers that fetch but never read, and connections that
 * exhaust a broker's file descriptors. They measure the impact on a well-behaved client.
 */
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { createTopics } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { encodeRequestFrame, ErrorCode, fetchRequest } from '@jackdaw/protocol';
import { batchOf, produce } from '../../hardening/broker-probe.ts';
import { RawConnection } from '../../hardening/raw-connection.ts';
import type { FaultCluster } from '../cluster.ts';
import type { FaultRun } from '../fault-run.ts';
import { createProbeTopic, Probe, type Latencies } from '../probe.ts';
import type { FaultRow, Metrics, PreparedRow, RowOptions, ActiveFaultHandle } from '../row.ts';
import { anyBroker } from './victims.ts';

const mebibyte = 1_048_576;
const measureMs = 10_000;
const nothingLost = 'nothing acknowledged is lost, moved, changed, repeated or reordered';
const maxRatio = 2;
/** How long to wait for the initial burst, in which responses are still being read from disk. */
const settleMs = 3_000;
const idleConnections = 10_000;
const connectionsPerHolder = 5_000;
const stalledConsumers = 100;
const largeRecords = 24;
const largeRecordBytes = 900_000;
const openWithinMs = 60_000;
/** The broker's file descriptor limit in the row that exhausts it. */
const fewDescriptors = 700;
const excessConnections = 900;

export const connectionRows: readonly FaultRow[] = [
  {
    name: 'connections-10000',
    family: 'resource',
    fault: '10,000 idle connections to one broker (--with connections=N)',
    expected: `${nothingLost}; memory is bounded, and the p99 of a well-behaved client is within 2 × of before`,
    statements: ['F11'],
    cycles: 3,
    limits: [...ratioLimits(), { figure: 'perConnectionKiB', of: 'max', atMost: 32 }],
    whyNot: whyNotHere,
    prepare: (options) => prepareLoad(options, holdIdle),
  },
  {
    name: 'stalled-consumers-100',
    family: 'resource',
    fault: '100 consumers send fifty fetches of up to 50 MiB each to one broker, and read no response',
    expected: `${nothingLost}; memory is bounded, and the p99 of a well-behaved client is within 2 × of before`,
    statements: ['F3'],
    cycles: 3,
    limits: [...ratioLimits(), { figure: 'grownMiB', of: 'max', atMost: 600 }],
    whyNot: whyNotHere,
    prepare: (options) => prepareLoad(options, stallConsumers),
  },
  {
    name: 'descriptors',
    family: 'resource',
    fault: `clients open ${excessConnections} connections to a broker that may have ${fewDescriptors} files open`,
    expected: `${nothingLost}; connections are turned away, those that are there are served, logs go on rolling, no send fails`,
    statements: ['F11'],
    cycles: 2,
    limits: [{ figure: 'failed', of: 'max', atMost: 0 }],
    whyNot: whyNotHere,
    prepare: prepareDescriptors,
  },
];

/** These rows need Linux, because they use /proc and prlimit for another process's memory and descriptors. */
function whyNotHere(): string | undefined {
  return process.platform === 'linux' ? undefined : 'this needs Linux';
}

/** Limits the median over all cycles, because even without load, a broker's p99 can vary by a factor of two between intervals. */
function ratioLimits() {
  return ['produceRatio', 'fetchRatio'].map((figure) => ({ figure, of: 'p50' as const, atMost: maxRatio }));
}

/** Starts a load on the broker. Returns functions to stop it and to get its measurements. */
type Load = (
  run: FaultRun,
  victim: number,
  options: RowOptions,
) => Promise<{ readonly text: string; readonly end: () => Promise<void>; readonly figures: (grownBytes: number) => Metrics }>;

/** Measures the broker's memory and a well-behaved client's latency, before and during the load. */
function prepareLoad(options: RowOptions, load: Load): PreparedRow {
  let before: Latencies | undefined;
  let memoryBefore = 0;
  let figures: (grownBytes: number) => Metrics = () => ({});
  let probe: Probe | undefined;
  return {
    inject: async (run, prng) => {
      const { cluster } = run;
      const victim = anyBroker(run, prng);
      await createProbeTopic(cluster);
      probe?.close();
      probe = await Probe.open(cluster, victim);
      // Warm up the broker's JIT compiler.
      await probe.measure(measureMs);
      before = await probe.measureInIntervals(measureMs);
      memoryBefore = residentBytes(cluster, victim);
      const { text, end, figures: measured } = await load(run, victim, options);
      figures = measured;
      return { text, victims: [victim], heal: end };
    },
    whileActive: async (run, { victims: [victim = 0] }) => {
      const burst = await highestMemory(run.cluster, victim, settleMs);
      const measured = probe?.measureInIntervals(measureMs);
      const [during, settled] = await Promise.all([measured, highestMemory(run.cluster, victim, measureMs)]);
      const highest = Math.max(burst, settled);
      if (before === undefined || during === undefined) return {};
      return { ...compared(before, during), ...memory(memoryBefore, highest), ...figures(highest - memoryBefore) };
    },
    afterwards: async (run, { victims: [victim = 0] }) => ({
      memoryAfterMiB: Math.round(residentBytes(run.cluster, victim) / mebibyte),
    }),
    tearDown: () => probe?.close(),
  };
}

function compared(before: Latencies, during: Latencies): Metrics {
  return {
    produceP99BeforeMs: before.produceP99Ms,
    produceP99Ms: during.produceP99Ms,
    produceRatio: during.produceP99Ms / before.produceP99Ms,
    fetchP99BeforeMs: before.fetchP99Ms,
    fetchP99Ms: during.fetchP99Ms,
    fetchRatio: during.fetchP99Ms / before.fetchP99Ms,
  };
}

function memory(before: number, highest: number): Metrics {
  return { memoryBeforeMiB: Math.round(before / mebibyte), memoryMiB: Math.round(highest / mebibyte) };
}

/** Returns the resident set size of the broker's process. */
function residentBytes(cluster: FaultCluster, nodeId: number): number {
  const status = readFileSync(`/proc/${cluster.pidOf(nodeId)}/status`, 'utf8');
  return Number(/^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1] ?? 0) * 1024;
}

async function highestMemory(cluster: FaultCluster, nodeId: number, durationMs: number): Promise<number> {
  let highest = 0;
  for (const endMs = performance.now() + durationMs; performance.now() < endMs; await sleep(100)) {
    highest = Math.max(highest, residentBytes(cluster, nodeId));
  }
  return highest;
}

// Idle connections ---------------------------------------------------------------------------------------------------

const holderProgram = fileURLToPath(new URL('../connection-holder.js', import.meta.url));

async function holdIdle({ cluster }: FaultRun, victim: number, { text }: RowOptions) {
  const count = Number(text('connections', String(idleConnections)));
  const { held, letGo: release } = await holdConnections(cluster, victim, count);
  assert.equal(held, count, 'the broker has taken every connection');
  const figures = (grownBytes: number): Metrics => ({ connections: held, perConnectionKiB: grownBytes / count / 1024 });
  return { text: `${held} connections to broker ${victim}`, end: release, figures };
}

/** Opens connections from child processes, and reports how many of them the broker kept open. */
async function holdConnections(cluster: FaultCluster, nodeId: number, count: number) {
  const { host, port } = cluster.layoutOf(nodeId);
  const holders: ChildProcess[] = [];
  for (let left = count; left > 0; left -= connectionsPerHolder) {
    // Use a different source address for each process, to avoid running out of ephemeral ports.
    const source = host === '127.0.0.1' ? `127.0.0.${holders.length + 2}` : '0.0.0.0';
    const args = [holderProgram, host, String(port), String(Math.min(left, connectionsPerHolder)), source];
    holders.push(spawn(process.execPath, args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] }));
  }
  const held = (await Promise.all(holders.map(heldBy))).reduce((sum, one) => sum + one, 0);
  const end = async (holder: ChildProcess): Promise<void> => {
    const ended = once(holder, 'exit');
    holder.disconnect();
    await ended;
  };
  const release = async (): Promise<void> => {
    await Promise.all(holders.map(end));
  };
  return { held, letGo: release };
}

async function heldBy(holder: ChildProcess): Promise<number> {
  const ended = once(holder, 'exit').then(() => Promise.reject(new Error('a holder of connections ended')));
  const [message] = (await Promise.race([once(holder, 'message'), ended])) as [{ held: number }];
  ended.catch(() => {});
  return message.held;
}

// Stalled consumers --------------------------------------------------------------------------------------------------

let largeTopics = 0;

async function stallConsumers({ cluster }: FaultRun, victim: number) {
  const { host, port } = cluster.layoutOf(victim);
  const topic = `large-${++largeTopics}`;
  await createTopics(await cluster.client(), [{ name: topic, assignments: [[victim]], configs: cluster.keepingRecords() }]);
  const writer = await RawConnection.open(port, host);
  for (let written = 0; written < largeRecords;) {
    const { errorCode } = await produce(writer, { topic, records: batchOf('x'.repeat(largeRecordBytes)) });
    if (errorCode === ErrorCode.NONE) written++;
    else await sleep(50);
  }
  writer.close();
  const stalled = await Promise.all(Array.from({ length: stalledConsumers }, () => RawConnection.open(port, host)));
  for (const connection of stalled) {
    connection.stall();
    connection.send(...Array.from({ length: 50 }, (_, i) => fetchFrame(topic, i)));
  }
  const end = (): Promise<void> => {
    for (const connection of stalled) connection.close();
    return Promise.resolve();
  };
  const figures = (grownBytes: number): Metrics => ({ grownMiB: Math.round(grownBytes / mebibyte) });
  return { text: `${stalled.length} stalled consumers of broker ${victim}`, end, figures };
}

function fetchFrame(topic: string, correlationId: number): Uint8Array {
  const maxBytes = 50 * mebibyte;
  const partition = { partition: 0, currentLeaderEpoch: -1, fetchOffset: 0, logStartOffset: -1, partitionMaxBytes: maxBytes };
  const body = { maxWaitMs: 0, minBytes: 1, maxBytes, topics: [{ topic, partitions: [partition] }] };
  const header = { apiKey: 1, apiVersion: 12, correlationId, clientId: 'stalled' };
  return Buffer.concat(encodeRequestFrame({ schema: fetchRequest, header, body }));
}

// Descriptors --------------------------------------------------------------------------------------------------------

function prepareDescriptors(_options: RowOptions): PreparedRow {
  let held = 0;
  return {
    cluster: {
      launch: (_broker, { file, args, env }) => ({ file: 'prlimit', args: [`--nofile=${fewDescriptors}`, file, ...args], env }),
      topicConfigs: { 'min.insync.replicas': '2', 'segment.ms': '1000' },
    },
    inject: async ({ cluster }, prng) => {
      await createProbeTopic(cluster);
      const victim = cluster.nodeIds[prng.below(cluster.nodeIds.length)] as number;
      const early = await Probe.open(cluster, victim);
      const before = descriptorsOf(cluster, victim);
      const { held: kept, letGo: release } = await holdConnections(cluster, victim, excessConnections);
      held = kept;
      await early.measure(1_000).finally(() => early.close());
      const text = `broker ${victim}, ${before} of ${fewDescriptors} files open, gets ${excessConnections} connections`;
      return { text, victims: [victim], heal: release };
    },
    whileActive: (run, struck) => expectServed(run, struck, held),
    afterwards: async ({ cluster }, { victims: [victim = 0] }) => {
      const isServed = async (): Promise<true | undefined> => {
        const probe = await Probe.open(cluster, victim);
        const { error } = await probe.write('after').finally(() => probe.close());
        return error === ErrorCode.NONE ? true : undefined;
      };
      await retryUntil('new connections are served again', isServed, { timeoutMs: openWithinMs });
      return { descriptorsAfter: descriptorsOf(cluster, victim) };
    },
  };
}

function descriptorsOf(cluster: FaultCluster, nodeId: number): number {
  return readdirSync(`/proc/${cluster.pidOf(nodeId)}/fd`).length;
}

/** Checks that the broker keeps serving the workload's existing connections and can still roll segments. */
async function expectServed(
  { cluster, topic }: FaultRun,
  { victims: [victim = 0] }: ActiveFaultHandle,
  held: number,
): Promise<Metrics> {
  const before = segmentsOf(cluster, topic, victim);
  await sleep(measureMs);
  const rolled = segmentsOf(cluster, topic, victim) - before;
  assert.ok(cluster.isRunning(victim), 'the broker goes on');
  assert.ok(rolled > 0, 'logs roll');
  assert.ok(held > 0 && held < excessConnections, `${held} of ${excessConnections} connections were kept`);
  return { held, turnedAway: excessConnections - held, descriptors: descriptorsOf(cluster, victim), rolled };
}

function segmentsOf(cluster: FaultCluster, topic: string, nodeId: number): number {
  const { dataDir } = cluster.layoutOf(nodeId);
  const names = readdirSync(dataDir, { recursive: true }).map(String);
  return names.filter((name) => name.startsWith(`${topic}-`) && name.endsWith('.log')).length;
}
