/** Reads the settings of a queue's share group, and finds those with which jobs would be lost. */
import { describeConfigs, queueNames, type Cluster } from '@jackdaw/client';

/** Kafka's default `share.delivery.count.limit`. */
export const defaultMaxAttempts = 5;

export interface GroupSettings {
  /** False if the user is not authorized to read the group's config. A worker can run without that permission. */
  readonly isKnown: boolean;
  readonly maxAttempts: number;
  /** Why the group can lose jobs, with the remedy. Null if it cannot. */
  readonly risk: string | null;
}

export async function readGroupSettings(cluster: Cluster, queue: string): Promise<GroupSettings> {
  const [described] = await describeConfigs(cluster, [{ type: 'group', name: queueNames(queue).groupId }]);
  if (described === undefined || described.error !== undefined)
    return { isKnown: false, maxAttempts: defaultMaxAttempts, risk: null };
  const valueOf = (key: string): string => described.entries.find(({ name }) => name === key)?.value ?? '';
  const risks = [
    ...(valueOf('share.auto.offset.reset') === 'latest' ? ['skips jobs that were added before its first worker started'] : []),
    ...(valueOf('errors.deadletterqueue.topic.name') === '' ? ['drops failed jobs, because it has no dead-letter topic'] : []),
    ...(valueOf('share.renew.acknowledge.enable') === 'false' ? ['cannot renew the locks of long jobs'] : []),
  ];
  return {
    isKnown: true,
    maxAttempts: Number(valueOf('share.delivery.count.limit')) || defaultMaxAttempts,
    risk: risks.length === 0 ? null : `The queue ${queue} ${risks.join(', and ')}. Run: jackdaw queue create ${queue}`,
  };
}
