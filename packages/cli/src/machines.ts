/**
 * Finds replicas and voters that share a machine, so that one failure would take several of them. It does no I/O.
 */
import { votersByMachine, type DescribedBroker, type QuorumAddresses } from '@jackdaw/client';
import { canSeparateMachines, hasSharedMachines, sitesOf, someNames } from '@jackdaw/metadata';

type Broker = Pick<DescribedBroker, 'nodeId' | 'host' | 'rack' | 'machine' | 'instance' | 'isFenced'>;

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
export function votersSharingMachines(quorum: QuorumAddresses, brokers: readonly Broker[]): VotersOnMachine[] {
  const byMachine = votersByMachine(quorum, brokers);
  const hasSpareMachine = brokers.some(({ machine, isFenced }) => machine !== null && !isFenced && !byMachine.has(machine));
  if (!hasSpareMachine) return [];
  return [...byMachine].filter(([, voters]) => voters.length > 1).map(([machine, voters]) => ({ machine, voters }));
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

/** Returns a clause if the brokers' machines are unknown, so that the lack of a warning is not taken for safety. */
export function unknownMachines(brokers: readonly Pick<Broker, 'machine'>[]): string[] {
  if (brokers.length < 2 || brokers.every(({ machine }) => machine !== null)) return [];
  return [
    'whether the cluster can lose a machine: that needs DESCRIBE on the cluster, and brokers that have registered their machines',
  ];
}
