/** Lists the directories that are no longer in this broker's `log.dirs`, and the partitions that are offline without them. */
import type { NodeReport } from '@jackdaw/client';
import type { MetadataImage } from '@jackdaw/metadata';
import type { NodeId } from '@jackdaw/base';
import { awaitedPathOf } from '../../core/replica/replica-logs.ts';
import type { ReplicaManager } from '../../core/replica/replica-manager.ts';

const maxNamedPartitions = 10;

export function missingDisksOf(
  { nodeId, image, replicas }: { nodeId: NodeId; image: MetadataImage; replicas: Pick<ReplicaManager, 'partitions'> },
  mayName: (topic: string) => boolean,
): NodeReport['missingDisks'] {
  const unconfigured = image.brokers.get(nodeId)?.logDirPaths.filter(({ isConfigured }) => !isConfigured) ?? [];
  return [...new Set(unconfigured.map(({ path }) => path))].flatMap((path) => {
    const offline = [...replicas.partitions()].filter((replica) => awaitedPathOf(replica) === path);
    const named = offline.filter(({ topicName }) => mayName(topicName)).slice(0, maxNamedPartitions);
    const partitions = named.map(({ topicName, partition }) => ({ topicName, partition }));
    return offline.length === 0 ? [] : [{ path, partitionCount: offline.length, partitions }];
  });
}
