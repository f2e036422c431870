/**
 * Handles a leader that is isolated from both the controller and its followers, and so may already have been replaced (A26).
 *
 * In Kafka, its producers wait for their whole timeout and its consumers wait forever. Here, once the controller has been
 * silent for long enough to have moved the leadership, the broker redirects the producers that it cannot acknowledge and the
 * consumers that have read everything, so that they look up the leader again. Losing only the controller stops no client that can
 * still be served.
 */
import { Slices, type EventLoop } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { PartitionLeader } from '@jackdaw/replication';
import type { BrokerLifecycle } from '../quorum/broker-lifecycle.ts';
import type { ReplicaManager } from './replica-manager.ts';

interface ControllerContact extends Pick<EventLoop, 'clock'> {
  readonly lifecycle: Pick<BrokerLifecycle, 'hasMissedVerdict' | 'isCutOff' | 'isOutOfTouch' | 'sessionTimeoutMs'>;
}

interface Services extends ControllerContact {
  readonly replicas: ReplicaManager;
}

/** How long a leader that knows no controller waits for a follower. That outlasts an election in a healthy quorum. */
const cutOffLagMs = 3_000;

/** Whether no append to this partition can be acknowledged until the controller is reachable again. */
export function cannotAcknowledge({ clock, lifecycle }: ControllerContact, leader: PartitionLeader): boolean {
  if (lifecycle.hasMissedVerdict || (lifecycle.isCutOff && leader.isHeldUp(clock.monotonicMs(), cutOffLagMs))) return true;
  return lifecycle.isOutOfTouch && leader.isHeldUp(clock.monotonicMs(), lifecycle.sessionTimeoutMs);
}

/** Whether a newer leader may have records that this one does not. */
export function mayMissRecords({ lifecycle }: Services, leader: PartitionLeader): boolean {
  return lifecycle.isOutOfTouch && leader.replicas.length > 1;
}

/**
 * Whether a consumer that is ahead of this leader may have read from its successor. A silent broker is sidelined long before its
 * session expires.
 */
export function mayBeBehindConsumer({ lifecycle }: Services, leader: PartitionLeader | null): boolean {
  return leader !== null && leader.replicas.length > 1 && (lifecycle.isOutOfTouch || lifecycle.isCutOff);
}

/**
 * Fails the waiting producers that cannot be acknowledged. It runs in time slices, because there may be ten thousand
 * partitions.
 */
export async function failIsolatedProducers(services: Services & EventLoop): Promise<void> {
  if (!services.lifecycle.isOutOfTouch && !services.lifecycle.isCutOff) return;
  const slices = new Slices('producers of a broker that is cut off', services);
  for (const { leader } of services.replicas.partitions()) {
    if (slices.isOver) await new Promise<void>(slices.next);
    if (leader === null || leader.waitingProducers === 0 || !cannotAcknowledge(services, leader)) continue;
    leader.failWaiting(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }
}
