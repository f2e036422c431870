/**
 * Finds replicas and voters that share a machine, so that one failure would take several of them. It does no I/O.
 */
import type { DescribedBroker, QuorumDescription } from '@jackdaw/client';
import { canSeparateMachines, hasSharedMachines, sitesOf, someNames } from '@jackdaw/metadata';

type Broker = Pick<DescribedBroker, 'nodeId' | 'host' | 'rack' | 'machine' | 'instance' | 'isFenced'>;
type Quorum = Pick<QuorumDescription, 'nodes'> & { readonly voters: readonly { readonly replicaId: number }[] };

export interface VotersOnMachine {
  readonly machine: string;
  readonly voters: readonly number[];
}

/**
 * Returns the names of the partitions that have several replicas on one machine although the balancer could separate them.
 * `closed` lists the brokers that are up but accept no replicas.
 */
export function partitionsSharingMachines(
  partitions: readonly { readonly name: string; readonly replicas: readonly number[] }[],
  brokers: readonly Broker[],
  closed: ReadonlySet<number>,
): string[] {
  if (!hasSharedMachines(brokers)) return [];
  const sites = sitesOf(brokers.map((broker) => ({ ...broker, id: broker.nodeId, isSetAside: false })));
  const siteById = new Map(brokers.map(({ nodeId }, index) => [nodeId, sites[index]]));
  const sitesWith = (ids: readonly number[]) => ids.flatMap((id) => siteById.get(id) ?? []);
  const targets = sitesWith(
    brokers.filter(({ nodeId, isFenced }) => !isFenced && !closed.has(nodeId)).map(({ nodeId }) => nodeId),
  );
  return partitions.filter(({ replicas }) => canSeparateMachines(sitesWith(replicas), targets)).map(({ name }) => name);
}

/** Returns the machines that run several voters, if another machine runs a broker and no voter. */
export function votersSharingMachines(quorum: Quorum, brokers: readonly Broker[]): VotersOnMachine[] {
  const byMachine = votersByMachine(quorum, brokers);
  const hasSpareMachine = brokers.some(({ machine, isFenced }) => machine !== null && !isFenced && !byMachine.has(machine));
  if (!hasSpareMachine) return [];
  return [...byMachine].filter(([, voters]) => voters.length > 1).map(([machine, voters]) => ({ machine, voters }));
}

/**
 * Groups the voters by machine. A controller-only node does not register, so its machine is inferred from its address: it is the
 * machine of the brokers with the same host, or else the host itself. A voter whose machine stays unknown is omitted.
 */
export function votersByMachine({ voters, nodes }: Quorum, brokers: readonly Broker[]): ReadonlyMap<string, readonly number[]> {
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

/** Describes the findings for `cluster health`, each with its remedy. */
export function sharedMachineWarnings(partitions: readonly string[], voters: readonly VotersOnMachine[]): string[] {
  const aboutReplicas =
    `${partitions.length} partition(s) have several replicas on one machine: ${someNames(partitions)}; ` +
    'separate them with `jackdaw cluster balance --now`';
  return [
    ...(partitions.length === 0 ? [] : [aboutReplicas]),
    ...voters.map(
      (one) =>
        `voters ${one.voters.join(', ')} share machine ${one.machine}; add a voter on another machine, then remove one of these`,
    ),
  ];
}
