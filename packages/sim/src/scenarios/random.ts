/**
 * Scenarios that keep the random plan's nodes, environment and faults.
 */
import type { Prng } from '@jackdaw/base';
import { withDefaultTimeouts } from '../cluster/draw-settings.ts';
import type { RunPlan } from '../cluster/plan.ts';
import { loginSettings } from '../node/logins.ts';
import type { Scenario } from './scenario.ts';

export const plain: Scenario = { name: 'random/plain', reaches: [], draw: withSidelining };

/** The probability that SASL sessions expire, which forces clients to reauthenticate. */
const shortLoginsChance = 0.3;

/** Adds authentication, and ACLs that keep changing. */
export const logins: Scenario = {
  name: 'random/logins',
  reaches: [],
  draw: (prng, plan) => {
    const reauthentication = prng.chance(shortLoginsChance) ? { 'connections.max.reauth.ms': '1500' } : {};
    return withSidelining(prng, {
      ...plan,
      settings: { ...plan.settings, ...loginSettings, ...reauthentication },
      workload: { ...plan.workload, hasGuest: true },
    });
  },
};

/** Some runs get default timeouts, with which a verdict precedes fencing, and some an operator who sidelines brokers. */
function withSidelining(prng: Prng, plan: RunPlan): RunPlan {
  return {
    ...plan,
    settings: prng.chance(0.4) ? withDefaultTimeouts(plan.settings) : plan.settings,
    workload: { ...plan.workload, sidelinesBrokers: prng.chance(0.2) },
  };
}
