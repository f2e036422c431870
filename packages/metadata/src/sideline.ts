/**
 * The rules for sidelined brokers that the controller and partition leaders share.
 */

import type { NodeId } from '@jackdaw/base';
import type { MinIsrSetting } from '@jackdaw/protocol';
import type { MetadataImage } from './image.ts';
import type { PartitionRegistration } from './partition-registration.ts';

/**
 * Whether a partition's ISR is safe without the broker: it keeps two members and `minIsr`, and is not left in one rack or on one
 * machine if the broker is in another. A sidelined broker leaves the ISRs that can spare it, and may join all others (A31).
 *
 * Replicas that a reassignment is adding do not count, because cancelling it removes them. Nor does a sick broker
 * count toward sparing one that an operator has sidelined, so that the healthy one can replace it.
 */
export function canSpare(
  image: MetadataImage,
  partition: PartitionRegistration,
  brokerId: NodeId,
  minIsr: MinIsrSetting,
): boolean {
  const isByOperator = (id: NodeId): boolean => image.brokers.get(id)?.sideline?.reason === 'operator';
  const isSicker = (id: NodeId): boolean => isByOperator(brokerId) && image.isSidelined(id) && !isByOperator(id);
  const others = partition.isr.filter(
    (id) => id !== brokerId && image.isActiveBroker(id) && !partition.addingReplicas.includes(id) && !isSicker(id),
  );
  if (others.length < Math.max(2, minIsr === 'unset' ? 0 : minIsr)) return false;
  const keepsSpread = (siteOf: (id: NodeId) => unknown): boolean => {
    const sites = new Set(others.map(siteOf));
    return sites.size > 1 || sites.has(siteOf(brokerId));
  };
  return keepsSpread((id) => image.brokers.get(id)?.rack) && keepsSpread((id) => image.brokers.get(id)?.machine ?? id);
}
