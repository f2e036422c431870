/**
 * Generates the plan of a simulation run from a seed. Each option is chosen at random for each run and may be disabled (swarm
 * testing), because faults that always occur together can mask each other's effects. Some runs have no network faults, some
 * have no disk faults, some only kill processes, and some have no faults at all.
 */
import { Prng } from '@jackdaw/base';
import { drawFaults } from '../faults/draw-faults.ts';
import { scenarioOf } from '../scenarios/table.ts';
import { drawLateCalls, drawTransactions } from '../scenarios/transactions.ts';
import { stillWorkload, type WorkloadPlan } from '../workload/plan.ts';
import { rightClock, type ClockFault } from '../world/process.ts';
import type { WorldKnobs } from '../world/world.ts';
import { drawSettings } from './draw-settings.ts';
import type { NodePlan, NodeRoles, RunPlan, TopicPlan } from './plan.ts';
import { drawTopicDefaults } from './topic-defaults.ts';

/** Draws a random plan, and applies the seed's scenario to it. */
export function drawPlan(seed: number): RunPlan {
  const prng = new Prng(seed ^ 0x706c616e);
  const layout = drawLayout(prng);
  const knobs = drawKnobs(prng);
  const nodes = drawNodes(prng, layout);
  const brokers = nodes.filter(({ roles, startsAtOnce }) => roles !== 'controller' && startsAtOnce).length;
  const topics = drawTopics(prng, brokers);
  const settings = {
    ...drawTopicDefaults(seed),
    ...drawSettings(prng, { knobs, brokers }),
    ...(prng.chance(racksChance) ? rackAware : {}),
  };
  const workload = drawWorkload(prng);
  const chaosMs = prng.between(2_500, prng.chance(0.8) ? 5_000 : 12_000);
  const faults = drawFaults(prng, { chaosMs, nodes });
  const buggify = prng.chance(0.5) ? 0 : 0.1 + prng.float() * 0.4;
  const wrongVerdicts = sometimesUpTo(prng, 0.06);
  const { name, draw } = scenarioOf(seed);
  const { voters } = layout;
  return draw(prng, {
    seed,
    scenario: name,
    knobs,
    nodes,
    voters,
    settings,
    topics,
    workload,
    faults,
    chaosMs,
    buggify,
    wrongVerdicts,
  });
}

/** The probability that consumers fetch from the replica in their rack. Each node is its own rack. */
const racksChance = 0.08;
const rackAware = { 'replica.selector.class': 'rack-aware' };

/** Returns a fault-free plan for tests, with three nodes, one topic and a light workload. */
export function calmPlan(seed: number): RunPlan {
  const knobs = { network: stillNetwork, rpc: stillRpc, sockets: { slicing: 0 }, disk: stillDisk };
  const nodes = [1, 2, 3].map((id): NodePlan => ({
    id,
    roles: 'broker,controller',
    clockFault: { ...rightClock, monotonicStartMs: id * 1_000 },
    startsAtOnce: true,
  }));
  const topics = [{ name: 't1', partitions: 2, replicationFactor: 3, minInsyncReplicas: 2, configs: {} }];
  const settings = drawSettings(new Prng(seed), { knobs, brokers: 3, isPlain: true });

  return {
    seed,
    knobs,
    nodes,
    voters: [1, 2, 3],
    settings,
    topics,
    workload: stillWorkload,
    faults: [],
    chaosMs: 3_000,
    buggify: 0,
  };
}

const stillNetwork = { meanDelayMs: 0.5, stragglers: 0, stragglerMs: 0 };
const stillRpc = { loss: 0, duplicates: 0, reordering: 0 };
const stillDisk = { meanSyncMs: 0.5, meanReadMs: 0.1, stalls: 0, stallMs: 0 };

interface Layout {
  readonly voters: readonly number[];
  readonly controllersOnly: boolean;
  readonly ids: readonly number[];
}

/**
 * Randomly chooses the number of nodes and which of them are voters. Typical cluster layouts are the most likely to be chosen.
 */
function drawLayout(prng: Prng): Layout {
  const [, voters, others, controllersOnly] = weighted(prng, [
    [45, 3, 0, false],
    [10, 1, 0, false],
    [5, 1, 1, false],
    [7, 1, 2, false],
    [10, 3, 1, false],
    [6, 3, 2, false],
    [7, 5, 0, false],
    [3, 2, 0, false],
    [3, 4, 0, false],
    [5, 3, 2, true],
    [5, 1, 3, true],
  ] as const);
  const ids = Array.from({ length: voters + others }, (_, at) => at + 1);
  return { voters: ids.slice(0, voters), controllersOnly, ids };
}

