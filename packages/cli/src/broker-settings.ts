/**
 * Reads configs from each broker individually, because they can differ during a config change.
 */
import { BrokerFanOut, describeConfigs, type Cluster } from '@jackdaw/client';

type Settings = ReadonlyMap<string, string>;

/**
 * Returns the values by broker id and key, omitting unresponsive brokers. Rejects if the user is not authorized to describe
 * configs. As soon as one broker's values satisfy `isEnough`, only those are returned, without waiting for the other brokers.
 */
export async function settingsOfBrokers(
  cluster: Cluster,
  keys: readonly string[],
  isEnough: (settings: Settings) => boolean = () => false,
): Promise<ReadonlyMap<number, Settings>> {
  await cluster.fetchMetadata([]);
  return new Promise((resolve, reject) => {
    const fanOut = new BrokerFanOut(cluster, async (id): Promise<Settings> => {
      const [described] = await describeConfigs(cluster, [{ type: 'broker', name: String(id) }], { keys });
      if (described?.error !== undefined) throw described.error;
      const settings = new Map((described?.entries ?? []).map(({ name, value }) => [name, value ?? '']));
      if (isEnough(settings)) resolve(new Map([[id, settings]]));
      return settings;
    });
    fanOut.ask(cluster.brokers.keys(), () => undefined).then(resolve, reject);
  });
}
