/**
 * Refuses to start beside a running release before 0.8.0 (quorum/older-nodes.ts). The check runs before the partition logs are
 * opened, because the earlier release may not be able to read them afterwards.
 *
 * It has to open the quorum's database an extra time. So a node that has seen the minimum level leaves an empty file there, and
 * skips the check from then on.
 */
import { join } from 'node:path';
import { StorageError } from '@jackdaw/log';
import { isBelowMinLevel } from '@jackdaw/metadata';
import type { MetadataState } from '../core/quorum/metadata-state.ts';
import { quorumDirectory } from '../core/quorum/missing-metadata.ts';
import { findOlderNodes, OlderNodesError } from '../core/quorum/older-nodes.ts';
import type { NodeEnvironment } from './environment.ts';
import { readStoredCluster } from './stored-cluster.ts';

const markerFile = 'min-level-reached';

/** Rejects with OlderNodesError. */
export async function expectNoIncompatibleNodes(environment: NodeEnvironment): Promise<void> {
  const cluster = await readStoredCluster(environment, markerFile);
  if (cluster === null || !isBelowMinLevel(cluster.image)) return;
  const nodes = await findOlderNodes(environment.platform.rpc, cluster);
  // Beside 0.8.0 the node starts and waits (quorum/min-level-watch.ts), and can still be rolled back.
  const incompatible = nodes.filter(({ supportsMinLevel }) => !supportsMinLevel);
  if (incompatible.length > 0) throw new OlderNodesError(cluster.image, incompatible);
}

/** Creates the marker file as soon as the metadata shows the minimum level. */
export function markWhenMinLevelReached({ config, platform: { fs } }: NodeEnvironment, metadata: MetadataState): void {
  const path = join(quorumDirectory(config), markerFile);
  let isDone = false;
  metadata.subscribe((_delta, image) => {
    if (isDone || image.clusterId === null || isBelowMinLevel(image)) return;
    isDone = true;
    try {
      if (fs.stat(path) === null) fs.close(fs.open(path, 'write'));
    } catch (error) {
      // Without the file, the next start only repeats the check.
      if (!(error instanceof StorageError)) throw error;
    }
  });
}
