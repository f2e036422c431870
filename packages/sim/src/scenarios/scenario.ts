/**
 * A scenario is a combination of nodes, settings, clients and faults that makes one rare situation likely.
 *
 * Random faults find unanticipated bugs, but they reach some known difficult cases only once in ten thousand runs. Most runs
 * therefore use a scenario to trigger those cases deliberately. The rest of the plan for such a run is still generated at
 * random. This file has the types, and the presets that scenarios share.
 */
import type { Prng } from '@jackdaw/base';
import type { NodePlan, RunPlan, TopicPlan } from '../cluster/plan.ts';
import type { FaultAction, FaultKind, FaultTarget } from '../faults/actions.ts';
import type { WorkloadPlan } from '../workload/plan.ts';

export interface Scenario {
  /** `subject/case`, where the subject is the name of the scenario's file. */
  readonly name: string;
  /** The coverage points that the scenario exists for. A batch fails if repeated runs of the scenario never reach one of them. */
  readonly reaches: readonly string[];
  /** Turns a random plan into a plan of this scenario. */
  readonly draw: (prng: Prng, plan: RunPlan) => RunPlan;
}

/** Returns the `draw` function of a scenario that replaces the random plan's nodes and most of its faults. */
export function scripted(drawChange: DrawChange): Scenario['draw'] {
  return (prng, plan) => planWith(prng, plan, drawChange(prng));
}

export type Settings = Readonly<Record<string, string>>;

/** The changes that a scenario makes to a plan. */
export interface Change {
  readonly faults: readonly FaultAction[];
  readonly settings?: Settings;
  readonly workload?: Partial<WorkloadPlan>;
  readonly topics?: readonly TopicPlan[];
  /** Whether to use a fast network and disks, so that the scenario's steps happen in the intended order. Default: true. */
  readonly isQuick?: boolean;
  /** Whether to enable every fault injection point (`buggify` call). */
  readonly isBuggy?: boolean;
  /**
   * Whether to disable all other faults, including the `buggify` fault injection points. Some timing checks apply only to such
   * runs.
   */
  readonly isAlone?: boolean;
  /** Whether to use one dedicated controller as the sole voter, plus three broker-only nodes. */
  readonly isControllerApart?: boolean;
  /** The number of extra nodes that join later and may become voters. */
  readonly newcomers?: number;
  /** The rates of lost, duplicated and reordered Raft messages. Default: none. */
  readonly rpc?: RunPlan['knobs']['rpc'];
  readonly always?: readonly string[];
}

export type DrawChange = (prng: Prng) => Change;

function planWith(prng: Prng, plan: RunPlan, change: Change): RunPlan {
  const {
    faults,
    settings = {},
    workload = {},
    topics,
    isQuick = true,
    isBuggy = false,
    isAlone = false,
    rpc = noLoss,
    always = [],
  } = change;
  const others = plan.faults.filter(({ atMs }) => prng.chance(0.15) && atMs < chaosMs && !isAlone);
  const knobs = { ...plan.knobs, ...(isQuick ? { network: quickNetwork, disk: quickDisk } : {}), rpc };
  return {
    ...plan,
    ...(change.isControllerApart === true ? controllerApart(plan) : withNewcomers(threeVoters(plan), change.newcomers ?? 0)),
    knobs,
    settings: { ...plan.settings, ...settings },
    workload: { ...plan.workload, ...workload },
    topics: topics ?? plan.topics,
    faults: [...faults, ...others].sort((a, b) => a.atMs - b.atMs),
    chaosMs,
    buggify: isBuggy ? 1 : isAlone ? 0 : plan.buggify,
    wrongVerdicts: isAlone ? 0 : (plan.wrongVerdicts ?? 0),
    always,
  };
}

const chaosMs = 4_200;
const quickNetwork = { meanDelayMs: 0.5, stragglers: 0, stragglerMs: 0 };
const noLoss = { loss: 0, duplicates: 0, reordering: 0 };
const quickDisk = { meanSyncMs: 0.5, meanReadMs: 0.3, stalls: 0, stallMs: 0 };

