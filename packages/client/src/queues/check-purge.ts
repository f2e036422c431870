/** Stops a purge before its first step if one of the queue's topics is protected. */
import { apis, purgeScopes, queueNames, shareRecordActions } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess } from '../errors.ts';
import type { TopicMetadata } from '../metadata.ts';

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
