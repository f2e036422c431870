/**
 * The common harness of the fault tests: starts a cluster and a workload, lets the test inject faults, and then checks the
 * result.
 *
 * The checks are always the same: a full ISR, no stuck consumer, a final read, the history checker, identical replicas and no
 * unexpected broker exit. On failure, the brokers' files, their output and the history are kept, and their location is
 * reported.
 */
import { createWriteStream } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { retryUntil } from '@jackdaw/harness';
import { checkHistory, describeVerdict, historyLines, type Counts, type Violation, type ViolationKind } from '@jackdaw/sim';
import { FaultCluster, type ClusterOptions } from './cluster.ts';
import { Recorder } from './recorder.ts';
import { compareReplicas } from './replica-logs.ts';
import { Workload } from './workload.ts';

export interface FaultRunOptions {
  readonly cluster?: ClusterOptions;
  readonly seed: number;
  readonly partitions?: number;
  /** Each producer's pause between bursts. Defaults to 20 ms. */
  readonly senderPauseMs?: number;
  /** Keeps the brokers' files, their output and the history even if the run passes. */
  readonly keepsFiles?: boolean;
}

export interface FaultRun {
  readonly cluster: FaultCluster;
  readonly workload: Workload;
  readonly recorder: Recorder;
  readonly topic: string;
  readonly partitions: number;
}

export interface Judgement {
  /** Descriptions of all failures. Empty if the run passed. */
  readonly failures: readonly string[];
  /** The number of guarantee violations in the history. A run can also fail for other reasons. */
  readonly violations: number;
  readonly counts: Counts;
  /** The number of affected records for each kind of violation, as far as the history can distinguish them. */
  readonly broken: { readonly lost: number; readonly duplicated: number; readonly moved: number; readonly reordered: number };
}

const topic = 'faults';
const recoveryTimeoutMs = 60_000;
/** How long the replicas' segment files may take to become identical once the ISR is full. */
const filesTimeoutMs = 10_000;

/** Runs `breakThings` under load and checks the result. An error that it throws is reported as a failure rather than rethrown. */
export async function runFaults(options: FaultRunOptions, breakThings: (run: FaultRun) => Promise<void>): Promise<Judgement> {
  const partitions = options.partitions ?? 6;
  const cluster = await FaultCluster.start(options.cluster);
  const recorder = new Recorder();
  const failures: string[] = [];
  try {
    const configs = options.cluster?.topicConfigs ?? { 'min.insync.replicas': '2' };
    await cluster.createTopic(topic, { partitions, configs });
    const { seed, senderPauseMs = 20 } = options;
    const bootstrap = (): string[] => cluster.bootstrap;
    const workload = new Workload({ bootstrap, login: cluster.login, topic, partitions, recorder, seed, senderPauseMs });
    const run = { cluster, workload, recorder, topic, partitions };
    await attempt(failures, async () => {
      await workload.start();
      await steadyLoad(run);
      await breakThings(run);
      await settle(run);
    });
    await workload.close();
    // SIGKILL is deliberate: acknowledged records must survive without a clean shutdown.
    await cluster.stopAll('SIGKILL');
    if (failures.length === 0) failures.push(...compareReplicas(cluster.brokers, topic, partitions));
    failures.push(...cluster.crashes.map(({ name, reason }) => `${name} ended by itself: ${reason}`));
    const verdict = checkHistory(recorder);
    failures.push(...describeVerdict(verdict));
    if (failures.length > 0 || options.keepsFiles === true) {
      const kept = await keepEvidence(cluster, recorder);
      if (failures.length > 0) failures.push(kept);
      else console.log(kept);
    } else cluster.removeFiles();
    const { violations, counts } = verdict;
    return { failures, violations: violations.length, counts, broken: brokenPromises(violations) };
  } finally {
    await cluster.stopAll('SIGKILL');
  }
}

/** Waits until every partition has acknowledged a few newly sent records. Records already in flight do not count as progress. */
export async function steadyLoad({ recorder, workload }: FaultRun, timeoutMs = recoveryTimeoutMs): Promise<void> {
  const meter = recorder.startMeter(workload.keys);
  try {
    await retryUntil('records are acknowledged in every partition', () => meter.hasSeen(5), { timeoutMs });
  } finally {
    meter.stop();
  }
}

/** Waits until every partition has a full ISR again. */
export async function waitForIsrFull({ cluster }: FaultRun, timeoutMs = recoveryTimeoutMs): Promise<void> {
  await cluster.waitForIsrFull(topic, timeoutMs);
}

async function settle(run: FaultRun): Promise<void> {
  const { workload, cluster } = run;
  await workload.stopSending();
  await cluster.waitForIsrFull(topic, recoveryTimeoutMs);
  await workload.stop(recoveryTimeoutMs);
  await workload.readFinally(recoveryTimeoutMs);
  // A follower's files may lag by a batch. If they never converge, the comparison after shutdown reports the difference.
  const { brokers } = cluster;
  const isEqual = async (): Promise<true | undefined> =>
    compareReplicas(brokers, topic, workload.keys.length).length === 0 ? true : undefined;
  await retryUntil('equal replicas', isEqual, { timeoutMs: filesTimeoutMs }).catch(() => undefined);
}

async function attempt(failures: string[], work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    failures.push(error instanceof Error ? error.message : String(error));
  }
}

async function keepEvidence(cluster: FaultCluster, recorder: Recorder): Promise<string> {
  // A broken volume may be unreadable, and that error must not replace the run's own failure.
  const copyFailures: string[] = [];
  await attempt(copyFailures, async () => cluster.keepFiles());
  const file = join(cluster.directory, 'history.ndjson');
  const lines = Readable.from(historyLines(recorder)).map((line: string) => `${line}\n`);
  await pipeline(lines, createWriteStream(file));
  const kept = `kept: ${cluster.directory} (history.ndjson, and of each broker data/ and output.log)`;
  return [kept, ...copyFailures].join('; incomplete: ');
}

const lossKinds: readonly ViolationKind[] = ['lost-write', 'unseen'];
const changeKinds: readonly ViolationKind[] = ['moved', 'inconsistent-offset'];
const orderKinds: readonly ViolationKind[] = ['reordered', 'nonmonotonic-send', 'nonmonotonic-poll', 'int-nonmonotonic-poll'];

function brokenPromises(violations: readonly Violation[]): Judgement['broken'] {
  const count = (kinds: readonly ViolationKind[]): number => violations.filter(({ kind }) => kinds.includes(kind)).length;
  return { lost: count(lossKinds), duplicated: count(['duplicate']), moved: count(changeKinds), reordered: count(orderKinds) };
}
