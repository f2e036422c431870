/**
 * Runs a whole benchmark, alternating the sides within each round (A B, B A, A B). Workloads on the shared warm clusters run
 * first, followed by those that need dedicated clusters.
 */
import { javaVersion } from '../../test/peer/java.ts';
import type { Side, SideId } from '../cluster/side.ts';
import { busyCores, expectProc } from '../measure/proc.ts';
import type { BenchRecord, Failure, MeasuredFigure, MicroResult, WarmUp } from '../report/bench-record.ts';
import { commitOfTree, thisMachine } from '../report/machine.ts';
import { currentRelease } from '../report/releases.ts';
import { median } from '../report/statistics.ts';
import type { Progress } from './progress.ts';
import { runTurn } from './turn.ts';
import { runWarmRounds } from './warm-rounds.ts';
import type { WarmUpPlan } from './warm-up.ts';
import { inTurnOrder, type Workload } from './workload.ts';

export interface RunOptions {
  readonly sides: readonly Side[];
  readonly works: readonly Workload[];
  readonly rounds: number;
  readonly scale: number;
  readonly profileDirectory: string | undefined;
  readonly warmUp: WarmUpPlan;
  readonly command: string;
  readonly micro: readonly MicroResult[];
  readonly progress: Progress;
  /** Called after each workload with the results so far, so that they survive an interrupted run. */
  readonly onProgress: (record: BenchRecord) => void;
}

/** How long to sample the machine's background load. */
const loadSampleMs = 1_500;

/** The measurements collected so far. */
interface Tally {
  readonly startedAt: string;
  readonly tree: { readonly commit: string; readonly isDirty: boolean };
  readonly rounds: number;
  /** The recorded values, keyed by metric, then side, then round. */
  readonly values: Map<string, Map<SideId, Map<number, number[]>>>;
  readonly failures: Failure[];
  readonly otherBusyCores: number[];
  readonly warmUps: Partial<Record<SideId, WarmUp>>;
}

export async function runRounds(options: RunOptions): Promise<BenchRecord> {
  const { sides, works, progress } = options;
  expectProc();
  const tally: Tally = {
    startedAt: new Date().toISOString(),
    tree: commitOfTree(),
    rounds: works.length === 0 ? 0 : options.rounds,
    values: new Map(),
    failures: [],
    otherBusyCores: [],
    warmUps: {},
  };
  if (tally.rounds === 0) tally.otherBusyCores.push(await busyCores(loadSampleMs));
  const onWarmClusters = works.filter(({ isOnWarmCluster }) => isOnWarmCluster === true);
  for (const kind of new Set(onWarmClusters.map(({ warmCluster }) => warmCluster))) {
    await runWarm(
      options,
      tally,
      onWarmClusters.filter(({ warmCluster }) => warmCluster === kind),
    );
  }
  const onOwnClusters = works.filter(({ isOnWarmCluster }) => isOnWarmCluster !== true);
  for (let round = 1; round <= tally.rounds && onOwnClusters.length > 0; round++) {
    for (const side of inTurnOrder(sides, round)) {
      const title = `round ${round} of ${tally.rounds}, ${side.title}`;
      tally.otherBusyCores.push(await busyCores(loadSampleMs));
      await runTurn({
        side,
        works: onOwnClusters,
        title,
        progress,
        scale: options.scale,
        profileDirectory: options.profileDirectory,
        record: (key, value) => addValue(tally, { key, side: side.id, round, value }),
        onFailure: (work, message) => {
          progress.line(`${title}: ${work.name} failed: ${message}`);
          tally.failures.push({ side: side.id, round, work: work.name, message });
        },
        onWorkDone: () => options.onProgress(recordOf(options, tally)),
      });
    }
  }
  progress.end();
  return recordOf(options, tally);
}

async function runWarm(options: RunOptions, tally: Tally, works: readonly Workload[]): Promise<void> {
  const { sides, scale, profileDirectory, progress, warmUp: plan } = options;
  await runWarmRounds({
    sides,
    works,
    rounds: tally.rounds,
    scale,
    profileDirectory,
    progress,
    plan,
    record: (key, at) => addValue(tally, { key, ...at }),
    onWarm: (side, result) => (tally.warmUps[side] = result),
    onFailure: (work, { side, round, message }) => {
      progress.line(`round ${round}, ${side.title}: ${work.name} failed: ${message}`);
      tally.failures.push({ side: side.id, round, work: work.name, message });
    },
    onWorkDone: () => options.onProgress(recordOf(options, tally)),
    beforeRound: async () => void tally.otherBusyCores.push(await busyCores(loadSampleMs)),
  });
}

function recordOf({ sides, works, ...options }: RunOptions, tally: Tally): BenchRecord {
  const valuesOf = (key: string): MeasuredFigure['values'] =>
    Object.fromEntries(
      [...(tally.values.get(key) ?? [])].map(([side, byRound]) => [side, [...byRound.values()].map((values) => median(values))]),
    );
  const baseline = sides.find(({ isPeer }) => isPeer);
  const roundRatiosOf = (key: string): number[] => {
    const bySide = tally.values.get(key);
    return [...(bySide?.get('jackdaw') ?? [])].flatMap(([round, ours]) => {
      const theirs = baseline === undefined ? undefined : bySide?.get(baseline.id)?.get(round);
      return theirs === undefined || median(theirs) === 0 ? [] : [median(ours) / median(theirs)];
    });
  };
  return {
    schema: 1,
    startedAt: tally.startedAt,
    finishedAt: new Date().toISOString(),
    command: options.command,
    release: currentRelease,
    ...tally.tree,
    machine: thisMachine(works.length === 0 ? '' : javaVersion()),
    scale: options.scale,
    rounds: tally.rounds,
    sides: sides.map(({ id, title, isPeer, syncs }) => ({ id, title, isPeer, syncs })),
    works: works.map(({ name, title }) => ({ name, title })),
    figures: works
      .flatMap(({ figures }) => figures)
      .map((spec) => ({ ...spec, values: valuesOf(spec.key), roundRatios: roundRatiosOf(spec.key) })),
    micro: options.micro,
    warmUps: tally.warmUps,
    otherBusyCores: tally.otherBusyCores.map((cores) => Math.round(cores * 100) / 100),
    failures: tally.failures,
  };
}

function addValue(
  { values }: Tally,
  { key, side, round, value }: { key: string; side: SideId; round: number; value: number },
): void {
  const bySide = values.get(key) ?? new Map<SideId, Map<number, number[]>>();
  values.set(key, bySide);
  const byRound = bySide.get(side) ?? new Map<number, number[]>();
  bySide.set(side, byRound);
  byRound.set(round, [...(byRound.get(round) ?? []), value]);
}
