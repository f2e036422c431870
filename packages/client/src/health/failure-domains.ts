/**
 * Finds the machines and racks whose loss would end the quorum, or stop `acks=all` writes to a replicated partition, and the
 * brokers whose disks have the only copy of a partition. The CLI, the console and the metrics share this rule.
 *
 * It judges where voters and replicas are assigned, not which of them are running, so a restart changes nothing. A risk is not a
 * finding, because nothing has failed yet.
 */
import { someNames } from '@jackdaw/metadata';
import { minIsrFor, type MinIsrSetting } from '@jackdaw/protocol';
import { votersByMachine, type PlacedBroker, type QuorumAddresses } from './voter-machines.ts';

export const acceptedRisksKey = 'jackdaw.health.accepted.risks';

/** These names appear in JSON output, in metric labels and in `acceptedRisksKey`, so they must not change. */
export type FailureDomain = 'machine' | 'rack' | 'disk';

export interface FailureRisk {
  readonly domain: FailureDomain;
  /** The machines, the racks, or for `disk` the broker ids. The loss of any one of them has the effect. */
  readonly names: readonly string[];
  readonly effect: 'quorum' | 'writes' | 'records';
  readonly problem: string;
  readonly remedy: string;
}

export interface ClusterLayout {
  /** All registered brokers, including those that are down. */
  readonly brokers: readonly PlacedBroker[];
  /** Null if the voters are unknown. */
  readonly quorum: QuorumAddresses | null;
  /** The value of `acceptedRisksKey`. */
  readonly accepted: readonly string[];
}

/** The partitions that are at risk for one reason. */
interface Tally {
  count: number;
  readonly examples: string[];
  readonly domainNames: Set<string>;
  /** The number of machines or racks over which all of these partitions could be spread safely. */
  neededDomains: number;
}

interface Domains {
  readonly domain: FailureDomain;
  /** The machine or rack of each node whose risk is judged. */
  readonly nameOf: ReadonlyMap<number, string>;
  /** The number of machines or racks that have a broker. */
  readonly brokerDomains: number;
  /** The partitions with too many replicas in one machine or rack. */
  readonly crowded: Tally;
  /** The partitions that need all their replicas, so that no placement would help. */
  readonly withoutSpare: Tally;
}

const maxExamples = 10;
/** The fewest machines or racks of which a quorum can lose any one. */
const safeQuorumDomains = 3;

/** Add every partition, and then read `risks`. */
export class FailureDomains {
  readonly #voters: readonly number[];
  readonly #judged: readonly Domains[];
  /** The partitions with one replica. Null if the cluster has no second broker, or accepts the risk. */
  readonly #singleCopies: Tally | null;

  constructor({ brokers, quorum, accepted }: ClusterLayout) {
    this.#voters = (quorum?.voters ?? []).map(({ replicaId }) => replicaId).toSorted((a, b) => a - b);
    const machines = machinesOf(brokers, quorum);
    const racks = racksOf(brokers, machines);
    const domainsOf = (domain: FailureDomain, all: ReadonlyMap<number, string>, nameOf = all): Domains => ({
      domain,
      nameOf,
      brokerDomains: new Set(brokers.flatMap(({ nodeId }) => all.get(nodeId) ?? [])).size,
      crowded: newTally(),
      withoutSpare: newTally(),
    });
    const all = [domainsOf('machine', machines), domainsOf('rack', racks, withoutSingleMachines(racks, machines))];
    this.#judged = all.filter(({ domain, nameOf }) => brokers.length > 1 && nameOf.size > 0 && !accepted.includes(domain));
    this.#singleCopies = brokers.length > 1 && !accepted.includes('disk') ? newTally() : null;
  }

  /** Whether any partition could be at risk. If not, there is no need to add them. */
  get isJudging(): boolean {
    return this.#judged.length > 0 || this.#singleCopies !== null;
  }

  /** `replicas` are those that remain after a reassignment. Without `name`, the partition is only counted. */
  addPartition(replicas: readonly number[], minInsyncReplicas: MinIsrSetting, name?: string): void {
    if (replicas.length === 1 && this.#singleCopies !== null) {
      this.#singleCopies.count++;
      this.#singleCopies.domainNames.add(String(replicas[0]));
    }
    if (replicas.length < 2) return;
    const spareReplicas = replicas.length - minIsrFor(minInsyncReplicas, replicas.length);
    for (const { nameOf, crowded, withoutSpare } of this.#judged) {
      const names = replicas.map((id) => nameOf.get(id));
      const critical = names.filter((one): one is string => one !== undefined && countOf(names, one) > spareReplicas);
      if (critical.length === 0) continue;
      const tally = spareReplicas === 0 ? withoutSpare : crowded;
      tally.count++;
      if (name !== undefined && tally.examples.length < maxExamples) tally.examples.push(name);
      for (const one of critical) tally.domainNames.add(one);
      // The cause has nothing to do with machines or racks, so one report of it is enough.
      if (spareReplicas === 0) return;
      tally.neededDomains = Math.max(tally.neededDomains, Math.ceil(replicas.length / spareReplicas));
    }
  }

