/** The stored copy of the active controller's static `min.insync.replicas`, which replaces that of every node's config file. */

import { minIsrKey } from '@jackdaw/protocol';
import { storedNameOf } from './remembered-keys.ts';

/**
 * The cluster-wide config that holds the copy from `jackdaw.version` 8. Clients can neither see nor change it. Its value is a
 * number or one of `staticMinIsrStates`.
 */
export const staticMinIsrConfig = storedNameOf(minIsrKey);

export const staticMinIsrStates = {
  /** The controller's config file does not set `min.insync.replicas`. */
  unset: 'unset',
  /** The cluster keeps the former default of 1, because a higher minimum would stop writes to some partition. */
  upgrading: 'upgrading',
} as const;

/** Returns a node's static configs with the stored `min.insync.replicas` in place of its own. */
export function withStoredMinIsr(configs: ReadonlyMap<string, string>, stored: string | undefined): ReadonlyMap<string, string> {
  if (stored === undefined) return configs;
  const value = stored === staticMinIsrStates.unset ? undefined : stored === staticMinIsrStates.upgrading ? '1' : stored;
  if (value === configs.get(minIsrKey)) return configs;
  const replaced = new Map(configs);
  if (value === undefined) replaced.delete(minIsrKey);
  else replaced.set(minIsrKey, value);
  return replaced;
}
