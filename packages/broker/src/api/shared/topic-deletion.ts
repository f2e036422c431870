/** The checks that a broker makes before it forwards the deletion of topics: the ACLs, and then topic protection. */
import { authorizationErrorFor, clusterResourceName, type DeleteTopicsRequest, type ErrorCode } from '@jackdaw/protocol';
import { topicNameOf } from '../../core/replica/topic-lookup.ts';
import { to, type AccessGuard } from '../../core/security/access-guard.ts';
import type { BrokerServices } from '../dispatch/broker-services.ts';
import { findProtected } from './protected-topics.ts';

const deleteTopic = to('DELETE', 'TOPIC');
const deleteInCluster = to('DELETE', 'CLUSTER');
const describeTopic = to('DESCRIBE', 'TOPIC');

export const topicDeletionActions = [deleteTopic, describeTopic, deleteInCluster];

type Targets = DeleteTopicsRequest['topics'];
type RejectedTarget = Targets[number] & { readonly errorCode: ErrorCode; readonly errorMessage?: string | null };

export async function checkTopicDeletion(
  broker: BrokerServices,
  targets: Targets,
  access: AccessGuard,
): Promise<{ allowed: Targets; rejected: RejectedTarget[] }> {
  const { allowed, rejected } = permitted(broker, targets, access);
  const protectionErrors = await findProtected(broker, allowed, (protection, { name, topicId }) =>
    protection.checkDeletion(topicNameOf({ name: name ?? '', topicId }, broker) ?? ''),
  );
  for (const [target, error] of protectionErrors) rejected.push({ ...target, ...error });
  return { allowed: allowed.filter((target) => !protectionErrors.has(target)), rejected };
}

/**
 * Splits the targets by authorization, like Kafka's `ControllerApis.deleteTopics`. A client needs DESCRIBE to learn that a
 * topic does not exist, or to learn the name of a topic that it gave by id.
 */
function permitted(
  broker: BrokerServices,
  targets: Targets,
  access: AccessGuard,
): { allowed: Targets; rejected: RejectedTarget[] } {
  if (access.isOpen || access.wouldAllow(deleteInCluster, clusterResourceName)) return { allowed: targets, rejected: [] };
  const allowed: Targets = [];
  const rejected: RejectedTarget[] = [];
  const error = authorizationErrorFor(deleteTopic.resourceType);
  for (const target of targets) {
    const name = topicNameOf({ name: target.name ?? '', topicId: target.topicId }, broker);
    if (name === null || access.allows(deleteTopic, name)) allowed.push(target);
    else if (!access.wouldAllow(describeTopic, name)) rejected.push({ ...target, ...error });
    else if (broker.image().topicByName(name) === null) allowed.push(target);
    else rejected.push({ name, topicId: target.topicId, ...error });
  }
  return { allowed, rejected };
}
