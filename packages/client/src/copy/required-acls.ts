/** Finds all the ACLs that a user lacks for a copy, so that the copy can list them before it changes anything. */
import { AclOperation, apis, ErrorCode } from '@jackdaw/protocol';
import { createTopics } from '../admin/topics.ts';
import type { Cluster } from '../cluster.ts';
import { KafkaError } from '../errors.ts';
import { CopyError } from './copy-error.ts';
import type { ClusterTopic } from './copy-params.ts';

type Operation = keyof typeof AclOperation;

/** `name` is the copy's group id and transactional id. */
export async function expectAcls(source: ClusterTopic, target: ClusterTopic, name: string): Promise<void> {
  const { cluster } = target;
  const missing = [
    await missingOnTopic(source, ['READ', 'DESCRIBE_CONFIGS'], 'source'),
    await missingOnTopic(target, ['READ', 'WRITE', 'DESCRIBE_CONFIGS'], 'target'),
    (await canUseGroup(cluster, name)) ? null : `READ on group ${name}`,
    (await canUseTransactionalId(cluster, name)) ? null : `WRITE on transactional id ${name}`,
  ].filter((text) => text !== null);
  if (missing.length > 0) throw new CopyError('MISSING_ACLS', `the copy needs these ACLs: ${missing.join('; ')}`);
}

async function missingOnTopic(
  { cluster, topic }: ClusterTopic,
  operations: readonly Operation[],
  role: 'source' | 'target',
): Promise<string | null> {
  const request = { topics: [{ name: topic }], allowAutoTopicCreation: false, includeTopicAuthorizedOperations: true };
  const { topics } = await cluster.retrying(() => cluster.callAny(apis.metadata, request), { what: `describe topic ${topic}` });
  const errorCode = topics[0]?.errorCode;
  // The value is negative if the broker does not report the operations.
  const allowed = errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED ? 0 : (topics[0]?.topicAuthorizedOperations ?? -1);
  const missing: string[] = operations.filter((operation) => allowed >= 0 && (allowed & (1 << AclOperation[operation])) === 0);
  if (role === 'target' && errorCode !== ErrorCode.NONE) {
    const [validated] = await createTopics(cluster, [{ name: topic, partitions: 1 }], { validateOnly: true });
    if (validated?.error?.code === ErrorCode.TOPIC_AUTHORIZATION_FAILED) missing.push('CREATE');
  }
  return missing.length === 0 ? null : `${missing.join(', ')} on the ${role} topic ${topic}`;
}

/** A heartbeat needs the same ACL as a commit, and has no effect if its member is unknown. */
function canUseGroup(cluster: Cluster, groupId: string): Promise<boolean> {
  return isAuthorized(cluster, ErrorCode.GROUP_AUTHORIZATION_FAILED, async () => {
    const draft = { groupId, generationId: -1, memberId: '', groupInstanceId: null };
    return (await cluster.callNode(await cluster.coordinatorOf('group', groupId), apis.heartbeat, draft)).errorCode;
  });
}

/** Ending a transaction needs the same ACL as starting one, and has no effect without a producer id. */
function canUseTransactionalId(cluster: Cluster, transactionalId: string): Promise<boolean> {
  return isAuthorized(cluster, ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, async () => {
    const draft = { transactionalId, producerId: -1, producerEpoch: -1, committed: false };
    return (await cluster.callNode(await cluster.coordinatorOf('transaction', transactionalId), apis.endTxn, draft)).errorCode;
  });
}

async function isAuthorized(cluster: Cluster, deniedCode: ErrorCode, probe: () => Promise<number>): Promise<boolean> {
  try {
    const code = await cluster.retrying(probe, { what: "find the coordinators that store the copy's progress" });

    return code !== deniedCode;
  } catch (error) {
    if (error instanceof KafkaError && error.code === deniedCode) return false;
    throw error;
  }
}
