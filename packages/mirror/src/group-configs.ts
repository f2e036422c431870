/**
 * Copies the configs of groups. Without them, a share group would read aborted records and drop the ones that it rejects, and a
 * queue would skip its waiting jobs.
 */
import { describeConfigs, KafkaError, type Cluster } from '@jackdaw/client';
import { deadLetterTopicKey, ErrorCode, queueNames, queueRevisionKey, queueRoleKey } from '@jackdaw/protocol';
import type { MirrorDefinition } from './definition.ts';
import type { SelectedGroup } from './group-listing.ts';
import { isExcluded } from './names.ts';
import type { Problems } from './problems.ts';
import type { TargetCluster } from './target.ts';
import { readCatalog } from './topic-catalog.ts';
import { settingChanges } from './topic-settings.ts';

interface GroupContext {
  readonly source: Cluster;
  readonly target: TargetCluster;
  readonly definition: MirrorDefinition;
  readonly problems: Problems;
}

const shareKeys = /^(share|errors)\./;

/**
 * Copies the configs of a group other than a queue's. `copiedKeys` are the configs that this broker has copied so far. Only those
 * are deleted when the source deletes them, because an operator may have prepared others in this cluster.
 */
export async function syncGroupConfigs(context: GroupContext, group: SelectedGroup, copiedKeys: Set<string>): Promise<void> {
  const { source, target, definition, problems } = context;
  const { groupId } = group;
  if (!group.mayHaveConfigs && copiedKeys.size === 0) return;
  const what = `cannot copy the configs of group ${groupId}`;
  await problems.attempt('group-config', groupId, what, async () => {
    const desired = await sourceOverrides(source, groupId);
    const before = target.groupSettings(groupId);
    if (definition.prefix !== '' && desired.delete(deadLetterTopicKey) && !before.has(deadLetterTopicKey)) {
      problems.add(
        'group-config',
        groupId,
        `${what}: the prefix renames its dead-letter topic, so set ${deadLetterTopicKey} here`,
      );
    }
    for (const key of desired.keys()) copiedKeys.add(key);
    const changes = settingChanges(new Map([...before].filter(([key]) => copiedKeys.has(key))), desired);
    if (changes.size === 0) return;
    try {
      await target.changeGroup(groupId, changes);
    } catch {
      // One value that this cluster rejects must not keep the others from being copied.
      for (const change of changes) {
        await problems.attempt('group-config', groupId, what, () => target.changeGroup(groupId, new Map([change])));
      }
    }
  });
}

/**
 * Whether a group without offsets has configs that the mirror must copy. No topic is known to belong to such a group, so it moves
 * with every selection of topics, unless it is the group of a queue.
 */
export async function isPreparedGroup(source: Cluster, { groupId, mayHaveConfigs }: SelectedGroup): Promise<boolean> {
  if (!mayHaveConfigs) return false;
  return (await readCatalog(source, [groupId])).get(groupId)?.get(queueRoleKey) !== 'jobs';
}

/** Copies the configs of a queue's group, even before its first worker has created the group. */
export async function syncQueueGroup({ source, target, definition, problems }: GroupContext, queue: string): Promise<void> {
  const { groupId, deadLetterTopic } = queueNames(queue);
  const reportLoss = (reason: string): void =>
    problems.add('job-states', queue, `the settings and job states of queue ${queue} are not copied, because ${reason}`);
  if (definition.prefix !== '') return reportLoss('the prefix renames its topics');
  if (isExcluded(groupId, definition.groups)) return reportLoss('its group is excluded');
  if (!definition.copiesOffsets) {
    problems.add(
      'job-states',
      queue,
      `the job states of queue ${queue} are not copied, because consumer.offset.sync.enable is false`,
    );
  }
  const isCopied = ([key]: readonly [string, string]): boolean => shareKeys.test(key) || key === queueRevisionKey;
  const localSettings = (): Map<string, string> => new Map([...target.groupSettings(groupId)].filter(isCopied));
  await problems.attempt('group-config', groupId, `cannot copy the configs of the group of queue ${queue}`, async () => {
    if (localSettings().size === 0) {
      // Set the essential configs first, so that a forced promotion loses no jobs even if the source's cannot be copied.
      const essentials = new Map([
        ['share.auto.offset.reset', 'earliest'],
        [deadLetterTopicKey, deadLetterTopic],
        ['errors.deadletterqueue.copy.record.enable', 'true'],
      ]);
      await target.changeGroup(groupId, essentials);
    }
    const desired = new Map([...(await sourceOverrides(source, groupId))].filter(isCopied));
    // A queue that is being created, deleted or restored at the source has no group configs.
    if (desired.size === 0 || target.topic(queue)?.copy?.state === 'promoted') return;
    const changes = settingChanges(localSettings(), desired);
    if (changes.size > 0) await target.changeGroup(groupId, changes);
  });
}

/** Returns a group's config overrides. Rejects if they cannot be described, unless the cluster has no group configs at all. */
export async function groupOverrides(cluster: Cluster, groupId: string): Promise<Map<string, string>> {
  const [described] = await describeConfigs(cluster, [{ type: 'group', name: groupId }]);
  // Kafka before 4.0 rejects the resource type.
  if (described?.error !== undefined && described.error.code !== ErrorCode.INVALID_REQUEST) throw described.error;
  return new Map(
    (described?.entries ?? []).flatMap(({ name, value, source }) =>
      source === 'group' && value !== null ? [[name, value]] : [],
    ),
  );
}

async function sourceOverrides(source: Cluster, groupId: string): Promise<Map<string, string>> {
  try {
    return await groupOverrides(source, groupId);
  } catch (error) {
    if (!(error instanceof KafkaError && error.code === ErrorCode.GROUP_AUTHORIZATION_FAILED)) throw error;
    throw new KafkaError(error.code, "the mirror's user needs DESCRIBE_CONFIGS on that group in the source cluster");
  }
}