function drawNodes(prng: Prng, { ids, voters, controllersOnly }: Layout): NodePlan[] {
  const hasWrongClocks = prng.chance(0.4);
  const hasLateNode = prng.chance(0.4);
  return ids.map((id) => {
    const isVoter = voters.includes(id);
    const roles: NodeRoles = !isVoter ? 'broker' : controllersOnly ? 'controller' : 'broker,controller';
    const isLate = !isVoter && hasLateNode && id === ids.at(-1) && ids.length > voters.length + (controllersOnly ? 1 : 0);
    return { id, roles, clockFault: drawClock(prng, hasWrongClocks), startsAtOnce: !isLate };
  });
}

const hourMs = 3_600_000;

function drawClock(prng: Prng, isWrong: boolean): ClockFault {
  const monotonicStartMs = prng.below(1_000_000);
  if (!isWrong) return { ...rightClock, monotonicStartMs };
  return { wallOffsetMs: prng.between(-hourMs, hourMs), rate: 0.95 + prng.float() * 0.1, monotonicStartMs };
}

function drawTopics(prng: Prng, brokers: number): TopicPlan[] {
  const maxFactor = Math.min(3, brokers);
  return Array.from({ length: prng.between(1, prng.chance(0.7) ? 1 : 3) }, (_, at) => {
    const replicationFactor = prng.chance(0.75) ? maxFactor : prng.between(1, maxFactor);
    const minInsyncReplicas = prng.chance(0.5) ? Math.min(2, replicationFactor) : prng.between(1, replicationFactor);
    return { name: `t${at + 1}`, partitions: prng.between(1, 4), replicationFactor, minInsyncReplicas, configs: {} };
  });
}

function drawKnobs(prng: Prng): WorldKnobs {
  const isSlow = prng.chance(0.15);
  const meanDelayMs = prng.chance(0.5) ? 0.2 + prng.float() : 0.2 + prng.float() * (isSlow ? 50 : 5);
  return {
    network: {
      meanDelayMs,
      stragglers: sometimesUpTo(prng, 0.02),
      stragglerMs: prng.between(20, prng.chance(0.2) ? 10_000 : 500),
    },
    rpc: {
      loss: sometimesUpTo(prng, 0.3),
      duplicates: sometimesUpTo(prng, 0.5),
      reordering: sometimesUpTo(prng, 0.3),
      lateCalls: drawLateCalls(prng),
    },
    sockets: { slicing: sometimesUpTo(prng, 0.5) },
    disk: {
      meanSyncMs: prng.chance(0.2) ? 0 : prng.float() * (prng.chance(0.2) ? 30 : 3),
      meanReadMs: prng.chance(0.3) ? 0 : prng.float() * 2,
      stalls: sometimesUpTo(prng, 0.01),
      stallMs: prng.between(50, 3_000),
    },
  };
}

/** Returns 0 with a probability of 2/3, and otherwise a random value below `most`. */
function sometimesUpTo(prng: Prng, most: number): number {
  return prng.chance(2 / 3) ? 0 : prng.float() * most;
}

function drawWorkload(prng: Prng): WorkloadPlan {
  return {
    idempotentSenders: prng.between(0, 2),
    plainSenders: prng.between(0, 2),
    hastySenders: prng.chance(0.4) ? 1 : 0,
    weakSenders: prng.chance(0.3) ? 1 : 0,
    readers: prng.between(1, 2),
    groupMembers: prng.chance(0.5) ? 0 : prng.between(1, 3),
    groupChurnMs: prng.chance(0.5) ? 0 : prng.between(200, 3_000),
    hasStaticMembers: prng.chance(0.3),
    roughMembers: prng.chance(0.12) ? prng.between(2, 4) : 0,
    hasEndObserver: prng.chance(0.5),
    hasCommitter: prng.chance(0.5),
    hasAdmin: prng.chance(0.4),
    mayElectUnclean: prng.chance(0.3),
    hasTenant: prng.chance(0.3),
    hasTrimmer: prng.chance(0.2),
    hasProber: prng.chance(0.3),
    hasRepeater: prng.chance(0.4),
    hasSeeker: prng.chance(0.3),
    hasMover: prng.chance(0.1),
    ...(prng.chance(0.12) ? drawTransactions(prng) : {}),
    pauseMs: prng.between(10, 200),
    maxBurst: prng.between(1, 8),
    maxRecords: prng.between(50, prng.chance(0.8) ? 300 : 1_500),
    compression: prng.chance(0.6) ? 0 : prng.float(),
    recordBytes: prng.chance(0.8) ? prng.between(8, 200) : prng.between(200, 5_000),
  };
}

/** Picks a row at random. The first element of each row is its weight. */
export function weighted<Row extends readonly [number, ...unknown[]]>(prng: Prng, rows: readonly Row[]): Row {
  let left = prng.float() * rows.reduce((sum, [weight]) => sum + weight, 0);
  for (const row of rows) {
    left -= row[0];
    if (left < 0) return row;
  }
  return rows.at(-1) as Row;
}
