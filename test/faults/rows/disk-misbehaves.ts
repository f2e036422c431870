/**
 * Fault rows with a disk that is slow, hangs or fails once. A preloaded library (misbehave.c) delays or fails one broker's
 * system calls.
 */
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import assert from 'node:assert/strict';
import type { Prng } from '@jackdaw/base';
import { Consumer, describeSickBrokers, electLeaders } from '@jackdaw/client';
import { HopelessError, retryUntil } from '@jackdaw/harness';
import { steadyLoad, waitForIsrFull, type FaultRun } from '../fault-run.ts';
import { whyNoLibraries } from '../preload/compile.ts';
import { buildMisbehaviour, hangingSyncs, misbehave, struckOf, underMisbehaviour, type Rule } from '../preload/misbehave.ts';
import type { FaultRow, Metrics, PreparedRow, RowOptions, ActiveFaultHandle } from '../row.ts';
import { changeMetadata } from './metadata-change.ts';
import { anyBroker, controllerNow, leaderNow } from './victims.ts';
import { rate, timeToProgress, watchFenced } from './watching.ts';

const nothingLost = 'nothing acknowledged is lost, moved, changed, repeated or reordered';
const slowMs = [50, 500] as const;
/** The fraction of writes that are delayed. Most writes go to the page cache and do not wait for the disk. */
const slowWriteShare = 0.02;
const slowForMs = 10_000;
const rateForMs = 4_000;
const endsWithinMs = 20_000;
const progressWithinMs = 40_000;
/** Allows for the probation after several relapses. */
const readmitWithinMs = 120_000;

/** The kinds of files whose calls fail in turn, each identified by a substring of its path. */
const places = { segment: '/faults-', journal: '.jackdaw-journal', quorum: '/raft/', checkpoint: 'checkpoint' } as const;
type FileKind = keyof typeof places;

interface Failure {
  readonly name: string;
  readonly call: Rule['call'];
  readonly what: string;
  readonly places: readonly FileKind[];
}

const failures: readonly Failure[] = [
  { name: 'eio-sync', call: 'sync', what: 'a sync', places: ['segment', 'journal', 'quorum', 'checkpoint'] },
  { name: 'eio-write', call: 'write', what: 'a write', places: ['segment', 'journal', 'quorum', 'checkpoint'] },
  { name: 'eio-read', call: 'read', what: 'a read', places: ['segment'] },
];

export const diskMisbehavesRows: readonly FaultRow[] = [
  {
    name: 'disk-slow',
    family: 'disk',
    fault: 'every sync of one broker takes 50 to 500 ms longer, and so does one write in fifty',
    expected: `${nothingLost}; no broker is fenced, no send fails`,
    statements: ['B11', 'F10'],
    cycles: 3,
    limits: [
      { figure: 'fenced', of: 'max', atMost: 0 },
      { figure: 'failed', of: 'max', atMost: 0 },
    ],
    whyNot: whyNoLibraries,
    prepare: prepareSlow,
  },
  sickDiskRow('disk-lags', 'every sync of a leader takes 300 ms', { call: 'sync', delayMs: [300, 300] }, leaderNow),
  sickDiskRow('disk-hangs', 'every sync of a leader hangs', hangingSyncs, leaderNow),
  sickDiskRow('controller-disk-hangs', 'every sync of the active controller hangs', hangingSyncs, controllerNow),
  ...failures.map(failureRow),
];

function withLibraryUnder() {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-misbehave-'));
  return {
    cluster: { launch: underMisbehaviour.bind(undefined, buildMisbehaviour(directory)) },
    tearDown: () => rmSync(directory, { recursive: true, force: true }),
  };
}

