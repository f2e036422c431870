/**
 * Builds the reassignment planner's layout from the metadata image and the brokers' reports.
 */

import type { NodeId } from '@jackdaw/base';
import type { Layout, LayoutTopic } from '../balance/layout.ts';
import {
  brokerBalanceRole,
  grownReplicationFactor,
  layoutPartition,
  repairsAutomatically,
  targetReplicaCountOf,
} from '../balance/layout-rules.ts';
import type { ConfigView } from '../config/config-view.ts';
import type { MetadataImage } from '../image.ts';
import type { TopicImage } from '../image-parts.ts';
import { unknownMachine } from '../topology.ts';
import type { BalanceSettings } from './balance-settings.ts';
import { hasOpenDirectory, takesNewReplicas } from './new-partitions.ts';
import type { ControllerContext } from './operation.ts';
import type { PartitionSizes } from './broker-reports.ts';

export function layoutOf(
  image: MetadataImage,
  context: ControllerContext,
  { settings, view }: { settings: BalanceSettings; view: ConfigView },
): Layout {
  const isRepairing = repairsAutomatically(settings);
  const reports = context.reports.all;
  const sizes = context.reports.partitionSizes();
  const brokers = [...image.brokers.values()].map((broker) => {
    const isOpen = image.isAdmittedBroker(broker.brokerId) && takesNewReplicas(broker, context);
    return {
      id: broker.brokerId,
      rack: broker.rack,
      machine: broker.machine,
      instance: broker.instance,
      part: brokerBalanceRole(broker.brokerId, { isOpen }, settings),
      isAway: !isOpen && hasOpenDirectory(broker),
      disk: reports.get(broker.brokerId)?.disk ?? null,
    };
  });
  const topics = layoutTopics([...image.topicsById.values()], {
    sizes,
    targetReplicaCount: (topic) => targetReplicaCountOf(topic.name, grownReplicationFactor(topic, view), settings),
  });
  if (isRepairing) return { brokers, topics };
  // As in Kafka, leave replicas on unregistered brokers where they are.
  const lost = [...lostBrokers(image)].map((id) => ({ id, rack: null, ...unknownMachine, part: 'closed' as const, disk: null }));
  return { brokers: [...brokers, ...lost], topics };
}

/** Converts topics lazily, as the planner consumes them. */
function* layoutTopics(
  topics: readonly TopicImage[],
  { sizes, targetReplicaCount }: { sizes: PartitionSizes; targetReplicaCount: (topic: TopicImage) => number },
): Generator<LayoutTopic> {
  for (const topic of topics) {
    const replicaCount = targetReplicaCount(topic);
    const topicSizes = sizes.get(topic.id);
    const partitions = [...topic.partitions].map(([partitionId, registration]) =>
      layoutPartition(registration, {
        partitionId,
        targetReplicaCount: replicaCount,
        sizeBytes: topicSizes?.get(partitionId) ?? 0,
      }),
    );
    yield { id: topic.id, name: topic.name, partitions };
  }
}

/** A cheap check for whether a plan could contain any moves. */
export function hasWork(image: MetadataImage, { settings, view }: { settings: BalanceSettings; view: ConfigView }): boolean {
  const { fill, drain } = settings;
  if ([...fill].some((id) => image.brokers.has(id))) return true;
  const isRepairing = repairsAutomatically(settings);
  if (!isRepairing && drain.size === 0) return false;
  const isLeft = (id: NodeId): boolean => drain.has(id) || (isRepairing && !image.brokers.has(id));
  for (const topic of image.topicsById.values()) {
    const replicaCount = isRepairing ? Math.min(grownReplicationFactor(topic, view), image.brokers.size - drain.size) : 0;
    for (const { replicas } of topic.partitions.values())
      if (replicas.length < replicaCount || replicas.some(isLeft)) return true;
  }
  return false;
}

function lostBrokers(image: MetadataImage): ReadonlySet<NodeId> {
  const lost = new Set<NodeId>();
  for (const topic of image.topicsById.values()) {
    for (const { replicas } of topic.partitions.values()) for (const id of replicas) if (!image.brokers.has(id)) lost.add(id);
  }
  return lost;
}
