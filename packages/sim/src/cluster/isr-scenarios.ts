/**
 * A scenario in which leaders are slow to learn the outcome of their ISR changes. Followers repeatedly fall behind, and both
 * controller responses and quorum messages are lost.
 */
import type { Prng } from '@jackdaw/base';
import { fastFailover, busy, faultsOf, planWith, type Scenario } from './scenarios.ts';
import type { RunPlan } from './plan.ts';

export function withIsrScenario(prng: Prng, plan: RunPlan): RunPlan {
  return planWith(prng, plan, lostResponses);
}

const rounds = [0, 1, 2, 3, 4, 5, 6, 7];
const everyMs = 450;

const lostResponses: Scenario = (prng) => ({
  faults: faultsOf(
    prng,
    rounds.flatMap((round) => [
      ['slow-link', 'follower', 250 + everyMs * round, 350 + everyMs * round, 300] as const,
      ['pause', 'follower', 350 + everyMs * round, 450 + everyMs * round, 300] as const,
    ]),
  ),
  settings: {
    ...fastFailover,
    'controller.quorum.election.timeout.ms': '1000',
    'broker.session.timeout.ms': '5000',
    'replica.lag.time.max.ms': '200',
    'min.insync.replicas': '1',
  },
  topics: [{ name: 't1', partitions: 4, replicationFactor: 3, minInsyncReplicas: 1, configs: {} }],
  workload: busy,
  isBuggy: true,
  rpc: { loss: 0.3, duplicates: 0, reordering: 0 },
});
