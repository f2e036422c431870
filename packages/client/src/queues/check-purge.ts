/** Stops a purge or a deletion before its first step if one of the queue's topics is protected. */
import { apis, ErrorCode, purgeScopes, queueNames, shareRecordActions } from '@jackdaw/protocol';
import { describeConfigs } from '../admin/configs.ts';
import type { Cluster } from '../cluster.ts';
import { expectSuccess, KafkaError } from '../errors.ts';
import type { TopicMetadata } from '../metadata.ts';

const protectedKey = 'jackdaw.protected';

/** Asks a broker whether the ACLs and the topics' protection allow a purge. It needs READ on the job topic and the group. */
export async function checkPurge(cluster: Cluster, jobs: TopicMetadata, scope: keyof typeof purgeScopes): Promise<void> {
  const allJobs = { partitionIndex: 0, firstOffset: 0, lastOffset: Number.MAX_SAFE_INTEGER };
  const draft = {
    ...allJobs,
    groupId: queueNames(jobs.name).groupId,
    topicId: jobs.topicId,
    action: shareRecordActions.indexOf('remove'),
    validateOnly: true,
    purgeScope: purgeScopes[scope],
  };
  const check = async (): Promise<void> => {
    const { errorCode, errorMessage } = await cluster.callAny(apis.alterShareRecords, draft);
    expectSuccess(errorCode, errorMessage);
  };
  await cluster.retrying(check, { what: `check the protection of queue ${jobs.name}` });
}

/**
 * Checks the topics' configs, which also works with brokers of release 0.6.0, whose `checkPurge` covers only the job topic.
 * Returns false if the user may not describe some of them.
 */
export async function expectUnprotected(cluster: Cluster, topics: readonly string[]): Promise<boolean> {
  const resources = topics.map((name) => ({ type: 'topic', name }) as const);
  const described = await describeConfigs(cluster.probing(), resources, { keys: [protectedKey] });
  const names = topics.filter(
    (_, i) => described[i]?.entries.some(({ name, value }) => name === protectedKey && value?.toLowerCase() === 'true') === true,
  );
  if (names.length === 0) return !described.some(({ error }) => error?.code === ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  throw protectedQueueError(names);
}

export function protectedQueueError(protectedTopics: readonly string[]): KafkaError {
  const remedy = `To allow it, first set ${protectedKey}=false on ${protectedTopics.join(', ')}.`;
  return new KafkaError(ErrorCode.POLICY_VIOLATION, `The queue has a protected topic, so nothing was changed. ${remedy}`);
}
