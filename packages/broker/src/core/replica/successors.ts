/** What a leader can tell about the election that would replace it: the brokers' health, and its likely successors. */
import type { NodeId } from '@jackdaw/base';
import { preferring, type MetadataImage } from '@jackdaw/metadata';
import type { PartitionLeader } from '@jackdaw/replication';

export function healthOf(image: MetadataImage, brokerId: NodeId): 'well' | 'sick' | 'silent' {
  const broker = image.brokers.get(brokerId);
  const reason = broker?.sideline?.reason;
  // A stopping broker is fenced as soon as it may go, but finishes its handovers first.
  if (broker === undefined || (broker.fenced && !broker.inControlledShutdown) || reason === 'silent') return 'silent';
  return reason === undefined || reason === 'operator' ? 'well' : 'sick';
}

/** Returns the connected followers among which the controller would choose. It elects the one that has the most records. */
export function likelySuccessors(image: MetadataImage, nodeId: NodeId, leader: PartitionLeader): readonly NodeId[] {
  const machine = image.brokers.get(nodeId)?.machine ?? null;
  const connected = leader.replicas.filter((id) => (leader.follower(id)?.openFetches ?? 0) > 0);
  const inSync = preferring(connected, (id) => leader.committedIsr.has(id));
  const admitted = preferring(inSync, (id) => image.isAdmittedBroker(id));
  return preferring(admitted, (id) => image.brokers.get(id)?.machine !== machine);
}
