/**
 * Scenarios in which brokers are sidelined: for a sick disk, for a broken link, for silence, or for no reason (A31).
 */
import type { Prng } from '@jackdaw/base';
import { withDefaultTimeouts } from '../cluster/draw-settings.ts';
import type { NodePlan, RunPlan } from '../cluster/plan.ts';
import type { FaultKind } from '../faults/actions.ts';
import { pick } from '../faults/context.ts';
import { busy, faultsOf, redundant, scripted, topicsOf, type Scenario } from './scenario.ts';

export const sickDisks: Scenario = {
  name: 'sidelining/sick-disk',
  reaches: ['controller: broker sidelined', 'controller: broker readmitted'],
  draw: (prng, plan) => {
    const settings = { ...plan.settings, 'log.dirs': pick(prng, ['/data', '/data,/more']) };
    return withSickBroker(prng, { ...plan, settings }, ['sick-disk']);
  },
};

export const brokenLinks: Scenario = {
  name: 'sidelining/broken-link',
  reaches: ['controller: broker sidelined'],
  draw: (prng, plan) => withSickBroker(prng, plan, ['broken-link', 'broken-link', 'slow-link']),
};

export const silentBrokers: Scenario = {
  name: 'sidelining/silence',
  reaches: ['controller: silent broker fenced'],
  draw: (prng, plan) => withSickBroker(prng, plan, ['pause', 'isolate', 'power-cut', 'one-way-in', 'one-way-out']),
};

/** One broker is sick for long enough to be sidelined. A second fault then hits the cluster while it has no spare replica. */
function withSickBroker(prng: Prng, random: RunPlan, kinds: readonly FaultKind[]): RunPlan {
  const plan = scripted(() => ({
    faults: faultsOf(prng, [
      [pick(prng, kinds), pick(prng, ['leader', 'controller'] as const), 200, 600, prng.between(5_000, 8_000)],
      [pick(prng, [...kinds, 'kill', 'stop'] as const), 'any', 4_000, 8_000],
    ]),
    settings: { ...redundant, 'controller.quorum.election.timeout.ms': '1000' },
    topics: topicsOf(prng, 3),
    workload: { ...busy, weakSenders: 1, pauseMs: 120, maxRecords: 500 },
    isControllerApart: prng.chance(0.2),
  }))(prng, random);
  return { ...plan, settings: withDefaultTimeouts(plan.settings), chaosMs: 9_000 };
}

/** The controller and an operator sideline healthy brokers, many of whose partitions cannot spare them. */
export const wrongVerdicts: Scenario = {
  name: 'sidelining/wrong-verdicts',
  reaches: [
    'controller: sidelined broker removed from an ISR',
    'controller: sidelined leader stays as a follower',
    'fault: an operator sidelines a broker',
  ],
  draw: (prng, random) => {
    const plan = scripted(() => ({
      faults: faultsOf(prng, [[pick(prng, ['kill', 'stop', 'power-cut'] as const), 'any', 1_000, 3_500]]),
      settings: redundant,
      topics: [
        { name: 't1', partitions: 3, replicationFactor: 3, minInsyncReplicas: prng.between(1, 2), configs: {} },
        { name: 't2', partitions: 1, replicationFactor: 3, minInsyncReplicas: 3, configs: {} },
        { name: 't3', partitions: 1, replicationFactor: 2, minInsyncReplicas: 1, configs: {} },
      ],
      workload: { ...busy, sidelinesBrokers: prng.chance(0.5), hasMover: prng.chance(0.4) },
    }))(prng, random);
    const siteKey = pick(prng, ['broker.rack', 'jackdaw.machine', null]);
    return { ...plan, nodes: siteKey === null ? plan.nodes : inTwoSites(plan.nodes, siteKey), wrongVerdicts: 0.15 };
  },
};

function inTwoSites(nodes: readonly NodePlan[], siteKey: string): NodePlan[] {
  return nodes.map((node) => ({ ...node, settings: { [siteKey]: `site-${node.id % 2}` } }));
}
