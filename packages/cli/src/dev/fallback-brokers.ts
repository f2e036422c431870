/**
 * Keeps commands without an address working while a development cluster's broker on the default port is down.
 *
 * A command must never reach a different cluster this way. The fallback therefore applies only if no other program has the
 * port, and it uses only brokers that the cluster's state file lists and that respond with its cluster id.
 */
import { clusterIdAt } from './connection.ts';
import { defaultPort, defaultPortOwner, recordDefaultPortOwner, unknownOwner } from './default-port.ts';
import { likeliestDirectory } from './find-cluster.ts';
import { loopbackAddresses, probePort } from './port-probe.ts';
import { stateOf } from './process-identity.ts';
import { clientSecurity } from './security.ts';
import type { DevBroker, DevState } from './state-format.ts';
import { bootstrapOf, readState } from './state.ts';

type Env = Readonly<Record<string, string | undefined>>;

export interface Fallback {
  readonly bootstrapServers: string;
  /** Tells the user which cluster the command uses, and why. */
  readonly notice: string;
}

/** Returns the brokers to use instead of `localhost:port`, or undefined if the command should use that address. */
export async function findFallback(env: Env, port = defaultPort): Promise<Fallback | undefined> {
  const owner = findOwner(env, port);
  if (owner === undefined) return undefined;
  const { directory, state, broker } = owner;
  const others = state.brokers.filter((other) => other !== broker && stateOf(other.process) === 'running');
  if (others.length === 0) return undefined;
  if (!(await isUnserved(state, broker))) {
    // Commands now reach the cluster that has taken the port. When that one fails, they must not return to this one.
    if (await isTakenByOtherCluster(state, broker)) recordDefaultPortOwner(unknownOwner, env);
    return undefined;
  }
  const ids = await Promise.all(others.map((other) => clusterIdAt(other.port, clientSecurity(state))));
  const brokers = others.filter((_, i) => ids[i] === state.clusterId);
  if (brokers.length === 0) return undefined;
  return {
    bootstrapServers: bootstrapOf({ ...state, brokers }),
    notice: `broker ${broker.id} on localhost:${port} is not serving; using the other brokers of the cluster in ${directory}`,
  };
}

interface PortOwner {
  readonly directory: string;
  readonly state: DevState;
  readonly broker: DevBroker;
}

function findOwner(env: Env, port: number): PortOwner | undefined {
  try {
    const recorded = defaultPortOwner(env);
    if (recorded === unknownOwner) return undefined;
    // There is no record if an earlier release started the cluster, and the record is outdated if the cluster was moved.
    return (recorded === undefined ? undefined : ownerIn(recorded, port)) ?? ownerIn(likeliestDirectory(env), port);
  } catch {
    // An unreadable state file or home directory must not fail a command that may be meant for another cluster.
    return undefined;
  }
}

function ownerIn(directory: string, port: number): PortOwner | undefined {
  const state = readState(directory);
  const broker = state?.brokers.find((candidate) => candidate.port === port);
  return state === undefined || broker === undefined ? undefined : { directory, state, broker };
}

/** Whether neither the broker nor another program serves on the broker's port. */
async function isUnserved(state: DevState, { process, port }: DevBroker): Promise<boolean> {
  const processState = stateOf(process);
  // A paused broker still holds its port, and a running one may be starting up or shutting down.
  if (processState === 'paused') return true;
  if (processState === 'running') return (await clusterIdAt(port, clientSecurity(state))) === undefined;
  const statuses = await Promise.all(loopbackAddresses.map((host) => probePort(port, host)));
  return statuses.every((status) => status === 'closed');
}

async function isTakenByOtherCluster({ clusterId }: DevState, { process, port }: DevBroker): Promise<boolean> {
  return stateOf(process) === 'stopped' && ((await clusterIdAt(port)) ?? clusterId) !== clusterId;
}
