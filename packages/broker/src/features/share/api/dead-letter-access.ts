/**
 * Authorizes a change of a share group's dead-letter topic, on top of the ACL on the group.
 *
 * The check is needed because the broker writes dead-letter records with its own privileges. Kafka checks no ACL on the topic, so
 * in Kafka any user who may configure a group can write to every dead-letter topic.
 */
import { apiError, configResourceTypes, describedOverrides, type ApiError } from '@jackdaw/metadata';
import { clusterResourceName } from '@jackdaw/protocol';
import { to, type AccessGuard } from '../../../core/security/access-guard.ts';
import type { BrokerServices } from '../../../api/dispatch/broker-services.ts';
import type { AlteredResource } from '../../../api/shared/config-alterations.ts';
import { alterClusterConfigs } from '../../mirror/api/mirror-access.ts';

export const writeTopic = to('WRITE', 'TOPIC');

const alterTopicConfigs = to('ALTER_CONFIGS', 'TOPIC');
const topicKey = 'errors.deadletterqueue.topic.name';

/** Checks an AlterConfigs or IncrementalAlterConfigs resource. Returns null if the change is allowed. */
export function checkDeadLetterChange(
  broker: Pick<BrokerServices, 'image'>,
  { resourceType, resourceName, configs }: AlteredResource,
  access: AccessGuard,
): ApiError | null {
  if (resourceType !== configResourceTypes.group) return null;
  const topic = configs.find(({ name }) => name === topicKey)?.value?.trim() ?? '';
  if (topic === '' || topic === describedOverrides(broker.image(), resourceType, resourceName).get(topicKey)) return null;
  const isOperator = access.wouldAllow(alterClusterConfigs, clusterResourceName) || access.wouldAllow(alterTopicConfigs, topic);
  if (isOperator || access.allows(writeTopic, topic)) return null;
  const message = `Setting ${topicKey} to ${topic.slice(0, 249)} requires WRITE or ALTER_CONFIGS on that topic.`;
  return apiError('TOPIC_AUTHORIZATION_FAILED', message);
}
