/**
 * Connects a script to the cluster as Kafka's Java client would: with the client id and timeouts of its properties, and retrying
 * until a broker responds. Init containers rely on the retries to wait for a broker that is still starting.
 */
import type { ClientOptions, Cluster } from '@jackdaw/client';
import { int32Max } from '@jackdaw/protocol';
import { parseInteger } from '../input/quantities.ts';

/** Maps the Java client's durations to the client's options. */
const durationProperties = {
  'default.api.timeout.ms': 'deadlineMs',
  'request.timeout.ms': 'requestTimeoutMs',
  'retry.backoff.ms': 'retryBackoffMs',
  'socket.connection.setup.timeout.ms': 'connectTimeoutMs',
} as const satisfies Record<string, keyof ClientOptions>;

export async function connectScript(defaults: ClientOptions, properties: ReadonlyMap<string, string>): Promise<Cluster> {
  const options = { ...defaults };
  const clientId = properties.get('client.id');
  if (clientId !== undefined) options.clientId = clientId;
  for (const [name, option] of Object.entries(durationProperties)) {
    const value = properties.get(name);
    if (value !== undefined) options[option] = parseInteger(value.trim(), name, { min: 0, max: int32Max });
  }
  const { Cluster: ClusterClass } = await import('@jackdaw/client');
  const cluster = ClusterClass.create(options);
  try {
    await cluster.retrying(() => cluster.fetchMetadata([]), { what: 'connect to the cluster' });
    return cluster;
  } catch (error) {
    await cluster.close();
    throw error;
  }
}
