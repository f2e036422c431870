/**
 * Scenarios for a share group (KIP-932). Partition leaders and share coordinators crash at various steps of a delivery, pause,
 * are isolated, or experience clock jumps.
 *
 * The scenarios have their own random number generator, so that they do not change the plans of runs that do not use them.
 */
import type { Prng } from '@jackdaw/base';
import { pick } from '../faults/context.ts';
import { fastFailover, busy, redundant, faultsOf, topicsOf, type Scenario } from './scenarios.ts';

/** Returns share group settings with intervals short enough for a simulated run. */
function settingsOf(prng: Prng): Record<string, string> {
  return {
    ...fastFailover,
    ...redundant,
    'group.share.min.heartbeat.interval.ms': '50',
    'group.share.heartbeat.interval.ms': pick(prng, ['100', '300']),
    'group.share.min.session.timeout.ms': '500',
    'group.share.session.timeout.ms': pick(prng, ['1500', '3000']),
    'group.share.assignment.interval.ms': pick(prng, ['0', '100']),
    'group.share.min.record.lock.duration.ms': '1000',
    'group.share.record.lock.duration.ms': pick(prng, ['1000', '3000']),
    'group.share.max.delivery.count.limit': '25',
    'group.share.partition.max.record.locks': pick(prng, ['100', '2000']),
    'share.coordinator.state.topic.num.partitions': '2',
    'share.coordinator.snapshot.update.records.per.snapshot': pick(prng, ['0', '3', '500']),
    'share.coordinator.write.timeout.ms': pick(prng, ['500', '5000']),
  };
}

const workers = (prng: Prng) => ({
  ...busy,
  maxRecords: 120,
  groupMembers: 0,
  roughMembers: 0,
  hasTrimmer: false,
  transactors: 0,
  copiers: 0,
  shareWorkers: prng.between(2, 4),
  deliveryCountLimit: pick(prng, [5, 25, 25]),
  hasDeadLetters: prng.chance(0.6),
});

const killedInDelivery: Scenario = (prng) => ({
  faults: faultsOf(
    prng,
    [600, 1_300, 2_000, 2_700, 3_400].map((atMs) => ['kill-in-delivery', 'leader', atMs, atMs + 400, 300] as const),
  ),
  settings: settingsOf(prng),
  topics: topicsOf(prng, 3, 2),
  workload: workers(prng),
  isAlone: true,
});

const wrongClocks: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['clock-jump', 'leader', 600, 900],
    ['pause', 'leader', 1_200, 1_600, prng.between(300, 1_500)],
    ['clock-jump', 'any', 1_800, 2_200],
    ['kill-in-delivery', 'leader', 2_400, 2_800, 300],
    ['pause', 'any', 3_200, 3_500, prng.between(300, 1_200)],
  ]),
  settings: settingsOf(prng),
  topics: topicsOf(prng, 3, 2),
  workload: workers(prng),
  isAlone: true,
});

const partedLeaders: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['isolate', 'leader', 600, 900, 900],
    ['client-cut', 'any', 1_300, 1_700, 700],
    ['stop', 'leader', 2_000, 2_300, 300],
    ['isolate', 'any', 2_600, 2_900, 600],
    ['kill-in-delivery', 'leader', 3_200, 3_500, 300],
  ]),
  settings: settingsOf(prng),
  topics: topicsOf(prng, 3, 2),
  workload: workers(prng),
  isBuggy: prng.chance(0.5),
});

export const shareScenarios: readonly Scenario[] = [killedInDelivery, wrongClocks, partedLeaders];