  get risks(): FailureRisk[] {
    const ofDomains = this.#judged.flatMap((domains) => [...quorumRisks(domains, this.#voters), ...writeRisks(domains)]);
    return [...ofDomains, ...diskRisks(this.#singleCopies)];
  }
}

export function failureRiskText({ problem, remedy }: FailureRisk): string {
  return `${problem}; ${remedy}`;
}

function newTally(): Tally {
  return { count: 0, examples: [], domainNames: new Set(), neededDomains: 0 };
}

function countOf(names: readonly (string | undefined)[], name: string): number {
  let count = 0;
  for (const one of names) if (one === name) count++;
  return count;
}

function machinesOf(brokers: readonly PlacedBroker[], quorum: QuorumAddresses | null): Map<number, string> {
  const machines = new Map(brokers.flatMap(({ nodeId, machine }) => (machine === null ? [] : [[nodeId, machine] as const])));
  for (const [machine, ids] of quorum === null ? [] : votersByMachine(quorum, brokers)) {
    for (const id of ids) machines.set(id, machine);
  }
  return machines;
}

/** A node without a rack, such as a dedicated controller, is in the rack of the brokers on its machine. */
function racksOf(brokers: readonly PlacedBroker[], machines: ReadonlyMap<number, string>): Map<number, string> {
  const racks = new Map(brokers.flatMap(({ nodeId, rack }) => (rack ? [[nodeId, rack] as const] : [])));
  const machineRacks = new Map([...racks].map(([id, rack]) => [machines.get(id), rack]));
  for (const [id, machine] of machines) {
    const rack = racks.get(id) ?? machineRacks.get(machine);
    if (rack !== undefined) racks.set(id, rack);
  }
  return racks;
}

/** Leaves out each rack that has the same nodes as one machine, as `--instance` arranges. Its risk is that machine's. */
function withoutSingleMachines(racks: ReadonlyMap<number, string>, machines: ReadonlyMap<number, string>): Map<number, string> {
  const machineNodes = new Set([...nodesByName(machines).values()].map(String));
  const rackNodes = nodesByName(racks);
  return new Map([...racks].filter(([, rack]) => !machineNodes.has(String(rackNodes.get(rack)))));
}

function nodesByName(nameOf: ReadonlyMap<number, string>): Map<string, number[]> {
  const nodes = new Map<string, number[]>();
  for (const [id, name] of [...nameOf].sort(([a], [b]) => a - b)) nodes.set(name, [...(nodes.get(name) ?? []), id]);
  return nodes;
}

function quorumRisks({ domain, nameOf, brokerDomains }: Domains, voters: readonly number[]): FailureRisk[] {
  const votersIn = nodesByName(new Map([...nameOf].filter(([id]) => voters.includes(id))));
  const critical = [...votersIn].filter(([, ids]) => 2 * ids.length >= voters.length);
  const [first] = critical;
  if (first === undefined) return [];
  const names = critical.map(([name]) => name);
  const share = `${names.length > 1 ? 'each' : 'it'} has ${first[1].length} of ${voters.length} voter(s)`;
  const available = Math.max(brokerDomains, new Set(nameOf.values()).size);
  const spread = `spread the voters over at least ${safeQuorumDomains} ${domain}s`;
  const remedy =
    available < safeQuorumDomains
      ? `${spread} (the cluster has ${available}), ${orAccept(domain)}`
      : `${spread} with \`jackdaw quorum add\` and \`jackdaw quorum remove\`, so that none has half of them`;
  return [{ domain, names, effect: 'quorum', problem: `${losing(domain, names)} would end the quorum: ${share}`, remedy }];
}

function writeRisks({ domain, brokerDomains, crowded, withoutSpare }: Domains): FailureRisk[] {
  const riskOf = ({ count, examples, domainNames }: Tally, cause: string, remedy: string): FailureRisk[] => {
    const names = [...domainNames].sort();
    const listed = examples.length === 0 ? '' : `: ${someNames(examples, count)}`;
    const problem = `${losing(domain, names)} would stop acks=all writes to partitions ${cause} (${count} in all${listed})`;
    return count === 0 ? [] : [{ domain, names, effect: 'writes', problem, remedy }];
  };
  const spread =
    brokerDomains < crowded.neededDomains
      ? `spread the brokers over at least ${crowded.neededDomains} ${domain}s (they are in ${brokerDomains}) and run ` +
        `\`jackdaw cluster balance --now\`, ${orAccept(domain)}`
      : 'spread the replicas with `jackdaw cluster balance --now`';
  return [
    ...riskOf(crowded, 'with too many replicas there', spread),
    ...riskOf(withoutSpare, 'that need all their replicas', 'add replicas to them, or lower their min.insync.replicas'),
  ];
}

function diskRisks(singleCopies: Tally | null): FailureRisk[] {
  if (singleCopies === null || singleCopies.count === 0) return [];
  const names = [...singleCopies.domainNames].sort((a, b) => Number(a) - Number(b));
  const problem = `losing one disk would lose the records of partitions with a single replica (${singleCopies.count} in all)`;
  const remedy = `add replicas with the commands that \`jackdaw cluster health\` prints, ${orAccept('disk')}`;
  return [{ domain: 'disk', names, effect: 'records', problem, remedy }];
}

function losing(domain: FailureDomain, names: readonly string[]): string {
  return names.length === 1 ? `losing ${domain} ${names.join()}` : `losing one of the ${domain}s ${someNames(names)}`;
}

function orAccept(domain: FailureDomain): string {
  return `or accept the risk by adding ${domain} to the broker config ${acceptedRisksKey}`;
}
