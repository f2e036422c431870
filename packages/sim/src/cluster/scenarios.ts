/**
 * A scenario is a combination of nodes, settings, clients and faults that makes one rare situation likely.
 *
 * Random faults find unanticipated bugs, but they reach some known difficult cases only once in ten thousand runs. A fraction
 * of the runs therefore use a scenario to trigger those cases deliberately. The rest of the plan for such a run is still
 * generated at random.
 */
import type { Prng } from '@jackdaw/base';
import type { FaultAction, FaultKind, FaultTarget } from '../faults/actions.ts';
import type { WorkloadPlan } from '../workload/plan.ts';
import type { NodePlan, RunPlan, TopicPlan } from './plan.ts';

type Settings = Readonly<Record<string, string>>;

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

export type Scenario = (prng: Prng, plan: RunPlan) => Change;

/** Applies a randomly chosen scenario to the plan. */
export function withScenario(prng: Prng, plan: RunPlan, choice: readonly Scenario[] = scenarios): RunPlan {
  return planWith(prng, plan, choice[prng.below(choice.length)] as Scenario);
}

export function planWith(prng: Prng, plan: RunPlan, scenario: Scenario): RunPlan {
  const change = scenario(prng, plan);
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
const rebalancing: Settings = { 'auto.leader.rebalance.enable': 'true', 'leader.imbalance.check.interval.seconds': '1' };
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

const unregisteredBrokers: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['unregister-away', 'leader', 200, 800],
    ['unregister-away', 'leader', 1_800, 2_400],
  ]),
  settings: { ...fastFailover, ...redundant, 'replica.lag.time.max.ms': '300' },
  topics: topicsOf(prng, 3),
  workload: busy,
});

const lostSnapshots: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['cut-snapshots', 'any', 200, 600],
    ['slow-disk', 'any', 100, 300, 1_500],
    ['slow-disk', 'any', 1_200, 1_400, 1_500],
    ['cut-snapshots', 'any', 1_500, 2_000],
    ['kill', 'controller', 2_800, 3_000],
    ['cut-snapshots', 'any', 3_200, 3_500],
  ]),
  settings: {
    ...fastFailover,
    'metadata.log.max.record.bytes.between.snapshots': '250',
    'metadata.log.max.snapshot.interval.ms': '200',
  },
  workload: { ...busy, hasAdmin: true },
  isBuggy: true,
  rpc: { loss: 0, duplicates: 0.5, reordering: 0.2 },
});

const rottenEpochs: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['rot-epoch', 'any', 500, 1_000],
    ['rot-epoch', 'any', 1_800, 2_200],
    ['rot-epoch', 'any', 3_000, 3_500],
  ]),
  settings: { ...fastFailover, ...redundant },
  topics: prng.chance(0.3) ? onlyCopies : topicsOf(prng, 2),
  workload: { ...busy, hasTrimmer: false },
});

const onlyCopies: readonly TopicPlan[] = [{ name: 't1', partitions: 6, replicationFactor: 1, minInsyncReplicas: 1, configs: {} }];

const rotBehindFollowers: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['rot-behind', 'any', 500, 1_000],
    ['rot-behind', 'any', 2_000, 2_500],
  ]),
  settings: { ...fastFailover, ...redundant, 'replica.lag.time.max.ms': '500', 'replica.fetch.max.bytes': '200' },
  topics: topicsOf(prng, 3, 3),
  workload: { ...busy, maxRecords: 400 },
  isBuggy: true,
});

/**
 * The general-purpose scenarios. A scenario that rarely triggers its intended situation is listed twice, so that it is picked
 * more often.
 */
