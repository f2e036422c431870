/** Pauses and resumes a queue, through a config of its share group. */
import { queueNames } from '@jackdaw/protocol';
import { alterConfigs } from '../admin/configs.ts';
import { isJackdawCluster } from '../admin/features.ts';
import { findTopic } from '../admin/find-topic.ts';
import type { Cluster } from '../cluster.ts';
import { findQueues } from './find-queues.ts';
import { needsJackdaw, unknownQueue } from './queue-error.ts';
import { pausedKey } from './queue-plan.ts';

/** Resolves once the change is committed. Each partition's leader applies it a moment later. */
export async function setQueuePaused(cluster: Cluster, name: string, isPaused: boolean): Promise<void> {
  const { topic, groupId } = queueNames(name);
  if ((await findTopic(cluster, topic)) === null) throw unknownQueue(name);
  if (!(await cluster.retrying(() => isJackdawCluster(cluster), { what: 'describe the features' }))) {
    throw needsJackdaw(isPaused ? 'pausing a queue' : 'resuming a queue');
  }
  if ((await findQueues(cluster, [name]))[0] === false) throw unknownQueue(name);
  const { error } = await alterConfigs(cluster, { type: 'group', name: groupId }, [
    isPaused ? { key: pausedKey, operation: 'set', value: 'true' } : { key: pausedKey, operation: 'delete', value: null },
  ]);
  if (error !== undefined) throw error;
}
