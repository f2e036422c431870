/**
 * Generates the plan of a simulation run from a seed. Each option is chosen at random for each run and may be disabled (swarm
 * testing), because faults that always occur together can mask each other's effects. Some runs have no network faults, some
 * have no disk faults, some only kill processes, and some have no faults at all.
 */
import { Prng } from '@jackdaw/base';
import { drawFaults } from '../faults/draw-faults.ts';
import type { WorkloadPlan } from '../workload/plan.ts';
import { rightClock, type ClockFault } from '../world/process.ts';
import type { WorldKnobs } from '../world/world.ts';
import { assignedScenarios, streamsScenarios } from './assigned-scenarios.ts';
import { compactionScenarios } from './compaction-scenarios.ts';
import { diskScenarios } from './disk-scenarios.ts';
import { duplicateScenarios } from './duplicate-scenarios.ts';
import { withLogins } from './draw-logins.ts';
import { drawSettings } from './draw-settings.ts';
import { epochScenarios } from './epoch-scenarios.ts';
import { lastScenarios, extraScenarios } from './extra-scenarios.ts';
import type { NodePlan, NodeRoles, RunPlan, TopicPlan } from './plan.ts';
import { withIsrScenario } from './isr-scenarios.ts';
import { withQuorumScenario } from './quorum-scenarios.ts';
import { laterScenarios } from './later-scenarios.ts';
import { memberScenarios } from './member-scenarios.ts';
import { moveScenarios } from './move-scenarios.ts';
import { replicationScenarios } from './replication-scenarios.ts';
import { shareScenarios } from './share-scenarios.ts';
import { withScenario } from './scenarios.ts';
import { withStorageScenario } from './storage-scenarios.ts';
import { drawLateCalls, drawTransactions, transactionScenarios } from './transaction-scenarios.ts';

export function drawPlan(seed: number): RunPlan {
  const prng = new Prng(seed ^ 0x706c616e);
  const layout = drawLayout(prng);
  const drawnKnobs = drawKnobs(prng);
  const lateCalls = drawLateCalls(new Prng(seed ^ 0x63616c6c));
  const knobs = lateCalls === 0 ? drawnKnobs : { ...drawnKnobs, rpc: { ...drawnKnobs.rpc, lateCalls } };
  const nodes = drawNodes(prng, layout);
  const brokers = nodes.filter(({ roles, startsAtOnce }) => roles !== 'controller' && startsAtOnce).length;
  const topics = drawTopics(prng, brokers);
  const hasRacks = new Prng(seed ^ 0x7261636b).chance(racksChance);
  const settings = { ...drawSettings(prng, { knobs, brokers }), ...(hasRacks ? rackAware : {}) };
  const ofMoves = new Prng(seed ^ 0x6d6f7665);
  const hasMover = ofMoves.chance(moverChance);
  const ofTransactions = new Prng(seed ^ 0x74786e73);
  const transactions = ofTransactions.chance(transactionsChance) ? drawTransactions(ofTransactions) : {};
  const drawn = drawWorkload(prng, new Prng(seed ^ 0x6c617465));
  const workload = { ...drawn, ...(hasMover ? { hasMover } : {}), ...transactions };
  const chaosMs = prng.between(2_500, prng.chance(0.8) ? 5_000 : 12_000);
  const faults = drawFaults(prng, { chaosMs, nodes });
  const buggify = prng.chance(0.5) ? 0 : 0.1 + prng.float() * 0.4;
  const plan = { seed, knobs, nodes, voters: layout.voters, settings, topics, workload, faults, chaosMs, buggify };
  const ofStreams = new Prng(seed ^ 0x7374726d);
  if (seed >= firstStreamsSeed && seed < firstLaterSeed) return withScenario(ofStreams, plan, streamsScenarios);
  const ofLater = new Prng(seed ^ 0x64757489);
  if (ofLater.chance(deliveredLaterChance) || seed >= firstLaterSeed) return withScenario(ofLater, plan, laterScenarios);
  const ofQuorum = new Prng(seed ^ 0x71756f72);
  if (ofQuorum.chance(quorumScenarioChance)) return withQuorumScenario(ofQuorum, plan);
  if (ofMoves.chance(moveScenarioChance)) return withScenario(ofMoves, plan, moveScenarios);
  const ofMembers = new Prng(seed ^ 0x6d656d62);
  if (ofMembers.chance(memberScenarioChance)) return withScenario(ofMembers, plan, memberScenarios);
  if (ofTransactions.chance(transactionScenarioChance)) return withScenario(ofTransactions, plan, transactionScenarios);
  const ofStorage = new Prng(seed ^ 0x73746f72);
  if (ofStorage.chance(storageScenarioChance)) return withStorageScenario(ofStorage, plan);
  const ofCompaction = new Prng(seed ^ 0x636d7063);
  if (ofCompaction.chance(compactionScenarioChance)) return withScenario(ofCompaction, plan, compactionScenarios);
  const ofIsr = new Prng(seed ^ 0x69737263);
  if (ofIsr.chance(isrScenarioChance)) return withIsrScenario(ofIsr, plan);
  if (prng.chance(scenarioChance)) return withScenario(prng, plan);
  const later = new Prng(seed ^ 0x6c736368);
  if (later.chance(laterScenarioChance)) return withScenario(later, plan, extraScenarios);
  const ofReplicas = new Prng(seed ^ 0x7265706c);
  if (ofReplicas.chance(replicationScenarioChance)) return withScenario(ofReplicas, plan, replicationScenarios);
  const ofDisks = new Prng(seed ^ 0x6469736b);
  if (ofDisks.chance(diskScenarioChance)) return withScenario(ofDisks, plan, diskScenarios);
  const last = new Prng(seed ^ 0x6c617374);
  if (last.chance(lastScenarioChance)) return withScenario(last, plan, lastScenarios);
  const ofEpochs = new Prng(seed ^ 0x65706f63);
  if (ofEpochs.chance(epochScenarioChance)) return withScenario(ofEpochs, plan, epochScenarios);
  const ofDuplicates = new Prng(seed ^ 0x6475706c);
  if (ofDuplicates.chance(duplicateScenarioChance)) return withScenario(ofDuplicates, plan, duplicateScenarios);
  const withoutScenario = withLogins(new Prng(seed ^ 0x6c6f6769), plan);
  const ofAssigned = new Prng(seed ^ 0x61736764);
  if (withoutScenario !== plan) return withoutScenario;
  const ofShares = new Prng(seed ^ 0x73686172);
  if (ofShares.chance(shareScenarioChance)) return withScenario(ofShares, plan, shareScenarios);
  if (!ofAssigned.chance(assignedScenarioChance)) return plan;
  return withScenario(ofAssigned, plan, ofStreams.chance(streamsScenarioChance) ? streamsScenarios : assignedScenarios);
}