function prepareSlow(_options: RowOptions): PreparedRow {
  let ratedBefore = 0;
  return {
    ...withLibraryUnder(),
    scope: 'files',
    inject: async (run, prng) => {
      ratedBefore = await rate(run, rateForMs);
      return slowDown(run, prng);
    },
    whileActive: async (run, { victims: [victim = 0] }) => {
      const untilMs = performance.now() + slowForMs;
      const [rated, fenced] = await Promise.all([rate(run, slowForMs), watchFenced(run, untilMs)]);
      return { ratedBefore, rated, fenced, slowed: struckOf(run.cluster.layoutOf(victim)) };
    },
  };
}

function slowDown({ cluster }: FaultRun, prng: Prng): ActiveFaultHandle {
  const victim = cluster.nodeIds[prng.below(cluster.nodeIds.length)] as number;
  const broker = cluster.layoutOf(victim);
  misbehave(broker, [
    { call: 'sync', delayMs: slowMs },
    { call: 'write', delayMs: slowMs, chance: slowWriteShare },
  ]);
  return { text: `the disk of broker ${victim} slow`, victims: [victim], heal: () => Promise.resolve(misbehave(broker, [])) };
}

function sickDiskRow(name: string, fault: string, rule: Rule, chooseVictim: typeof leaderNow): FaultRow {
  const inject: PreparedRow['inject'] = async (run, prng) => {
    const victim = await chooseVictim(run, prng);
    const broker = run.cluster.layoutOf(victim);
    misbehave(broker, [rule]);
    const heal = async (): Promise<void> => {
      misbehave(broker, []);
      const isReadmitted = async (): Promise<boolean> => (await sidelinedIds(run)).length === 0;
      await retryUntil(`the controller readmits broker ${victim}`, isReadmitted, { timeoutMs: readmitWithinMs });
    };
    return { text: `the disk of broker ${victim} sick`, victims: [victim], heal };
  };
  return {
    name,
    family: 'disk',
    fault,
    expected: `${nothingLost}; only that broker is sidelined, writes continue without it within 10 s, and it is readmitted`,
    statements: ['B11'],
    cycles: 2,
    sides: ['jackdaw'],
    limits: [{ figure: 'progressMs', of: 'max', atMost: 10_000 }],
    whyNot: whyNoLibraries,
    prepare: () => {
      const { cluster, tearDown } = withLibraryUnder();
      return {
        cluster: { ...cluster, settings: ['jackdaw.sideline.probation.ms=2000'] },
        tearDown,
        inject,
        whileActive: expectSidelined,
      };
    },
  };
}

async function expectSidelined(run: FaultRun, { victims }: ActiveFaultHandle): Promise<Metrics> {
  const beganMs = performance.now();
  const hasLeft = async (): Promise<boolean> =>
    (await run.cluster.partitions(run.topic)).every(({ isr }) => !isr.some((nodeId) => victims.includes(nodeId)));
  await retryUntil('the sick broker leaves every ISR', hasLeft, { timeoutMs: progressWithinMs });
  await steadyLoad(run, progressWithinMs);
  const progressMs = performance.now() - beganMs;
  assert.deepEqual(await sidelinedIds(run), victims, 'exactly the sick broker is sidelined');
  return { progressMs };
}

async function sidelinedIds({ cluster }: FaultRun): Promise<number[]> {
  const sick = await describeSickBrokers(await cluster.client());
  return sick.filter(({ isSidelined }) => isSidelined).map(({ brokerId }) => brokerId);
}

function failureRow({ name, call, what, places: turns }: Failure): FaultRow {
  return {
    name,
    family: 'disk',
    fault: `EIO, once, for ${what} of a broker: ${turns.join(', ')}${turns.length > 1 ? ' in turn' : ''}`,
    expected: `${nothingLost}; it ends and trusts the file no more, and every partition is written to meanwhile`,
    statements: ['B9'],
    cycles: 2 * turns.length,
    limits: [{ figure: 'endMs', of: 'max', atMost: 10_000 }],
    whyNot: whyNoLibraries,
    prepare: () => prepareFailure(call, turns),
  };
}

