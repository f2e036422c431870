/**
 * Copies the configs of a job queue's share group. Without them, the promoted queue would skip its waiting jobs and drop the
 * ones that fail.
 */
import { describeConfigs, type Cluster } from '@jackdaw/client';
import { deadLetterTopicKey, ErrorCode, queueNames, queueRevisionKey } from '@jackdaw/protocol';
import type { MirrorDefinition } from './definition.ts';
import { isSelected } from './names.ts';
import type { Problems } from './problems.ts';
import type { TargetCluster } from './target.ts';
import { settingChanges } from './topic-settings.ts';

interface QueueContext {
  readonly source: Cluster;
  readonly target: TargetCluster;
  readonly definition: MirrorDefinition;
  readonly problems: Problems;
}

const shareKeys = /^(share|errors)\./;

/** A failure is reported as a problem of the topic, so that an orderly promotion waits. */
export async function syncQueueGroup({ source, target, definition, problems }: QueueContext, queue: string): Promise<void> {
  const { groupId, deadLetterTopic } = queueNames(queue);
  // With a prefix, the topics do not have the names that the configs refer to.
  if (definition.prefix !== '' || !isSelected(groupId, { included: ['*'], excluded: definition.groups.excluded })) return;
  const isCopied = (key: string): boolean => shareKeys.test(key) || key === queueRevisionKey;
  const localSettings = (): Map<string, string> => new Map([...target.groupSettings(groupId)].filter(([key]) => isCopied(key)));
  await problems.attempt('topic', queue, `cannot copy the configs of the group of queue ${queue}`, async () => {
    if (localSettings().size === 0) {
      // Set the essential configs first, so that a forced promotion loses no jobs even if the source's cannot be copied.
      const essentials = new Map([
        ['share.auto.offset.reset', 'earliest'],
        [deadLetterTopicKey, deadLetterTopic],
        ['errors.deadletterqueue.copy.record.enable', 'true'],
      ]);
      await target.changeGroup(groupId, essentials);
    }
    const [described] = await describeConfigs(source, [{ type: 'group', name: groupId }]);
    if (described?.error?.code === ErrorCode.GROUP_AUTHORIZATION_FAILED)
      throw new Error("the mirror's user needs DESCRIBE_CONFIGS on that group in the source cluster");
    if (described?.error !== undefined) throw described.error;
    const desired = new Map<string, string>();
    for (const { name, value, source: level } of described?.entries ?? []) {
      if (level === 'group' && value !== null && isCopied(name)) desired.set(name, value);
    }
    // A queue that is being created, deleted or restored at the source has no group configs.
    if (desired.size === 0 || target.topic(queue)?.copy?.state === 'promoted') return;
    const changes = settingChanges(localSettings(), desired);
    if (changes.size > 0) await target.changeGroup(groupId, changes);
  });
}
