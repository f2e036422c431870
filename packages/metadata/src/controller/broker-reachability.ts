/**
 * Tracks which brokers cannot connect to a recently started one yet, as reported in heartbeats. Such a broker gets leaderships
 * only if no other replica can take them. The reports are not replicated: a new controller gets them with the next heartbeats.
 */

import type { NodeId } from '@jackdaw/base';
import type { MetadataImage } from '../image.ts';
import type { BrokerHeartbeats } from './broker-heartbeats.ts';

export class BrokerReachability {
  /** For each broker, the brokers that it has not been able to connect to. Empty reports are not stored. */
  readonly #unreached = new Map<NodeId, readonly NodeId[]>();

  record(reporterId: NodeId, unreached: readonly NodeId[]): void {
    if (unreached.length > 0) this.#unreached.set(reporterId, unreached);
    else this.#unreached.delete(reporterId);
  }

  /** False if an admitted broker reports that it has not reached `brokerId`. */
  isReachable(image: MetadataImage, brokerId: NodeId): boolean {
    for (const [reporterId, unreached] of this.#unreached) {
      if (unreached.includes(brokerId) && image.isAdmittedBroker(reporterId)) return false;
    }
    return true;
  }

  /**
   * Returns the admitted brokers that have not connected to `brokerId` yet, including those that have not reported since it
   * registered.
   */
  awaitedBy(image: MetadataImage, brokerId: NodeId, heartbeats: BrokerHeartbeats): NodeId[] {
    const brokerEpoch = image.brokers.get(brokerId)?.brokerEpoch ?? -1;
    const hasReached = (id: NodeId): boolean =>
      heartbeats.metadataIndexOf(id) >= brokerEpoch && this.#unreached.get(id)?.includes(brokerId) !== true;
    return [...image.brokers.keys()].filter((id) => id !== brokerId && image.isAdmittedBroker(id) && !hasReached(id));
  }
}
