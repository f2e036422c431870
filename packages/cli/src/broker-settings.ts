/**
 * Settings of all brokers, from each by itself: while a configuration is changed they differ.
 */
import { BrokerFanOut, describeConfigs, type Cluster } from '@jackdaw/client';

/** By broker and key, of those that answer. Rejects when this user may not read configurations. */
export async function settingsOfBrokers(
  cluster: Cluster,
  keys: readonly string[],
): Promise<ReadonlyMap<number, ReadonlyMap<string, string>>> {
  await cluster.fetchMetadata([]);
  const questions = new BrokerFanOut(cluster, async (id): Promise<ReadonlyMap<string, string>> => {
    const [described] = await describeConfigs(cluster, [{ type: 'broker', name: String(id) }], { keys });
    if (described?.error !== undefined) throw described.error;
    return new Map((described?.entries ?? []).map(({ name, value }) => [name, value ?? '']));
  });
  return questions.ask(cluster.brokers.keys(), () => undefined);
}
