/**
 * Simulates one migration: applications write to a source cluster, a mirror copies it under faults, and the topics are promoted
 * while a broker crashes. The seed decides the faults, the kind of promotion, and the step at which the crash happens.
 */
import { expectDefined, Prng } from '@jackdaw/base';
import { alterConfigs, alterMirrorTopics, problemOf, promotionObstacle } from '@jackdaw/client';
import { inOwnTurn } from '../kernel/own-turn.ts';
import { Trace } from '../kernel/trace.ts';
import type { SimNode } from '../node/sim-node.ts';
import type { Profile } from '../profile.ts';
import type { RunOptions, RunResult } from '../run.ts';
import { runScript } from '../stage-run.ts';
import { expectCompleteCopy, expectNewWritesStored, expectNoAbortedRecords, expectPartialCopy } from './mirror-checks.ts';
import { anyNode, configureMirror, crash, mirrorFaults, mirrorName, recopyIfAsked, statusOf } from './mirror-faults.ts';
import { SourceApplications } from './source-applications.ts';
import { TwoClusters, type Stage } from './two-clusters.ts';

export interface MirrorPlan {
  readonly seed: number;
  /** Names of `mirrorFaults`, in order. */
  readonly faults: readonly string[];
  readonly isForced: boolean;
}

const topics = ['events', 'table'];
const faultsPerRun = 3;

/** Tests on a target broker whether a promotion has reached a step. */
const promotionSteps: Readonly<Record<string, (node: SimNode) => boolean>> = {
  'is recorded': (node) => statesOn(node).some((state) => state !== 'mirroring'),
  'passes the point of no return': (node) => statesOn(node).some((state) => state === 'finishing' || state === 'promoting'),
  'appends an end marker': (node) => progressOn(node).some((one) => one.copiedEndOffset < one.logEndOffset && one.isEnding),
  'replicates an end marker': (node) => progressOn(node).some(({ isFinished }) => isFinished),
  'excludes the topics': ({ services }) => services?.image().mirrors.configs.get(mirrorName)?.has('topics.exclude') === true,
  'is complete': (node) => statesOn(node).includes('promoted'),
};

const coveragePoints = [
  ...Object.keys(mirrorFaults),
  'copy again',
  'orderly promotion',
  'forced promotion',
  ...Object.keys(promotionSteps).map((step) => `crash when the promotion ${step}`),
];

export const mirrorProfile: Profile<MirrorPlan> = {
  draw: drawMirrorPlan,
  run: runMirror,
  requiredPoints: new Map(coveragePoints.map((point) => [point, 100])),
  seedTimeoutSeconds: 300,
};

function drawMirrorPlan(seed: number): MirrorPlan {
  const prng = new Prng(seed);
  return { seed, faults: prng.shuffled(Object.keys(mirrorFaults)).slice(0, faultsPerRun), isForced: prng.chance(0.35) };
}

export function runMirror(plan: MirrorPlan, { story }: RunOptions = {}): Promise<RunResult> {
  return inOwnTurn(() => {
    const clusters = new TwoClusters(plan.seed, new Trace(story));
    return runScript(plan.seed, clusters, (reach) => migrate(clusters, plan, reach));
  });
}

