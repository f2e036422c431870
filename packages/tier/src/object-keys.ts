/**
 * The keys of the tier's objects, relative to the store's prefix:
 *
 *     CLUSTER/tier-id
 *     CLUSTER/heartbeats/HEARTBEAT-ID
 *     CLUSTER/topics/TOPIC-ID/GENERATION/PARTITION/manifest
 *     CLUSTER/topics/TOPIC-ID/GENERATION/PARTITION/BASE-OFFSET-UPLOAD-ID.piece
 *
 * CLUSTER is the cluster id. A restored cluster adds a random suffix, because all restores of one point have the same id.
 *
 * A topic gets a new generation each time its tier is enabled, so deleting an earlier generation cannot touch the current one.
 */
import type { PieceId } from './manifest.ts';

export interface TopicGeneration {
  readonly topicId: string;
  readonly generation: number;
}

/** Upload ids are below this number. */
export const uploadIdBound = 2 ** 48;

/**
 * Returns the key prefix of a cluster's tiered objects. A cluster id may contain any printable ASCII character, so all but
 * letters, digits, `_` and `-` are escaped as `!` and their hexadecimal code.
 */
export function clusterPrefixOf(clusterId: string): string {
  return `${clusterId.replaceAll(/[^\w-]/g, (character) => `!${character.charCodeAt(0).toString(16)}`)}/`;
}

/** Returns the key of the object whose content identifies this store as the one that holds the cluster's tiered data. */
export function storeIdKeyOf(clusterId: string): string {
  return `${clusterPrefixOf(clusterId)}tier-id`;
}

export function heartbeatKeyOf(clusterId: string, heartbeatId: string): string {
  return `${clusterPrefixOf(clusterId)}heartbeats/${heartbeatId}`;
}

export function topicPrefixOf(clusterId: string, { topicId, generation }: TopicGeneration): string {
  return `${clusterPrefixOf(clusterId)}topics/${topicId}/${generation}/`;
}

export function partitionPrefixOf(clusterId: string, topic: TopicGeneration, partition: number): string {
  return `${topicPrefixOf(clusterId, topic)}${partition}/`;
}

export function manifestKeyOf(partitionPrefix: string): string {
  return `${partitionPrefix}manifest`;
}

export function pieceKeyOf(partitionPrefix: string, { baseOffset, uploadId }: PieceId): string {
  return `${partitionPrefix}${String(baseOffset).padStart(20, '0')}-${uploadId.toString(16).padStart(12, '0')}.piece`;
}

/** Returns null if the key is not that of a piece of this partition. */
export function parsePieceKey(partitionPrefix: string, key: string): PieceId | null {
  const match = key.startsWith(partitionPrefix)
    ? /^(\d{20})-([\da-f]{12})\.piece$/.exec(key.slice(partitionPrefix.length))
    : null;
  return match === null ? null : { baseOffset: Number(match[1]), uploadId: Number.parseInt(match[2] ?? '', 16) };
}
