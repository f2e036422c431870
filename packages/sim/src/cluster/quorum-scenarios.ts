/**
 * Scenarios that each trigger one rare situation in the metadata quorum. They use few clients, because they focus on the
 * quorum's log.
 */
import type { Prng } from '@jackdaw/base';
import { fastFailover, busy, redundant, faultsOf, planWith, topicsOf, type Scenario } from './scenarios.ts';
import type { RunPlan } from './plan.ts';

export function withQuorumScenario(prng: Prng, plan: RunPlan): RunPlan {
  return planWith(prng, plan, scenarios[prng.below(scenarios.length)] as Scenario);
}

/** Fault injection points that limit each Raft append to one entry, and discard all log entries that a snapshot covers. */
const always = ['raft: one entry in each append', 'broker: no entries kept behind a snapshot'];
const quiet = {
  ...busy,
  plainSenders: 0,
  hasRepeater: false,
  hasSeeker: false,
  groupMembers: 0,
  roughMembers: 0,
  hasCommitter: false,
};
const settings = { ...fastFailover, ...redundant, 'broker.session.timeout.ms': '5000' };

/** Voters lose power right after granting a vote. This scenario and the next are used by extra-scenarios.ts. */
export const cutVoters: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['cut-voter', 'controller', 200, 500],
    ['cut-voter', 'controller', 1_700, 2_000],
    ['cut-voter', 'controller', 3_200, 3_500],
  ]),
  settings,
  topics: topicsOf(prng, 3),
  workload: quiet,
});

export const failuresInStops: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['fail-in-stop', 'controller', 200, 500, 1_500],
    ['fail-in-stop', 'controller', 2_300, 2_600, 1_500],
  ]),
  settings,
  topics: topicsOf(prng, 3),
  workload: quiet,
});

const scenarios: readonly Scenario[] = [
  (prng) => ({
    faults: faultsOf(prng, [
      ['lone-leader', 'controller', 200, 500],
      ['kill', 'any', 2_200, 2_500],
      ['lone-leader', 'controller', 2_600, 2_900],
    ]),
    settings: { ...settings, 'metadata.log.max.record.bytes.between.snapshots': String(prng.between(20, 300)) },
    topics: topicsOf(prng, 3),
    workload: quiet,
    always,
  }),
  (prng) => ({
    faults: faultsOf(prng, [
      // Keep the leader down until the other two have elected a successor.
      ['half-told', 'controller', 200, 400, 1_300],
      ['half-told', 'controller', 2_300, 2_500, 1_300],
    ]),
    settings,
    topics: topicsOf(prng, 3),
    workload: quiet,
    always,
  }),
  (prng) => ({
    faults: faultsOf(prng, [['late-grant', 'controller', 200, 600]]),
    settings: { ...settings, 'controller.quorum.election.timeout.ms': '300' },
    topics: topicsOf(prng, 3),
    workload: quiet,
  }),
];
