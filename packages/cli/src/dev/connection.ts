/**
 * Connects to a development cluster, ignoring the global connection options.
 */
import { Cluster, KafkaError, type ClientOptions } from '@jackdaw/client';
import type { Context } from '../command.ts';
import { CommandError } from '../failure.ts';
import { stateOf } from './process-identity.ts';
import { clientSecurity, loginOfClients } from './security.ts';
import type { DevState } from './state-format.ts';
import { bootstrapOf } from './state.ts';

/** Connects to the running brokers, runs `work` and closes the connection. */
export async function withCluster<Result>(
  state: DevState,
  { timeoutMs }: Pick<Context, 'timeoutMs'>,
  work: (cluster: Cluster) => Promise<Result>,
): Promise<Result> {
  const running = state.brokers.filter((broker) => stateOf(broker.process) === 'running');
  if (running.length === 0) {
    throw new CommandError('NOT_RUNNING', 'no broker of this cluster is running', { hint: 'start it with `jackdaw dev up`' });
  }
  const cluster = await Cluster.connect({
    bootstrapServers: running.map(({ port }) => `127.0.0.1:${port}`).join(','),
    ...clientSecurity(state),
    requestTimeoutMs: timeoutMs,
    deadlineMs: timeoutMs,
  });
  try {
    return await work(cluster);
  } finally {
    await cluster.close();
  }
}

/** Whether the credentials in client.properties still work. The password may have changed since the file was written. */
export async function isLoginValid(
  state: DevState,
  directory: string,
  { timeoutMs }: Pick<Context, 'timeoutMs'>,
): Promise<boolean> {
  try {
    const bootstrapServers = bootstrapOf(state);
    const cluster = await Cluster.connect({ bootstrapServers, ...loginOfClients(directory), deadlineMs: timeoutMs });
    await cluster.close();
    return true;
  } catch (error) {
    // Only an authentication failure shows that the credentials are invalid.
    return !(error instanceof KafkaError && error.codeName === 'SASL_AUTHENTICATION_FAILED');
  }
}

/** A local broker responds within milliseconds, so anything slower is stuck or not a broker. */
const probeTimeoutMs = 2_000;

/** Returns the cluster id of the broker on the port, or undefined if no broker responds. */
export async function clusterIdAt(
  port: number,
  security: Pick<ClientOptions, 'tls' | 'sasl'> = {},
): Promise<string | null | undefined> {
  const timeouts = { connectTimeoutMs: probeTimeoutMs, requestTimeoutMs: probeTimeoutMs, deadlineMs: probeTimeoutMs };
  const cluster = await Cluster.connect({ bootstrapServers: `127.0.0.1:${port}`, ...security, ...timeouts }).catch(
    () => undefined,
  );
  await cluster?.close();
  return cluster?.clusterId;
}
