/** Audit rules for changes to topics, their partitions and their records. */
import { configResourceTypes } from '@jackdaw/metadata';
import { apis, clusterResourceName, mirrorActions, scheduledRecordActions, zeroUuid, type AuditChange } from '@jackdaw/protocol';
import { nameIn } from '../../core/security/audit-log.ts';
import { auditRule, change, detail, item, partitionName, partitionResults, type AuditItem } from './audit-rule.ts';
import { configChange } from './config-rules.ts';

const electionTypes = { preferred: 0, unclean: 1 };

export const topicRules = [
  auditRule(apis.createTopics, {
    *items({ topics }) {
      for (const { name, numPartitions, replicationFactor, assignments, configs } of topics) {
        const shape = shapeOf(assignments.length || numPartitions, assignments[0]?.brokerIds.length ?? replicationFactor);
        const overrides = configs.map((config) => configChange(configResourceTypes.topic, config.name, null, config.value));
        yield item('topic', name, [...shape, ...overrides]);
      }
    },
    *results({ topics }) {
      for (const { name, errorCode, numPartitions = -1, replicationFactor = -1 } of topics) {
        // The response resolves the defaults, unless the client may not describe the topic's configs.
        const shape = numPartitions < 0 ? [] : shapeOf(numPartitions, replicationFactor);
        yield {
          key: name,
          errorCode,
          actual: ({ changes }) => [item('topic', name, [...shape, ...changes.slice(shape.length)])],
        };
      }
    },
  }),
  auditRule(apis.deleteTopics, {
    *items({ topics, topicNames }, { image }) {
      for (const { name, topicId } of [...topics, ...topicNames.map((one) => ({ name: one, topicId: zeroUuid }))]) {
        const topic = (name === null ? image().topicsById.get(topicId) : image().topicByName(name)) ?? null;
        const changes = topic === null ? [] : [change('partitions', topic.partitions.size, null), change('id', topic.id, null)];
        yield item('topic', topic?.name ?? name ?? topicId, changes, name === null ? `id ${topicId}` : `name ${name}`);
      }
    },
    *results({ responses }) {
      for (const { name, topicId = zeroUuid, errorCode } of responses) {
        if (name !== null) yield { key: `name ${name}`, errorCode };
        yield { key: `id ${topicId}`, errorCode };
      }
    },
  }),
  auditRule(apis.createPartitions, {
    *items({ topics }, { image }) {
      for (const { name, count } of topics) {
        yield item('topic', name, [change('partitions', image().topicByName(name)?.partitions.size, count)]);
      }
    },
    results: ({ results }) => results.map(({ name, errorCode }) => ({ key: name, errorCode })),
  }),
  auditRule(apis.deleteRecords, {
    *items({ topics }, { replicas }) {
      for (const { name, partitions } of topics) {
        for (const { partitionIndex, offset } of partitions) {
          const before = replicas.get(name, partitionIndex)?.bounds.reportedLogStartOffset;
          yield partitionItem(name, partitionIndex, change('start offset', before, offset === -1 ? 'end' : offset));
        }
      }
    },
    *results({ topics }) {
      for (const { name, partitions } of topics) {
        for (const { partitionIndex, lowWatermark, errorCode } of partitions) {
          yield {
            key: partitionName(name, partitionIndex),
            errorCode,
            actual: ({ changes }) => [partitionItem(name, partitionIndex, change('start offset', changes[0]?.old, lowWatermark))],
          };
        }
      }
    },
  }),
  auditRule(apis.alterPartitionReassignments, {
    *items({ topics }, { image }) {
      for (const { name, partitions } of topics) {
        for (const { partitionIndex, replicas } of partitions) {
          const before = image().topicByName(name)?.partitions.get(partitionIndex)?.replicas.join(',');
          yield partitionItem(name, partitionIndex, change('replicas', before, replicas?.join(',') ?? 'cancel the reassignment'));
        }
      }
    },
    results: ({ responses }) => partitionResults(responses),
  }),
  auditRule(apis.alterReplicaLogDirs, {
    *items({ dirs }) {
      for (const { path, topics } of dirs) {
        for (const { name, partitions } of topics) {
          for (const partition of partitions) yield partitionItem(name, partition, detail('log directory', path));
        }
      }
    },
    results: ({ results }) => partitionResults(results),
  }),
  auditRule(apis.electLeaders, {
    *items({ electionType, topicPartitions }, { image }) {
      const election = `${nameIn(electionTypes, electionType)} election`;
      if (topicPartitions === null) yield item('cluster', clusterResourceName, [detail('leaders', election)]);
      for (const { topic, partitions } of topicPartitions ?? []) {
        for (const partition of partitions) {
          const before = image().topicByName(topic)?.partitions.get(partition)?.leader;
          yield partitionItem(topic, partition, change('leader', before, election));
        }
      }
    },
    *results({ replicaElectionResults }) {
      for (const { topic, partitionResult } of replicaElectionResults) {
        for (const { partitionId, errorCode } of partitionResult) yield { key: partitionName(topic, partitionId), errorCode };
      }
    },
  }),
  auditRule(apis.writeTxnMarkers, {
    *items({ markers }) {
      for (const { producerId, transactionResult, topics } of markers) {
        const marker = detail(`transaction of producer ${producerId}`, transactionResult ? 'commit' : 'abort');
        for (const { name, partitionIndexes } of topics) {
          for (const partition of partitionIndexes) yield partitionItem(name, partition, marker);
        }
      }
    },
    results: ({ markers }) => partitionResults(markers.flatMap(({ topics }) => topics)),
  }),
  auditRule(apis.alterScheduledRecords, {
    *items({ action, topics }) {
      const verb = nameIn(scheduledRecordActions, action);
      for (const { name, partitions } of topics) {
        for (const { partitionIndex, offsets } of partitions) {
          yield partitionItem(name, partitionIndex, detail(`offsets to ${verb}`, offsets.join(',')));
        }
      }
    },
    *results({ topics }, request) {
      const requestedCounts = new Map<string, number>();
      for (const { name, partitions } of request.topics) {
        for (const { partitionIndex, offsets } of partitions) {
          const key = partitionName(name, partitionIndex);
          requestedCounts.set(key, (requestedCounts.get(key) ?? 0) + offsets.length);
        }
      }
      for (const { name, partitions } of topics) {
        for (const { partitionIndex, errorCode, refused } of partitions) {
          const key = partitionName(name, partitionIndex);
          const skipped = partitionItem(
            name,
            partitionIndex,
            detail('not pending', refused.map(({ offset }) => offset).join(',')),
          );
          const failure = refused.length === requestedCounts.get(key) ? refused[0] : undefined;
          yield {
            key,
            errorCode: failure?.errorCode ?? errorCode,
            actual: (requested) => (refused.length === 0 ? [requested] : [requested, skipped]),
          };
        }
      }
    },
  }),
  auditRule(apis.alterMirrorTopics, {
    *items({ mirror, action, topics }, { image }) {
      const verb = nameIn(mirrorActions, action);
      for (const { name } of topics) {
        yield item('topic', name, [change(`mirror ${mirror}`, image().mirrors.copyOf(name)?.state, verb)]);
      }
    },
    results: ({ results }) => results.map(({ name, errorCode }) => ({ key: name, errorCode })),
  }),
];

function shapeOf(partitions: number, replicationFactor: number): AuditChange[] {
  return [
    change('partitions', null, partitions === -1 ? 'default' : partitions),
    change('replication factor', null, replicationFactor === -1 ? 'default' : replicationFactor),
  ];
}

function partitionItem(topic: string, partition: number, changed: AuditChange): AuditItem {
  return item('topic', topic, [{ ...changed, name: `partition ${partition} ${changed.name}` }], partitionName(topic, partition));
}
