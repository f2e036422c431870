/**
 * Fault rows that cut the power of all brokers at once under load, or of fewer with `--with victims=1`.
 *
 * The brokers are killed with SIGKILL, and unsynced writes are randomly rolled back. `--with disk=lying` simulates disks that
 * ignore fsync, and `--set jackdaw.durability=page-cache` disables fsync in the broker. With either of those, `--expect loss`
 * requires data loss, which proves that the simulation works.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Prng } from '@jackdaw/base';
import { waitForIsrFull, type FaultRun } from '../fault-run.ts';
import { buildShim, cutPowerOf, underShim } from '../power-cut/shim.ts';
import { whyNoLibraries } from '../preload/compile.ts';
import type { FaultRow, PreparedRow, RowOptions, ActiveFaultHandle } from '../row.ts';

/** The maximum load time before each power cut. It is randomized so that cuts hit different phases of a flush. */
const maxLoadMs = 2_000;

export const powerCutRows: readonly FaultRow[] = [
  {
    name: 'power-cut',
    family: 'disk',
    fault: 'power cut of all brokers at once: unsynced writes and names are lost, torn, or kept out of order',
    expected: 'nothing acknowledged is lost, moved, changed, repeated or reordered',
    statements: ['B1', 'B2', 'B8', 'A17'],
    cycles: 10,
    whyNot: whyNoLibraries,
    prepare: (options) => preparePowerCut(options, kill),
  },
  {
    name: 'power-cut-after-stop',
    family: 'disk',
    fault: 'all brokers are killed, restart on their page caches and stop cleanly, and then the power is cut',
    expected: 'nothing acknowledged is lost, moved, changed, repeated or reordered',
    statements: ['B1', 'B7', 'B8', 'B9'],
    cycles: 5,
    whyNot: whyNoLibraries,
    prepare: (options) => preparePowerCut(options, killRestartAndStop),
  },
];

/** Ends the processes of the brokers that are about to lose power. */
type Halt = (run: FaultRun, nodeIds: readonly number[]) => Promise<void>;

function kill({ cluster }: FaultRun, nodeIds: readonly number[]): Promise<void> {
  return cluster.kill(...nodeIds);
}

async function killRestartAndStop(run: FaultRun, nodeIds: readonly number[]): Promise<void> {
  const { cluster } = run;
  await cluster.kill(...nodeIds);
  for (const nodeId of nodeIds) cluster.start(nodeId);
  await waitForIsrFull(run);
  await Promise.all(nodeIds.map((nodeId) => cluster.terminate(nodeId)));
}

function preparePowerCut(options: RowOptions, halt: Halt): PreparedRow {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-powerfail-'));
  const shim = { library: buildShim(directory), isLying: options.text('disk', 'honest') === 'lying' };
  const count = Number(options.text('victims', String(options.brokers)));
  return {
    cluster: { launch: underShim.bind(undefined, shim) },
    scope: 'brokers',
    inject: (run, prng) => cut(run, count, prng, halt),
    tearDown: () => rmSync(directory, { recursive: true, force: true }),
  };
}

async function cut(run: FaultRun, count: number, prng: Prng, halt: Halt): Promise<ActiveFaultHandle> {
  await sleep(prng.below(maxLoadMs));
  const victims = prng.shuffled(run.cluster.brokers).slice(0, count);
  const nodeIds = victims.map(({ nodeId }) => nodeId);
  await halt(run, nodeIds);
  const reports = victims.map((broker) => cutPowerOf(broker, prng));
  const sum = (of: (report: (typeof reports)[number]) => number): number =>
    reports.reduce((total, report) => total + of(report), 0);
  const changed = `${sum((one) => one.filesChanged)} files lost ${sum((one) => one.bytesLost)} bytes`;
  const text = `brokers ${nodeIds.join(', ')}: ${changed}, ${sum((one) => one.namesUndone)} names undone`;
  const heal = (): Promise<void> => {
    for (const nodeId of nodeIds) run.cluster.start(nodeId);
    return Promise.resolve();
  };
  return { text, victims: nodeIds, heal };
}
