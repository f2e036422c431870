/**
 * Reads configs from each broker individually, because they can differ during a config change.
 */
import { BrokerFanOut, describeConfigs, type Cluster } from '@jackdaw/client';

/**
 * Returns the values by broker id and key, omitting unresponsive brokers. Rejects if the user is not authorized to describe
 * configs.
 */
export async function settingsOfBrokers(
  cluster: Cluster,
  keys: readonly string[],
): Promise<ReadonlyMap<number, ReadonlyMap<string, string>>> {
  await cluster.fetchMetadata([]);
  const fanOut = new BrokerFanOut(cluster, async (id): Promise<ReadonlyMap<string, string>> => {
    const [described] = await describeConfigs(cluster, [{ type: 'broker', name: String(id) }], { keys });
    if (described?.error !== undefined) throw described.error;
    return new Map((described?.entries ?? []).map(({ name, value }) => [name, value ?? '']));
  });
  return fanOut.ask(cluster.brokers.keys(), () => undefined);
}
