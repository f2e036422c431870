/** Reads the configs that tell which topics belong together, and completes a set of topics from them. */
import { companionsOf, describeConfigs, topicsNamedBy, type Cluster, type TopicCatalog } from '@jackdaw/client';

const topicsAtOnce = 100;

/** A topic whose configs the user may not describe has none in the catalog. */
export async function readCatalog(cluster: Cluster, names: readonly string[]): Promise<TopicCatalog> {
  const catalog = new Map<string, Map<string, string | null>>();
  for (let start = 0; start < names.length; start += topicsAtOnce) {
    const resources = names.slice(start, start + topicsAtOnce).map((name) => ({ type: 'topic' as const, name }));
    for (const { name, entries } of await describeConfigs(cluster.probing(), resources, { mayBeDeleted: true })) {
      catalog.set(name, new Map(entries.filter(({ source }) => source === 'topic').map((one) => [one.name, one.value])));
    }
  }
  return catalog;
}

/** Returns the names, followed by their companions. */
export function addCompanions(names: readonly string[], catalog: TopicCatalog): Set<string> {
  // Each search reads the whole catalog, and most topics have no companions, so search only among those that do.
  const linked = new Set([...catalog.keys()].flatMap((name) => topicsNamedBy(name, catalog).flatMap((other) => [name, other])));
  const linkedCatalog = new Map([...catalog].filter(([name]) => linked.has(name)));
  const companions = new Set<string>();
  for (const name of names) {
    if (!linked.has(name) || companions.has(name)) continue;
    for (const other of companionsOf(name, linkedCatalog).topics) companions.add(other);
  }
  return new Set([...names, ...companions]);
}
