/**
 * Scenarios that keep the random plan's nodes, environment and faults.
 */
import { loginSettings } from '../node/logins.ts';
import type { Scenario } from './scenario.ts';

export const plain: Scenario = { name: 'random/plain', reaches: [], draw: (_prng, plan) => plan };

/** The probability that SASL sessions expire, which forces clients to reauthenticate. */
const shortLoginsChance = 0.3;

/** Adds authentication, and ACLs that keep changing. */
export const logins: Scenario = {
  name: 'random/logins',
  reaches: [],
  draw: (prng, plan) => {
    const reauthentication = prng.chance(shortLoginsChance) ? { 'connections.max.reauth.ms': '1500' } : {};
    return {
      ...plan,
      settings: { ...plan.settings, ...loginSettings, ...reauthentication },
      workload: { ...plan.workload, hasGuest: true },
    };
  },
};
