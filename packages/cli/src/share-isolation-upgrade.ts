/** Keeps existing share groups at `read_uncommitted` when level 8 of `jackdaw.version` makes `read_committed` the default. */
import { abridged } from '@jackdaw/base';
import { alterConfigs, describeConfigs, KafkaError, listGroups, type Cluster } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { escapeControls } from './output/table.ts';

const key = 'share.isolation.level';
const value = 'read_uncommitted';

/** Sets the config on the share groups that lack it, and returns sentences that say so. Call it before the level is raised. */
export async function keepShareIsolation(cluster: Cluster, options: { readonly validateOnly: boolean }): Promise<string[]> {
  const groups = (await listGroups(cluster)).filter(({ type }) => type === 'share');
  const resources = groups.map(({ groupId }) => ({ type: 'group' as const, name: groupId }));
  const kept: string[] = [];
  const denied: string[] = [];
  for (const { name, entries, error: describeError } of await describeConfigs(cluster, resources, { keys: [key] })) {
    if (entries[0]?.source === 'group') continue;
    const error =
      describeError ?? (await alterConfigs(cluster, { type: 'group', name }, [{ key, value, operation: 'set' }], options)).error;
    // A user who may raise levels need not be allowed to change groups.
    if (error instanceof KafkaError && error.code === ErrorCode.GROUP_AUTHORIZATION_FAILED) denied.push(name);
    else if (error === undefined) kept.push(name);
    else throw error;
  }
  const namesOf = (names: readonly string[]): string => escapeControls(abridged(names));
  return [
    ...(kept.length > 0
      ? [`new share groups read only committed records, and these keep ${key}=${value}: ${namesOf(kept)}`]
      : []),
    ...(denied.length > 0
      ? [`these share groups read only committed records unless they set ${key}, which you may not do: ${namesOf(denied)}`]
      : []),
  ];
}
