/**
 * The part of a verification that checks what belongs to a topic besides its records and offsets. Most of it comes from the
 * problems that the mirror's last sync has reported.
 */
import { describeFeatures, describeMirrors, type Cluster, type MirrorStatus } from '@jackdaw/client';
import { deadLetterTopicKey, defaultDeadLetterTopic, ErrorCode, queueRoleKey } from '@jackdaw/protocol';
import type { Finding, LocalInventory } from './findings.ts';
import type { SourceGroup } from './source-groups.ts';

/** The brokers that support this `jackdaw.version` copy job states, even before the cluster's level is raised. */
const jobStatesLevel = 8;

/** Reports the problems that concern the topics in `status`, which are not promoted yet, or their groups. */
export function checkReportedProblems({ name, topics, problems }: MirrorStatus, groups: readonly SourceGroup[]): Finding[] {
  if (topics.length === 0) return [];
  const sourceTopics = new Set(topics.map(({ sourceTopic }) => sourceTopic));
  const groupIds = new Set(groups.map(({ groupId }) => groupId));
  const alter = `jackdaw mirror alter ${name}`;
  return problems.flatMap(({ kind, resource, message }): Finding[] => {
    // `resolvedBy` is `mirror` where only the next sync notices the remedy. A change of the mirror starts a sync at once.
    const found = (code: Finding['code'], resolvedBy: Finding['resolvedBy'], remedy: string): Finding[] => [
      { severity: 'difference', code, resource, message, remedy, resolvedBy },
    ];
    if (kind === 'acl-revoked') return found(kind, 'mirror', 'replace them here with ACLs for only the promoted topics');
    // A queue's group has the name of its job topic.
    if (kind === 'group-config' && (groupIds.has(resource) || sourceTopics.has(resource))) {
      return found(kind, 'mirror', 'remove the cause, or set the configs here after the promotion');
    }
    if (!sourceTopics.has(resource)) return [];
    if (kind === 'companions') {
      return found(kind, 'operator', `add them with \`${alter} --add-topic TOPIC\`, and remove any exclusion of them`);
    }
    return kind === 'job-states' ? found(kind, 'operator', "mirror the queue and its group's offsets, without a prefix") : [];
  });
}

/** Reports the share groups that could not write their dead letters after the promotion of the topics in `status`. */
export async function checkDeadLetterTopics(
  cluster: Cluster,
  { name, topics }: MirrorStatus,
  groups: readonly SourceGroup[],
): Promise<Finding[]> {
  // With a prefix, the config that names the dead-letter topic is not copied.
  const included = new Set(topics.filter(({ topic, sourceTopic }) => topic === sourceTopic).map(({ topic }) => topic));
  const findings: Finding[] = [];
  for (const { groupId, configs, offsets } of groups) {
    const topic = configs.find((config) => config.name === deadLetterTopicKey)?.value.trim() ?? '';
    if (
      topic === '' ||
      topic === defaultDeadLetterTopic ||
      included.has(topic) ||
      !offsets.some((one) => included.has(one.topic))
    )
      continue;
    const [described] = (await cluster.fetchMetadata([topic])).topics;
    const isMissing = described?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    const isReadOnly = (await describeMirrors(cluster, { topics: [topic] })).some((mirror) => mirror.topics.length > 0);
    if (!isMissing && !isReadOnly) continue;
    const fault = isMissing ? 'has no copy' : 'would stay read-only';
    findings.push({
      severity: 'difference',
      code: 'companions',
      resource: groupId,
      message: `share group ${groupId} writes its dead letters to ${topic}, which ${fault}`,
      remedy: isMissing ? `run \`jackdaw mirror alter ${name} --add-topic ${topic}\`, or create it here` : `promote ${topic} too`,
      resolvedBy: 'operator',
    });
  }
  return findings;
}

/** Reports the queues whose promotion a broker of 0.8.0 might coordinate, which would run their finished jobs again. */
export async function checkBrokersCopyJobStates(cluster: Cluster, { status, topics }: LocalInventory): Promise<Finding[]> {
  const queues = status.topics.filter(({ topic }) => {
    const local = topics.get(topic);
    return local !== undefined && 'configs' in local && local.configs.get(queueRoleKey) === 'jobs';
  });
  if (queues.length === 0) return [];
  const { features } = await describeFeatures(cluster, { onSilent: () => undefined });
  if (features.some(({ name, maxSupported }) => name === 'jackdaw.version' && maxSupported >= jobStatesLevel)) return [];
  return queues.map(({ topic }) => ({
    severity: 'difference',
    code: 'job-states',
    resource: topic,
    message: `finished jobs of queue ${topic} may run again, because brokers of 0.8.0 do not copy job states`,
    remedy: 'upgrade all brokers of this cluster first',
    resolvedBy: 'operator',
  }));
}
