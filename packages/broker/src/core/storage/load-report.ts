/**
 * Builds the load report in a heartbeat, for the balancer: disk space, produce latency and, on request, partition sizes.
 */
import type { MetadataImage } from '@jackdaw/metadata';
import type { DiskSpace, Fs, LogManager } from '@jackdaw/log';
import type { LoadReport } from '../quorum/broker-lifecycle.ts';
import type { ReplicaManager } from '../replica/replica-manager.ts';
import type { RecentLatency } from '../../runtime/time/recent-latency.ts';

export interface LoadSources {
  readonly broker: { readonly image: () => MetadataImage; readonly logManager: LogManager; readonly replicas: ReplicaManager };
  readonly fs: Fs;
  readonly produceLatency: RecentLatency;
}

export function loadReport({ broker, fs, produceLatency }: LoadSources, withSizes: boolean): LoadReport {
  const disks = disksOf(broker, fs);
  return {
    ...(disks.length > 0 && {
      diskTotalBytes: disks.reduce((sum, { totalBytes }) => sum + totalBytes, 0),
      diskFreeBytes: disks.reduce((sum, { freeBytes }) => sum + freeBytes, 0),
    }),
    produceP99Ms: produceLatency.p99Ms() ?? -1,
    ...(withSizes && { partitionSizes: partitionSizes(broker) }),
  };
}

/** Returns the space on each disk. Directories that report identical values are assumed to share a disk. */
export function disksOf({ logManager }: { readonly logManager: LogManager }, fs: Fs): DiskSpace[] {
  const disks = new Map<string, DiskSpace>();
  for (const { path, isOffline } of logManager.directories) {
    if (isOffline) continue;
    try {
      const space = fs.space(path);
      disks.set(`${space.totalBytes} ${space.freeBytes}`, space);
    } catch {
      // Skip a directory that cannot be read. It is about to be marked offline.
    }
  }
  return [...disks.values()];
}

function partitionSizes({ replicas }: LoadSources['broker']): NonNullable<LoadReport['partitionSizes']> {
  const byTopic = new Map<string, { partition: number; sizeBytes: number }[]>();
  for (const { topicId, partition, log } of replicas.partitions()) {
    if (log === null) continue;
    const ofTopic = byTopic.get(topicId) ?? [];
    ofTopic.push({ partition, sizeBytes: log.sizeBytes });
    byTopic.set(topicId, ofTopic);
  }
  return [...byTopic].map(([topicId, partitions]) => ({ topicId, partitions }));
}
