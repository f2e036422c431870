/**
 * Benchmarks ten million pending records in one partition of a schedule topic on three brokers. Measures their resource cost,
 * the delivery outage after SIGKILL, the delivery rate of due records, and the impact on an ordinary topic.
 *
 *   node dist/bench/standalone/schedules.js [--pending 10000000] [--due 100000] [--batch 200] [--ids]
 *     [--seconds 8] [--profile directory]
 *
 * The records are due at random times over the next year, and each request carries `--batch` of them. With `--ids`, each has a
 * `deliver-id`. Each step prints the total CPU time of the brokers and that of the longest event-loop turn, excluding GC.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { alterScheduledRecords, listOffsets, listScheduledRecords } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import { BenchCluster } from '../cluster/bench-cluster.ts';
import { jackdaw } from '../cluster/jackdaw.ts';
import { beginProbe, endProbe } from '../measure/probe-link.ts';
import { cpuSeconds, expectProc, memoryMb } from '../measure/proc.ts';
import { BenchError } from '../run/bench-error.ts';
import { writeSchedules } from '../tools/schedule-load.ts';
import { produceSteadily } from '../tools/steady-producer.ts';

const { values } = parseArgs({
  options: {
    pending: { type: 'string', default: '10000000' },
    due: { type: 'string', default: '100000' },
    batch: { type: 'string', default: '200' },
    ids: { type: 'boolean', default: false },
    seconds: { type: 'string', default: '8' },
    profile: { type: 'string' },
  },
});
const pending = countOf('pending');
const due = countOf('due');
const batch = countOf('batch');
const seconds = countOf('seconds');
const [topic, target, ordinary] = ['later', 'reminders', 'ordinary'];
const targetPartitions = 6;
const dayMs = 86_400_000;
const timeoutMs = 600_000;
/** Makes the leader run its retention check during every step. The default interval is five minutes. */
const retentionCheckSetting = 'log.retention.check.interval.ms=5000';

function countOf(name: 'pending' | 'due' | 'batch' | 'seconds'): number {
  const count = Number(values[name]);
  if (!Number.isSafeInteger(count) || count < 1) throw new BenchError(`--${name} ${values[name]}: it must be 1 or more`);
  return count;
}

const shown = (value: number): string => Math.round(value).toLocaleString('en-US');
const secondsSince = (beganMs: number): number => (performance.now() - beganMs) / 1_000;

expectProc();
if (values.profile !== undefined) mkdirSync(values.profile, { recursive: true });
const isProfiled = values.profile !== undefined;
const cluster = await BenchCluster.start(
  { ...jackdaw, startTimeoutMs: timeoutMs },
  { nodes: 3, settings: [retentionCheckSetting], isProfiled },
);
let expected = 0;

/** Runs `work`, then prints the summary that it returns and the CPU usage of the running brokers. */
async function step(name: string, work: () => Promise<string>): Promise<void> {
  const children = cluster.brokers.flatMap(({ probed }) => probed ?? []);
  const pids = children.flatMap(({ pid }) => pid ?? []);
  await Promise.all(children.map((child) => beginProbe(child, { everyMs: 2, isProfiled })));
  const before = cpuSeconds(pids);
  const summary = await work();
  const after = cpuSeconds(pids);
  const profile = join(values.profile ?? '', name.replaceAll(/\W+/g, '-'));
  const reports = await Promise.all(children.map((child, index) => endProbe(child, `${profile}-${index + 1}`)));
  const cpu = after.user + after.system - before.user - before.system;
  const turnMs = Math.max(...reports.map(({ turns }) => turns.longestMs));
  const garbageMs = Math.max(...reports.map(({ turns }) => turns.longestGarbageMs));
  console.log(`${name}: ${summary}`);
  console.log(`    CPU ${cpu.toFixed(1)} s, longest turn ${shown(turnMs)} ms, longest collection ${shown(garbageMs)} ms`);
}

async function leaderId(): Promise<number> {
  const { partitions } = await (await cluster.admin()).topic(topic, { isFresh: true });
  return partitions[0]?.leaderId ?? -1;
}

async function printMemory(when: string): Promise<void> {
  const leader = await leaderId();
  const each = cluster.brokers.map(({ nodeId, pid }) => {
    const { resident, peak } = memoryMb(pid);
    return `${nodeId === leader ? 'leader' : 'follower'} ${shown(resident)} MB (peak ${shown(peak)})`;
  });
  console.log(`memory ${when}: ${each.join(', ')}`);
}

async function produceOrdinary(): Promise<string> {
  const load = { bootstrap: cluster.bootstrap, topics: [ordinary], recordBytes: 100, inFlight: 1_000 };
  const { recordsPerSecond, p99Ms } = await produceSteadily({ ...load, warmupSeconds: 0, seconds });
  return `${shown(recordsPerSecond)} records/s, p99 ${shown(p99Ms)} ms`;
}