/** Seeds at or above this value always run a delayed-delivery scenario, so that a batch can focus on that feature. */
export const firstLaterSeed = 4_000_000_000;
/** Seeds from this value up to `firstLaterSeed` always run a streams group. */
const firstStreamsSeed = 3_900_000_000;
/** The probability that any other seed runs a delayed-delivery scenario. */
const deliveredLaterChance = 0.04;
/** The probability that a run uses one of the general-purpose scenarios in scenarios.ts. */
const scenarioChance = 0.5;
/** The probability that a run uses a scenario that tests the metadata quorum's log and elections. */
const quorumScenarioChance = 0.04;
/** The probability that consumers fetch from the replica in their rack. Each node is its own rack. */
const racksChance = 0.08;
const rackAware = { 'replica.selector.class': 'rack-aware' };
/** The probability that the workload reassigns partitions. */
const moverChance = 0.1;
/** The probability of a reassignment scenario. */
const moveScenarioChance = 0.04;
/** The probability of a scenario in which voters and brokers join and leave. */
const memberScenarioChance = 0.05;
/** The probability that the workload includes transactions. */
const transactionsChance = 0.12;
/** The probability of a transaction scenario. */
const transactionScenarioChance = 0.06;
/** The probability of picking one of `extraScenarios`, if the run has no scenario yet. */
const laterScenarioChance = 0.12;
/** The probability of a scenario that tests the state of a disk after a crash. */
const storageScenarioChance = 0.03;
/** The probability of a compaction scenario. */
const compactionScenarioChance = 0.03;
/** The probability of an ISR change scenario. */
const isrScenarioChance = 0.02;
/** The probability of picking a replication scenario, if the run has no scenario yet. */
const replicationScenarioChance = 0.15;
/** The probability of picking a scenario with a slow, failing or full disk, if the run has no scenario yet. */
const diskScenarioChance = 0.12;

/** The probability of picking one of `lastScenarios`, if the run has no scenario yet. */
const lastScenarioChance = 0.2;
/** The probability of picking a scenario with uncheckpointed leader epochs, if the run has no scenario yet. */
const epochScenarioChance = 0.2;
/** The probability of picking a scenario with duplicate node ids, if the run has no scenario yet. */
const duplicateScenarioChance = 0.2;
/** The probability that a run with no scenario and no authentication gets a share group scenario. */
const shareScenarioChance = 0.5;
/** The probability that any remaining run gets a KIP-848 consumer group scenario. */
const assignedScenarioChance = 0.8;
/** The probability that a KIP-848 consumer group scenario uses a streams group instead. */
const streamsScenarioChance = 0.3;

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

const stillWorkload: WorkloadPlan = {
  idempotentSenders: 1,
  plainSenders: 0,
  hastySenders: 0,
  weakSenders: 0,
  readers: 1,
  groupMembers: 0,
  groupChurnMs: 0,
  hasStaticMembers: false,
  roughMembers: 0,
  hasEndObserver: false,
  hasCommitter: false,
  hasAdmin: false,
  mayElectUnclean: false,
  hasTenant: false,
  hasTrimmer: false,
  hasProber: false,
  hasRepeater: false,
  hasSeeker: false,
  pauseMs: 50,
  maxBurst: 3,
  maxRecords: 200,
  compression: 0,
  recordBytes: 50,
};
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
    rpc: { loss: sometimesUpTo(prng, 0.3), duplicates: sometimesUpTo(prng, 0.5), reordering: sometimesUpTo(prng, 0.3) },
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

/**
 * Generates a random workload. The newer workload fields take their values from a separate random number generator, `later`, so
 * that adding a field does not change the values of the older fields for a given seed.
 */
function drawWorkload(prng: Prng, later: Prng): WorkloadPlan {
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
    hasRepeater: later.chance(0.4),
    hasSeeker: later.chance(0.3),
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
