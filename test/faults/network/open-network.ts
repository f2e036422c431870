/**
 * Creates the requested kind of network for a cluster.
 */
import { LinkAgents } from './link-agents.ts';
import { Namespaces } from './namespaces.ts';
import { loopback, type ClusterNetwork, type NetworkKind } from './network.ts';

/** `ports` are the brokers' listener ports, which get proxies in a 'links' network. */
export async function openNetwork(kind: NetworkKind, brokers: number, ports: readonly number[]): Promise<ClusterNetwork> {
  if (kind === 'loopback') return loopback;
  const namespaces = new Namespaces(brokers);
  return kind === 'namespaces' ? namespaces : LinkAgents.open(namespaces, brokers, ports);
}
