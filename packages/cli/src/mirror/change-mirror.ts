/**
 * Changes the configs of an existing mirror.
 */
import { alterConfigs, listMirrors, type Cluster, type ConfigChange } from '@jackdaw/client';
import { CommandError } from '../failure.ts';

/** Throws if the mirror does not exist. Without this check, changing a config would create a mirror with no source. */
export async function expectMirror(cluster: Cluster, name: string): Promise<void> {
  const names = await listMirrors(cluster);
  if (names.includes(name)) return;
  const hint = names.length === 0 ? 'this cluster has no mirrors' : `the mirrors are ${names.join(', ')}`;
  throw new CommandError('RESOURCE_NOT_FOUND', `mirror ${name} does not exist`, { hint });
}

export async function changeMirror(cluster: Cluster, name: string, changes: readonly ConfigChange[]): Promise<void> {
  await expectMirror(cluster, name);
  const { error } = await alterConfigs(cluster, { type: 'mirror', name }, changes);
  if (error !== undefined) throw error;
}
