/**
 * Stands in for tiered storage on a broker that has no store. If the cluster has tiered topics anyway, this broker keeps their
 * local records, returns retriable errors for the others, and reports the problem.
 */
import type { MetadataImage } from '@jackdaw/metadata';
import type { BrokerFeature } from '../host/broker-feature.ts';

const warning =
  'the cluster has tiered topics, but this broker can neither read their tiered records nor delete their local ones: set ' +
  'remote.log.storage.system.enable=true and jackdaw.store.url';

export function missingTier(image: () => MetadataImage, warn: (message: string) => void): BrokerFeature {
  const warnings = (): string[] => (image().tiers.active.size > 0 ? [warning] : []);
  return {
    warnings,
    tierFaults: () => (image().tiers.active.size > 0 ? [{ cause: 'not_configured', reason: 'its config has no tier' }] : []),
    onMetadata: ({ tiersChanged }) => {
      if (tiersChanged) for (const message of warnings()) warn(message);
    },
  };
}
