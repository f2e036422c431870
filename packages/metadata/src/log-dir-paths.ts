/**
 * Tells a disk that was left out of `log.dirs` from one that was replaced, by the paths that brokers register.
 *
 * Either way, the directory's id is missing from the next registration. A replaced disk has a new id at the same path, and its
 * records are gone. A disk that is no longer configured may still have them, so its partitions do not start over without it.
 */
import type { NodeId } from '@jackdaw/base';
import type { BrokerRegistrationRequest } from '@jackdaw/protocol';
import { supportsLogDirPaths } from './features.ts';
import type { MetadataImage } from './image.ts';
import type { BrokerRegistration } from './image-parts.ts';
import { directoryOf, isReservedDirectory, type PartitionRegistration } from './partition-registration.ts';

/** Returns the broker's open directories, and those of its earlier ones that still hold replicas and were not replaced. */
export function nextLogDirPaths(
  image: MetadataImage,
  { brokerId, logDirPaths: configured }: Pick<BrokerRegistrationRequest, 'brokerId' | 'logDirPaths'>,
): BrokerRegistration['logDirPaths'] {
  if (!supportsLogDirPaths(image)) return [];
  const earlier = image.brokers.get(brokerId)?.logDirPaths ?? [];
  const open = configured.filter(({ id }) => !isReservedDirectory(id));
  const added = open.filter(({ id }) => !earlier.some((one) => one.id === id));
  const failedPaths = configured.filter(({ id }) => isReservedDirectory(id)).map(({ path }) => path);
  const missing = earlier.filter(
    ({ id, path }) => !open.some((one) => one.id === id) && !added.some((one) => one.path === path) && holdsReplicas(image, id),
  );
  return [
    ...open.map(({ id, path }) => ({ id, path, isConfigured: true })),
    ...missing.map(({ id, path }) => ({ id, path, isConfigured: failedPaths.includes(path) })),
  ];
}

/** Returns the path of the replica's directory if its broker has started without it in `log.dirs`, and otherwise null. */
export function unconfiguredPathOf(image: MetadataImage, partition: PartitionRegistration, brokerId: NodeId): string | null {
  const directoryId = directoryOf(partition, brokerId);
  const known = image.brokers.get(brokerId)?.logDirPaths.find(({ id }) => id === directoryId);
  return known === undefined || known.isConfigured ? null : known.path;
}

function holdsReplicas(image: MetadataImage, directoryId: string): boolean {
  for (const { partitions } of image.topicsById.values()) {
    for (const { directories } of partitions.values()) if (directories.includes(directoryId)) return true;
  }
  return false;
}
