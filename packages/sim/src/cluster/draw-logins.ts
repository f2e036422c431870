/**
 * Adds authentication and ACLs to runs that have no fault scenario. These choices come from a separate random number generator,
 * so that they do not change the other random values in a run's plan.
 */
import type { Prng } from '@jackdaw/base';
import { loginSettings } from '../node/logins.ts';
import type { RunPlan } from './plan.ts';

const loginsChance = 0.6;
/** The probability that SASL sessions expire, which forces clients to reauthenticate. */
const shortLoginsChance = 0.3;

export function withLogins(prng: Prng, plan: RunPlan): RunPlan {
  if (!prng.chance(loginsChance)) return plan;
  const reauthentication = prng.chance(shortLoginsChance) ? { 'connections.max.reauth.ms': '1500' } : {};
  return {
    ...plan,
    settings: { ...plan.settings, ...loginSettings, ...reauthentication },
    workload: { ...plan.workload, hasGuest: true },
  };
}