function prepareFailure(call: Rule['call'], turns: readonly FileKind[]): PreparedRow {
  let next = 0;
  let outputBefore = 0;
  let fileKind: FileKind = 'segment';
  // Small appends are synced in the journal, so under this load only a roll syncs a segment soon.
  const rolls = call === 'sync' ? ['log.roll.ms=5000'] : [];
  const { cluster, tearDown } = withLibraryUnder();
  return {
    cluster: { ...cluster, settings: ['log.flush.offset.checkpoint.interval.ms=2000', ...rolls] },
    tearDown,
    inject: async (run, prng) => {
      fileKind = turns[next++ % turns.length] as FileKind;
      const victim = fileKind === 'segment' ? await leaderNow(run, prng) : anyBroker(run, prng);
      // Restart the broker to empty its caches, so that it has to read from disk.
      if (call === 'read') await startAnew(run, victim);
      outputBefore = statSync(run.cluster.layoutOf(victim).outputFile).size;
      return failOnce(run, victim, { call, error: 'EIO', times: 1, part: places[fileKind] });
    },
    whileActive: (run, struck) =>
      expectEnd(run, struck, { isReading: call === 'read', isOfQuorum: fileKind === 'quorum', outputBefore }),
  };
}

async function startAnew(run: FaultRun, nodeId: number): Promise<void> {
  const { cluster } = run;
  await cluster.terminate(nodeId);
  cluster.start(nodeId);
  await steadyLoad(run);
  await waitForIsrFull(run);
  await electLeaders(await cluster.client(), 'preferred', null);
}

function failOnce({ cluster }: FaultRun, victim: number, rule: Rule): ActiveFaultHandle {
  const broker = cluster.layoutOf(victim);
  cluster.allowEnd(victim, true);
  misbehave(broker, [rule]);
  const heal = (): Promise<void> => {
    misbehave(broker, []);
    cluster.start(victim);
    cluster.allowEnd(victim, false);
    return Promise.resolve();
  };
  return { text: `a ${rule.call} of ${rule.part} of broker ${victim} failed`, victims: [victim], heal };
}

/** Checks that the broker exits with a disk error message, and that the other brokers keep serving. */
async function expectEnd(
  run: FaultRun,
  { victims: [victim = 0] }: ActiveFaultHandle,
  { isReading, isOfQuorum, outputBefore }: { isReading: boolean; isOfQuorum: boolean; outputBefore: number },
): Promise<Metrics> {
  const { cluster } = run;
  const broker = cluster.layoutOf(victim);
  const isStruck = async (): Promise<true | undefined> => {
    if (isReading) await readFromBeginning(run);
    // The quorum writes to disk only when the metadata changes.
    else if (isOfQuorum) await changeMetadata(run);
    return struckOf(broker) > 0 ? true : undefined;
  };
  await retryUntil('the call fails', isStruck, { timeoutMs: endsWithinMs });
  const struckMs = performance.now();
  const hasEnded = async (): Promise<true | undefined> => (cluster.isRunning(victim) ? undefined : true);
  await retryUntil(`broker ${victim} ends`, hasEnded, { timeoutMs: endsWithinMs });
  const endMs = performance.now() - struckMs;
  const output = readFileSync(broker.outputFile).subarray(outputBefore).toString();
  assert.match(output, /EIO|(i\/o|input\/output) error/i, `broker ${victim} says why it ends`);
  return { endMs, progressMs: await timeToProgress(run, progressWithinMs) };
}

/** Reads the oldest records, which come from disk rather than from the brokers' caches. */
async function readFromBeginning({ cluster, topic, partitions }: FaultRun): Promise<void> {
  const consumer = new Consumer(await cluster.client(), { autoOffsetReset: 'none', maxWaitMs: 100 });
  try {
    consumer.assign(Array.from({ length: partitions }, (_, partition) => ({ topic, partition, start: 'earliest' as const })));
    for (let i = 0; i < 3; i++) await consumer.poll(300);
  } catch (error) {
    if (error instanceof HopelessError) throw error;
  } finally {
    await consumer.close();
  }
}