async function migrate(clusters: TwoClusters, { faults, isForced }: MirrorPlan, reach: (point: string) => void): Promise<void> {
  const { prng } = clusters;
  const stage: Stage = { clusters, source: await clusters.connect('source'), target: await clusters.connect('target') };
  const enter = (what: string): void => {
    clusters.note(what);
    reach(what);
  };
  const applications = new SourceApplications(clusters, await clusters.connect('source'));
  await applications.start();
  await clusters.sleep(prng.between(0, 15_000));
  await configureMirror(stage, {
    'bootstrap.servers': clusters.bootstrapOf('source').join(),
    topics: '*',
    'refresh.interval.ms': '2000',
    'promotion.idle.ms': '3000',
  });
  for (const name of faults) {
    await untilCopying(stage, enter);
    await clusters.sleep(prng.between(0, 5_000));
    enter(name);
    await expectDefined(mirrorFaults[name], `there is no fault "${name}"`)(stage);
  }
  await untilCopying(stage, enter);
  // Disable retention, so that the log start offsets stop moving and the source and its copy can be compared.
  const keepAll = [{ key: 'retention.ms', value: '-1', operation: 'set' as const }];
  await clusters.retrying('keep events', () => alterConfigs(stage.source, { type: 'topic', name: 'events' }, keepAll));
  await clusters.sleep(5_000);

  enter(isForced ? 'forced promotion' : 'orderly promotion');
  if (isForced) {
    // Throttle the mirror so that the source's groups commit offsets beyond what has been copied, and then cut off the source.
    await configureMirror(stage, { 'bytes.per.second': '50' });
    await clusters.sleep(prng.between(0, 16_000));
    clusters.eachLink((from, to) => clusters.world.network.block(from, to));
  } else await applications.stop();
  await promote(stage, isForced, enter);

  await expectNoAbortedRecords(stage);
  if (isForced) await applications.stop();
  await (isForced ? expectPartialCopy(stage) : expectCompleteCopy(stage));
  await expectNewWritesStored(stage);
}

/** Waits until both topics are being copied and are at most a few seconds behind. */
function untilCopying(stage: Stage, enter: (what: string) => void): Promise<void> {
  return stage.clusters.until('MirrorContinues', 90_000, async () => {
    if (await recopyIfAsked(stage)) enter('copy again');
    const status = await statusOf(stage);
    if (status.topics.length < topics.length) return `only ${status.topics.length} topic(s) are mirrored`;
    const obstacles = status.topics.flatMap((topic) => promotionObstacle(topic, 0)?.message ?? []);
    return obstacles.length === 0 ? null : obstacles.join('; ');
  });
}

async function promote(stage: Stage, isForced: boolean, enter: (what: string) => void): Promise<void> {
  const { clusters, target } = stage;
  const { prng, world, nodes } = clusters;
  const [step, isReached] = expectDefined(prng.shuffled(Object.entries(promotionSteps))[0], 'there are steps');
  const crashes: Promise<void>[] = [];
  world.loop.onSettled = () => {
    const witness = nodes.target.find(isReached);
    if (witness === undefined) return;
    world.loop.onSettled = null;
    enter(`crash when the promotion ${step}`);
    // Crash one of: the broker that reached the step, the mirror's coordinator (the first target broker), all target brokers, or
    // the broker that reached the step and a source broker.
    const victims = [[witness], nodes.target.slice(0, 1), nodes.target, [witness, anyNode(stage, 'source')]];
    for (const node of victims[prng.below(victims.length)] ?? []) crashes.push(crash(stage, node));
  };
  await clusters.retrying('promote', () => alterMirrorTopics(target, mirrorName, isForced ? 'promoteNow' : 'promote', topics));
  await clusters.until('PromotionEnds', 120_000, async () => {
    const status = await statusOf(stage);
    const states = status.topics.map((topic) => `${topic.topic} is ${topic.state}: ${problemOf(topic) ?? 'no problem'}`);
    return status.promoted.length === topics.length ? null : [...states, ...status.problems.map((one) => one.message)].join('; ');
  });
  await Promise.all(crashes);
  // Every broker must have applied the promotion before it is written to.
  await clusters.sleep(5_000);
}

function statesOn({ services }: SimNode): string[] {
  return Array.from(services?.image().mirrors.topics.values() ?? [], ({ state }) => state);
}

function progressOn({
  services,
}: SimNode): { logEndOffset: number; copiedEndOffset: number; isFinished: boolean; isEnding: boolean }[] {
  return [...(services?.replicas.partitions() ?? [])].flatMap((replica) => {
    const progress = services?.features.mirrors.progressOf(replica) ?? null;
    const state = services?.image().mirrors.copyOf(replica.topicName)?.state;
    return progress === null ? [] : [{ ...progress, isEnding: state === 'finishing' || state === 'promoting' }];
  });
}
