/**
 * Looks up an existing mirror, and reads and changes its configs.
 */
import { alterConfigs, describeConfigs, listMirrors, type Cluster, type ConfigChange, type MirrorStatus } from '@jackdaw/client';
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

/** Returns the configs that are set on the mirror. The value of a sensitive one is empty. */
export async function mirrorOverrides(cluster: Cluster, name: string): Promise<Map<string, string>> {
  const [configs] = await describeConfigs(cluster, [{ type: 'mirror', name }]);
  if (configs?.error !== undefined) throw configs.error;
  const overrides = configs?.entries.filter(({ source }) => source === 'mirror') ?? [];
  return new Map(overrides.map(({ name: key, value }) => [key, value ?? '']));
}

/** Throws unless each of these topics is a read-only copy that belongs to the mirror. */
export function expectCopies({ name: mirror, topics, promoted, problems }: MirrorStatus, names: readonly string[]): void {
  const copies = new Set(topics.map(({ topic }) => topic));
  const missing = names.find((name) => !copies.has(name));
  if (missing === undefined) return;
  const hint = promoted.some(({ topic }) => topic === missing)
    ? 'it has already been promoted'
    : (problems.find(({ kind, resource }) => kind === 'topic' && resource === missing)?.message ?? 'see `jackdaw mirror status`');
  throw new CommandError('RESOURCE_NOT_FOUND', `mirror ${mirror} does not copy topic ${missing}`, { hint });
}
