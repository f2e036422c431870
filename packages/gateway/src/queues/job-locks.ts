/** Changes the locks of jobs at their partition's leader, and follows the leader if it moves. */
import {
  KafkaError,
  queueNames,
  updateShareLocks,
  type Cluster,
  type LockRequest,
  type LockResult,
  type LockUpdate,
  type SharedPartition,
} from '@jackdaw/client';
import { expectDefined } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { GatewayHost } from '../host.ts';

export interface LockChange extends Pick<LockRequest, 'memberId' | 'previousMemberId' | 'lane'> {
  readonly sharePartition: SharedPartition;
  /** In ascending order of offset. */
  readonly updates: readonly LockUpdate[];
}

export interface ChangedLocks {
  /** One for each update. */
  readonly results: readonly LockResult[];
  readonly lockTimeoutMs: number;
}

/** A broker serves a connection's requests in order, and each acknowledgement waits for a write, so they use several lanes. */
const laneCount = 8;

/** Repeating an update is harmless, so this retries until the client's deadline. */
export function changeLocks(host: GatewayHost, cluster: Cluster, change: LockChange): Promise<ChangedLocks> {
  const { sharePartition, updates, lane = `job-locks-${(updates[0]?.offset ?? 0) % laneCount}`, ...members } = change;
  const { topic, partition } = sharePartition;
  const request = { ...members, groupId: queueNames(topic).groupId, partitions: [{ sharePartition, updates }], lane };
  const attempt = async (): Promise<ChangedLocks> => {
    const leader = host.cluster().topicByName(topic)?.partitions.get(partition)?.leader ?? -1;
    if (leader < 0) throw new KafkaError(ErrorCode.LEADER_NOT_AVAILABLE, `partition ${topic}-${partition} has no leader`);
    const { partitions, lockTimeoutMs } = await updateShareLocks(cluster, leader, request);
    const results = expectDefined(partitions[0], 'every partition of the request has a result');
    if (results instanceof KafkaError) throw results;
    return { results, lockTimeoutMs };
  };
  return cluster.retrying(attempt, { what: `update a job's lock in ${topic}-${partition}` });
}
