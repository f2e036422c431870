/** Finds the machines on which the quorum's voters run. */
import type { DescribedBroker, QuorumDescription } from '../admin/cluster-info.ts';

export type PlacedBroker = Pick<DescribedBroker, 'nodeId' | 'host' | 'rack' | 'machine'>;

export interface QuorumAddresses extends Pick<QuorumDescription, 'nodes'> {
  readonly voters: readonly { readonly replicaId: number }[];
}

/**
 * Groups the voters by machine. A controller-only node does not register, so its machine is inferred from its address: it is the
 * machine of the brokers with the same host, or else the host itself. A voter whose machine stays unknown is omitted.
 */
export function votersByMachine(
  { voters, nodes }: QuorumAddresses,
  brokers: readonly PlacedBroker[],
): ReadonlyMap<string, readonly number[]> {
  const hostsOf = (id: number): string[] => nodes.find(({ nodeId }) => nodeId === id)?.listeners.map(({ host }) => host) ?? [];
  const machineOf = (id: number): string | null => {
    const registered = brokers.find(({ nodeId }) => nodeId === id);
    if (registered !== undefined) return registered.machine;
    const [host] = hostsOf(id);
    if (host === undefined) return null;
    const neighbours = brokers.filter((one) => [one.host, one.machine, ...hostsOf(one.nodeId)].includes(host));
    const [machine = host, ...others] = new Set(neighbours.map((one) => one.machine));
    return others.length === 0 ? machine : null;
  };
  const byMachine = new Map<string, number[]>();
  for (const id of voters.map(({ replicaId }) => replicaId).toSorted((a, b) => a - b)) {
    const machine = machineOf(id);
    if (machine !== null) byMachine.set(machine, [...(byMachine.get(machine) ?? []), id]);
  }
  return byMachine;
}
