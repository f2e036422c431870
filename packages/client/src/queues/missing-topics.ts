/** Finds the topics that a queue has lost, for example to `topic delete`. */
import { apis, deadLetterTopicKey, ErrorCode, queueNames, redriveLogOf } from '@jackdaw/protocol';
import { describeConfigs } from '../admin/configs.ts';
import { describeTopics } from '../admin/topics.ts';
import type { Cluster } from '../cluster.ts';
import { UnsupportedError } from '../errors.ts';

/** A topic that the user may not describe does not count as missing. */
export async function findMissingTopics(cluster: Cluster, queue: string): Promise<string[]> {
  const { topic, scheduleTopic, deadLetterTopic, groupId } = queueNames(queue);
  const described = await describeTopics(cluster.probing(), [scheduleTopic, deadLetterTopic, redriveLogOf(deadLetterTopic)]);
  const missing = described.filter(({ error }) => error?.code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION).map(({ name }) => name);
  if (missing.length === 0 || !(await hasQueueSettings(cluster, topic))) return [];
  const [group] = await describeConfigs(cluster.probing(), [{ type: 'group', name: groupId }], { keys: [deadLetterTopicKey] });
  const usesDefault = (group?.entries[0]?.value?.trim() ?? deadLetterTopic) === deadLetterTopic;
  return usesDefault ? missing : missing.filter((name) => name === scheduleTopic);
}

/** False for an ordinary topic that a share group reads, which never had the other topics. */
async function hasQueueSettings(cluster: Cluster, topicName: string): Promise<boolean> {
  try {
    const ask = () => cluster.callAny(apis.describeDeduplication, { topicName });
    const { windowMs, checksRedrives } = await cluster.retrying(ask, { what: `describe topic ${topicName}` });
    return checksRedrives || windowMs > 0;
  } catch (error) {
    if (error instanceof UnsupportedError) return false;
    throw error;
  }
}