async function writePending(): Promise<string> {
  const beganMs = performance.now();
  const firstMs = Date.now() + dayMs;
  const dueMs = (): number => firstMs + Math.floor(Math.random() * 365 * dayMs);
  await writeSchedules(await cluster.admin(), { topic, target, count: pending, batch, hasIds: values.ids, dueMs });
  return `${shown(pending)} in ${secondsSince(beganMs).toFixed(1)} s`;
}

/** Waits until `count` more records have reached the target topic. Throws if more were delivered than were due. */
async function whenDelivered(count: number): Promise<void> {
  expected += count;
  const ends = Array.from({ length: targetPartitions }, (_, partition) => ({ topic: target, partition, at: 'latest' as const }));
  const isDelivered = async (): Promise<boolean> => {
    for (const broker of cluster.brokers) broker.expectAlive();
    const delivered = (await listOffsets(await cluster.admin(), ends)).reduce((sum, { offset }) => sum + offset, 0);
    if (delivered > expected) throw new BenchError(`${delivered} records were delivered, and ${expected} were due`);
    return delivered === expected;
  };
  await until(`${expected} records are delivered`, isDelivered, { timeoutMs, intervalMs: 20 });
}

/** Writes records with due times in the last `spreadMs`, and waits until they are delivered. */
async function deliver(count: number, spreadMs = 0): Promise<void> {
  const nowMs = Date.now();
  const dueMs = (): number => nowMs - Math.floor(Math.random() * spreadMs);
  await writeSchedules(await cluster.admin(), { topic, target, count, batch, hasIds: false, dueMs });
  await whenDelivered(count);
}

async function deliverMany(spreadMs: number): Promise<string> {
  const beganMs = performance.now();
  await deliver(due, spreadMs);
  return `${shown(due / secondsSince(beganMs))} records/s`;
}

/** Lists the first 100 pending records, then delivers the last one early and drops the one before it. */
async function operate(): Promise<string> {
  const beganMs = performance.now();
  const admin = await cluster.admin();
  const listed = await listScheduledRecords(admin, { topic, limit: 100 });
  const delivered = listed.slice(-1);
  const outcomes = [
    ...(await alterScheduledRecords(admin, { action: 'deliver', topic, records: delivered })),
    ...(await alterScheduledRecords(admin, { action: 'drop', topic, records: listed.slice(-2, -1) })),
  ];
  for (const { error } of outcomes) if (error !== undefined) throw error;
  await whenDelivered(delivered.length);
  return `${secondsSince(beganMs).toFixed(2)} s`;
}

async function killLeader(): Promise<void> {
  const victim = cluster.broker(await leaderId());
  const beganMs = performance.now();
  await victim.stop('SIGKILL');
  await step('leader killed', async () => {
    await cluster.whenMetadata([topic], 'a new leader', ({ topics }) => {
      return ![-1, victim.nodeId].includes(topics[0]?.partitions[0]?.leaderId ?? -1);
    });
    await deliver(1);
    return `deliveries go on after ${secondsSince(beganMs).toFixed(1)} s`;
  });
  victim.start();
  await cluster.whenInSync([topic, target, ordinary]);
}

async function killAll(): Promise<void> {
  await cluster.stopAll('SIGKILL');
  const beganMs = performance.now();
  await cluster.startAll();
  const serving = secondsSince(beganMs).toFixed(1);
  await step('all killed and started', async () => {
    await deliver(1);
    return `serving after ${serving} s, deliveries go on after ${secondsSince(beganMs).toFixed(1)} s`;
  });
}

try {
  // Put both leaders on one broker, where the schedule topic is most likely to affect the ordinary one.
  const assignments = [[1, 2, 3]];
  await cluster.createTopics([
    { name: topic, assignments, configs: { 'jackdaw.schedule.enable': 'true' } },
    { name: ordinary, assignments },
    { name: target, partitions: targetPartitions, replicationFactor: 3 },
  ]);
  // Warm up the JIT compiler.
  await produceOrdinary();
  await step('ordinary topic, nothing waits', produceOrdinary);
  await printMemory('before');
  await step('written', writePending);
  await deliver(1);
  await step('ordinary topic beside them', produceOrdinary);
  await printMemory('with them');
  await step('listed, one delivered, one dropped', operate);
  await step(`${shown(due)} due, in the order of the log`, () => deliverMany(0));
  await step(`${shown(due)} due, in random order`, () => deliverMany(dayMs));
  await killLeader();
  await killAll();
  await printMemory('after the start');
} finally {
  await cluster.close();
}