const scenarios: readonly Scenario[] = [
  (prng) => ({
    faults: faultsOf(prng, [
      ['relay', 'any', 300, 700],
      ['relay', 'any', 2_500, 3_500],
    ]),
    settings: { ...fastFailover, ...redundant },
    topics: topicsOf(prng, 2),
    workload: { ...busy, weakSenders: 1, hasTrimmer: false },
  }),
  unregisteredBrokers,
  unregisteredBrokers,
  (prng) => ({
    faults: faultsOf(prng, [
      ['blink', 'any', 200, 700],
      ['blink', 'any', 1_000, 1_500],
      ['blink', 'any', 2_500, 3_000],
    ]),
    settings: { ...fastFailover, ...redundant, 'broker.session.timeout.ms': '5000' },
    workload: busy,
  }),
  (prng) => ({
    faults: faultsOf(prng, [
      ['promote-wiped', 'any', 300, 800],
      ['stop', 'controller', 1_500, 2_000],
      ['promote-wiped', 'any', 2_800, 3_300],
    ]),
    settings: { ...fastFailover, ...redundant },
    topics: topicsOf(prng, 3),
    workload: busy,
    // Keep the voter set static. With a dynamic set, the other voters would learn the wiped voter's new directory id before it
    // could become the leader.
    always: [votersOfConfiguration],
  }),
  lostSnapshots,
  lostSnapshots,
  (prng) => ({
    faults: faultsOf(prng, [
      ['slow-reads', 'leader', 200, 700],
      ['slow-reads', 'leader', 1_500, 2_000],
      ['slow-reads', 'leader', 2_800, 3_500],
    ]),
    settings: { ...fastFailover, ...redundant },
    topics: topicsOf(prng, 3),
    workload: { ...busy, readers: 2, weakSenders: 1 },
    isBuggy: true,
  }),
  (prng) => ({
    faults: faultsOf(
      prng,
      [0, 1, 2, 3, 4, 5].map((at) => ['stop', 'any', 200 + at * 600, 600 + at * 600] as const),
    ),
    settings: fastFailover,
    isBuggy: true,
  }),
  (prng) => ({
    faults: faultsOf(prng, [
      ['rot-index', 'any', 1_000, 1_400],
      ['rot-index', 'any', 2_000, 2_500],
      ['rot-index', 'any', 3_000, 3_500],
    ]),
    settings: {
      ...fastFailover,
      ...redundant,
      'log.index.interval.bytes': '0',
      'log.index.size.max.bytes': '256',
      ...rebalancing,
    },
    workload: { ...busy, readers: 2 },
  }),
  rottenEpochs,
  rottenEpochs,
  (prng) => ({
    faults: faultsOf(prng, [
      ['rot-alone', 'any', 500, 1_000],
      ['rot-alone', 'any', 2_000, 2_500],
    ]),
    settings: { ...fastFailover, ...redundant },
    topics: topicsOf(prng, 2),
    workload: busy,
    isBuggy: true,
  }),
  rotBehindFollowers,
  rotBehindFollowers,
  (prng) => ({
    faults: faultsOf(prng, [
      ['two-elections', 'controller', 200, 600],
      ['two-elections', 'controller', 2_300, 2_700],
      ['pause', 'controller', 3_500, 3_700],
    ]),
    settings: {
      ...fastFailover,
      'broker.session.timeout.ms': '500',
      'replica.lag.time.max.ms': '200',
      'metadata.log.max.record.bytes.between.snapshots': '300',
    },
    workload: { hasAdmin: true },
    rpc: { loss: 0.2, duplicates: 0.5, reordering: 0.3 },
  }),
  (prng) => ({
    faults: faultsOf(prng, [
      ['old-image', 'any', 300, 700],
      ['old-image', 'any', 2_500, 2_800],
    ]),
    settings: { ...fastFailover, ...redundant },
    topics: topicsOf(prng, 3),
    workload: busy,
  }),
  (prng) => ({
    faults: faultsOf(prng, [
      ['full-disk', 'leader', 200, 400, 2_000],
      ['full-disk', 'any', 1_000, 1_500, 2_000],
      ['full-disk', 'leader', 2_800, 3_200],
    ]),
    settings: { ...fastFailover, 'log.index.interval.bytes': '0', 'log.index.size.max.bytes': '64' },
    workload: { ...busy, hasAdmin: true },
  }),
  (prng) => ({
    faults: faultsOf(prng, [
      ['lagging-leader', 'any', 300, 700],
      ['lagging-leader', 'any', 2_300, 2_700],
    ]),
    settings: { ...fastFailover, 'min.insync.replicas': '1', 'replica.lag.time.max.ms': '300' },
    topics: topicsOf(prng, 2).map((topic) => ({ ...topic, minInsyncReplicas: 1 })),
    workload: busy,
  }),
];
