/** Completes the topics that a new mirror selects, so that nothing that belongs with them is left behind. */
import { describeConfigs, listTopics, type Cluster, type Obstacle } from '@jackdaw/client';
import { addCompanions, isExcluded, isSelected, readCatalog, type FindingCode, type Selection } from '@jackdaw/mirror';
import { deadLetterTopicKey, schemasTopic } from '@jackdaw/protocol';

/**
 * Returns the source's topics that are neither selected nor excluded, but belong with a selected one: the other topics of its
 * queue, schedule or retries, and the dead-letter topics of `groups`.
 */
export async function unselectedCompanions(source: Cluster, selection: Selection, groups: readonly string[]): Promise<string[]> {
  const names = (await listTopics(source)).filter(({ isInternal }) => !isInternal).map(({ name }) => name);
  const candidates = names.filter((name) => !isSelected(name, selection) && !isExcluded(name, selection));
  if (candidates.length === 0) return [];
  const catalog = await readCatalog(source, names);
  const resources = groups.map((name) => ({ type: 'group' as const, name }));
  // A source without group configs rejects the request, in one of several ways.
  const described = await describeConfigs(source.probing(), resources, { keys: [deadLetterTopicKey] }).catch(() => []);
  const deadLetterTopics = described.flatMap(({ entries }) => entries.flatMap(({ value }) => value?.trim() ?? []));
  const needed = addCompanions([...names.filter((name) => isSelected(name, selection)), ...deadLetterTopics], catalog);
  return candidates.filter((name) => needed.has(name));
}

/** Reports the source's schemas if this cluster's registry would not serve them. It could decode records with other schemas. */
export async function checkSchemas(
  source: Cluster,
  target: Cluster,
  selection: Selection,
  prefix: string,
): Promise<Obstacle<FindingCode>[]> {
  const hasSchemas = async (cluster: Cluster): Promise<boolean> =>
    (await listTopics(cluster)).some(({ name }) => name === schemasTopic);
  if (isExcluded(schemasTopic, selection) || !(await hasSchemas(source))) return [];
  const alternative = `If the copies need none of the source's schemas, pass --exclude ${schemasTopic}`;
  if (prefix !== '') {
    const message = `with a prefix, this cluster's registry does not get the source's schemas, which are in ${schemasTopic}`;
    return [{ code: 'schemas', message, remedy: `copy ${schemasTopic} with a second mirror that has no prefix. ${alternative}` }];
  }
  if (!(await hasSchemas(target))) return [];
  const message = `this cluster has its own ${schemasTopic}, whose ids may mean other schemas than in the source's records`;
  return [{ code: 'schemas', message, remedy: `delete that topic here if nothing uses it. ${alternative}` }];
}