/**
 * Returns the standard layout of three nodes that are both brokers and controllers. The nodes keep the clock settings that were
 * randomly generated for the plan.
 */
function threeVoters({ nodes }: RunPlan): Pick<RunPlan, 'nodes' | 'voters'> {
  const ids = [1, 2, 3];
  const first = nodes[0] as NodePlan;
  return {
    voters: ids,
    nodes: ids.map((id) => ({ ...(nodes[id - 1] ?? first), id, roles: 'broker,controller' as const, startsAtOnce: true })),
  };
}

/** Adds nodes that are started by a `join` fault and may become voters. */
function withNewcomers(layout: Pick<RunPlan, 'nodes' | 'voters'>, count: number): Pick<RunPlan, 'nodes' | 'voters'> {
  const last = layout.nodes.at(-1) as NodePlan;
  const added = Array.from({ length: count }, (_, at) => ({ ...last, id: last.id + 1 + at, startsAtOnce: false }));
  return { ...layout, nodes: [...layout.nodes, ...added] };
}

function controllerApart({ nodes }: RunPlan): Pick<RunPlan, 'nodes' | 'voters'> {
  const first = nodes[0] as NodePlan;
  const brokers = [2, 3, 4].map((id) => ({ ...(nodes[id - 1] ?? first), id, roles: 'broker' as const, startsAtOnce: true }));
  return { voters: [1], nodes: [{ ...first, id: 1, roles: 'controller', startsAtOnce: true }, ...brokers] };
}

export const fastFailover: Settings = {
  'controller.quorum.election.timeout.ms': '500',
  'broker.heartbeat.interval.ms': '100',
  'broker.session.timeout.ms': '600',
  'broker.disconnect.fencing.ms': '100',
};
/** Settings that let the cluster lose any single disk without losing data. */
export const redundant: Settings = {
  'min.insync.replicas': '2',
  'offsets.topic.replication.factor': '3',
  'jackdaw.durability': 'fsync',
};
/**
 * The name of the fault injection point (`buggify` call) that keeps the voter set static, as in a cluster created by an older
 * release.
 */
export const votersOfConfiguration = 'controller: the voters of a new cluster stay those of the configuration';

export const busy: Partial<WorkloadPlan> = {
  plainSenders: 1,
  idempotentSenders: 1,
  readers: 1,
  pauseMs: 60,
  maxBurst: 3,
  maxRecords: 200,
  hasAdmin: false,
  hasTenant: false,
};

export function topicsOf(prng: Prng, replicationFactor: number, partitions = prng.between(2, 4)): TopicPlan[] {
  return [{ name: 't1', partitions, replicationFactor, minInsyncReplicas: 2, configs: {} }];
}

export function faultsOf(
  prng: Prng,
  list: readonly (readonly [kind: FaultKind, target: FaultTarget, fromMs: number, toMs: number, durationMs?: number])[],
): FaultAction[] {
  return list.map(([kind, target, fromMs, toMs, durationMs]) => ({
    kind,
    target,
    atMs: prng.between(fromMs, toMs),
    durationMs: durationMs ?? prng.between(100, 1_200),
    number: prng.uint32(),
  }));
}

/** Settings that roll a segment every one or two batches. */
export const shortSegments = {
  'log.index.interval.bytes': '0',
  'log.index.size.max.bytes': '16',
};

/** Settings under which no recovery point is checkpointed and no file is deleted during a run. */
export const noCheckpoints = { 'log.flush.offset.checkpoint.interval.ms': '60000', 'log.segment.delete.delay.ms': '60000' };
export const manyWriters = {
  ...busy,
  plainSenders: 2,
  weakSenders: 2,
  compression: 0,
  pauseMs: 25,
  maxRecords: 300,
  hasTrimmer: false,
};
