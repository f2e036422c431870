/**
 * `jackdaw cluster restart-safe [ID | --machine NAME]`: checks whether a broker, or all brokers of a machine, can be stopped
 * now, for rolling-restart scripts.
 *
 * Exits with code 0 if, without them, every partition keeps `min.insync.replicas` and the quorum keeps a majority, and they can
 * hand over their `acks=1` records in time. It reads only current metadata, and does not count on a node that is sick, stale or
 * unreachable.
 *
 * Partitions that any restart would interrupt, and a quorum of one or two voters, are listed but do not affect the result.
 */
import {
  apis,
  describeQuorum,
  hasHiddenTopics,
  sickBrokerRemedy,
  sickBrokerText,
  silentVoters,
  votersByMachine,
  type Cluster,
  type DescribedBroker,
  type QuorumDescription,
} from '@jackdaw/client';
import {
  hasVoterToSpare,
  machineRestartVerdict,
  restartVerdict,
  someNames,
  votersThatSpareOne,
  type RestartVerdict,
  type SyncedPartition,
} from '@jackdaw/metadata';
import { minIsrFor } from '@jackdaw/protocol';
import { setTimeout as sleep } from 'node:timers/promises';
import { surveyCluster, type ClusterSurvey } from '../../cluster-survey.ts';
import { defineCommand } from '../../command.ts';
import { hiddenTopicsError } from '../../hidden-topics.ts';
import { CommandError, exitCodes, UsageError } from '../../failure.ts';
import { duration, text } from '../../input/options.ts';
import { parseInteger } from '../../input/quantities.ts';
import { addingReplicasOf, missingReplicas } from '../../moves/adding-replicas.ts';
import { readMovingTopics } from '../../moves/moving-topics.ts';
import { brokersText } from '../../moves/obstacles.ts';
import { minIsrByTopic } from '../../min-isr.ts';

interface Verdict {
  readonly safe: boolean;
  /** The broker that was checked. Null if the check covers a machine or any single broker. */
  readonly broker: number | null;
  /** Present only with `--machine`. */
  readonly machine?: CheckedMachine;
  /** Partitions that would fall below `min.insync.replicas`. */
  readonly atRisk: readonly string[];
  /** Partitions with too few replicas to stay available during any restart of their broker. */
  readonly interrupted: readonly string[];
  /** The reason why the quorum cannot lose a voter, or null if it can. */
  readonly quorum: string | null;
  /** Present if a voter would stop, and the quorum has too few voters to keep its majority during any restart. */
  readonly interruptsQuorum?: true;
  /** Describes the nodes that are sick, sidelined, stale or unreachable. Present if there are any. */
  readonly faults?: readonly string[];
  /** The brokers whose handover would time out. Present if there are any. */
  readonly backlogs?: readonly Backlog[];
}

interface Backlog {
  readonly broker: number;
  /** The estimated duration of the handover, or null if the followers make no progress. */
  readonly handoverMs: number | null;
  readonly timeoutMs: number;
}

interface CheckedMachine {
  readonly name: string;
  readonly brokers: readonly number[];
  /** Partitions with so many replicas on the machine that they would be at risk even with all replicas in sync. */
  readonly concentrated: readonly string[];
}

interface NamedPartition extends SyncedPartition {
  readonly name: string;
  /** The replicas, excluding those that a reassignment is still adding. */
  readonly replicas: readonly number[];
}

const pollIntervalMs = 500;
const reportTimeoutMs = 5_000;
const noController = 'no controller responds';
const noCurrentBroker = 'no reachable broker has current metadata';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('id', {
        type: 'string',
        describe: 'The node.id of a broker or controller; by default, checks whether any one can be stopped',
      })
      .option('machine', text('machine', 'Check all brokers on this machine, as if they stopped together'))
      .option('wait', { ...duration('wait', 'Wait up to this long until it is safe') }),
  run: async (args, context) => {
    const broker = args.id === undefined ? null : parseInteger(args.id, 'id', { min: 0 });
    const { machine } = args;
    if (broker !== null && machine !== undefined) throw new UsageError('a broker id cannot be combined with --machine');
    const cluster = await context.connect();
    const check = async (): Promise<Verdict> => {
      const survey = await surveyCluster(cluster);
      return machine === undefined ? checkBroker(survey, broker) : checkMachine(survey, machine);
    };
    const endMs = Date.now() + Number(args.wait ?? 0);
    let verdict = await check();
    while (!verdict.safe && Date.now() < endMs) {
      await sleep(Math.min(pollIntervalMs, endMs - Date.now()));
      verdict = await check();
    }
    await context.out.sheet({
      data: verdict,
      name: verdict.safe ? 'safe' : 'unsafe',
      lines: () => linesOf(verdict),
    });
    return verdict.safe ? exitCodes.done : exitCodes.failed;
  },
});

async function checkBroker(survey: ClusterSurvey, broker: number | null): Promise<Verdict> {
  const { cluster, brokers } = survey;
  const sick = sickNodes(survey);
  const isVoter = survey.quorum?.voters.some(({ replicaId }) => replicaId === broker) === true;
  if (broker !== null && !isVoter && !brokers.some(({ nodeId }) => nodeId === broker)) {
    throw new UsageError(`broker ${broker} does not exist; the brokers are ${brokers.map(({ nodeId }) => nodeId).join(', ')}`);
  }
  const mayStop = (id: number): boolean => broker === null || id === broker;
  const described = await currentQuorum(survey);
  if (described === null) return { ...unchecked(survey), broker };
  const { atRisk, interrupted } = classify(await syncedPartitions(cluster), (partition) =>
    restartVerdict(partition, mayStop, sick),
  );
  const quorum = quorumObstacle(described, survey, broker === null ? null : [broker]);
  const late = await backlogsOf(survey, mayStop);
  const safe = atRisk.length === 0 && quorum === null && late.backlogs === undefined;
  return { safe, broker, atRisk, interrupted, quorum, ...quorumInterruption(described, mayStop), ...faultsOf(survey), ...late };
}

async function checkMachine(survey: ClusterSurvey, machine: string): Promise<Verdict> {
  const { cluster, brokers } = survey;
  const sick = sickNodes(survey);
  const described = await currentQuorum(survey);
  const stopping = new Set(brokers.filter((broker) => broker.machine === machine).map(({ nodeId }) => nodeId));
  if (described === null) return { ...unchecked(survey), machine: { name: machine, brokers: [...stopping], concentrated: [] } };
  expectMachines(brokers);
  const voters = votersByMachine(described, brokers);
  const known = new Set([...brokers.flatMap((broker) => broker.machine ?? []), ...voters.keys()]);
  if (!known.has(machine)) {
    throw new UsageError(`machine ${machine} does not exist; the machines are ${[...known].toSorted().join(', ')}`);
  }
  const partitions = await syncedPartitions(cluster);
  const { atRisk, interrupted } = classify(partitions, (partition) => machineRestartVerdict(partition, stopping, sick));
  const { atRisk: concentrated } = classify(partitions, (partition) =>
    machineRestartVerdict({ ...partition, isr: partition.replicas }, stopping),
  );
  const localVoters = voters.get(machine) ?? [];
  const quorum = quorumObstacle(described, survey, localVoters);
  const late = await backlogsOf(survey, (id) => stopping.has(id));
  return {
    safe: atRisk.length === 0 && quorum === null && late.backlogs === undefined,
    broker: null,
    machine: { name: machine, brokers: [...stopping], concentrated },
    atRisk,
    interrupted,
    quorum,
    ...quorumInterruption(described, (id) => localVoters.includes(id)),
    ...faultsOf(survey),
    ...late,
  };
}

/** Asks the brokers that would stop for their estimates. A broker without one, such as Apache Kafka's, passes. */
async function backlogsOf(survey: ClusterSurvey, mayStop: (id: number) => boolean): Promise<Pick<Verdict, 'backlogs'>> {
  const { cluster, brokers, unreachableBrokers } = survey;
  const asked = brokers.filter(({ nodeId, isFenced }) => mayStop(nodeId) && !isFenced && !unreachableBrokers.includes(nodeId));
  const backlogOf = async ({ nodeId }: DescribedBroker): Promise<Backlog[]> => {
    const report = await cluster
      .limitedTo([nodeId])
      .callNode(nodeId, apis.describeHealth, { wantsAddressCheck: false }, { timeoutMs: reportTimeoutMs })
      .catch(() => null);
    if (report === null || (report.handoverMs >= 0 && report.handoverMs <= report.handoverTimeoutMs)) return [];
    return [
      { broker: nodeId, handoverMs: report.handoverMs < 0 ? null : report.handoverMs, timeoutMs: report.handoverTimeoutMs },
    ];
  };
  const backlogs = (await Promise.all(asked.map(backlogOf))).flat();
  return backlogs.length === 0 ? {} : { backlogs };
}

/** Resolves to null if the metadata may be stale. */
async function currentQuorum({ cluster, isCurrent, quorum }: ClusterSurvey): Promise<QuorumDescription | null> {
  // Unlike the survey, this command cannot do without the quorum, so repeat a denied request for its error.
  return isCurrent ? (quorum ?? (await describeQuorum(cluster))) : null;
}

function unchecked(survey: ClusterSurvey): Verdict {
  const quorum = survey.hasController ? noCurrentBroker : noController;
  return { safe: false, broker: null, atRisk: [], interrupted: [], quorum, ...faultsOf(survey) };
}

/** Returns the nodes that cannot stand in for a stopped one. A broker that an operator has sidelined can, where it is in sync. */
function sickNodes({ sickBrokers, unreachableBrokers, staleNodes }: ClusterSurvey): ReadonlySet<number> {
  const faulty = sickBrokers.filter(({ reason }) => reason !== 'operator').map(({ brokerId }) => brokerId);
  return new Set([...faulty, ...unreachableBrokers, ...staleNodes]);
}

function faultsOf({ sickBrokers, unreachableBrokers, staleNodes }: ClusterSurvey): Pick<Verdict, 'faults'> {
  const faults = [
    ...sickBrokers.map((sick) => `${sickBrokerText(sick)}; ${sickBrokerRemedy(sick)}`),
    ...unreachableBrokers.map((id) => `broker ${id} does not respond to this command`),
    ...staleNodes.map((id) => `node ${id} has stale metadata`),
  ];
  return faults.length === 0 ? {} : { faults };
}

function quorumInterruption({ voters }: QuorumDescription, mayStop: (id: number) => boolean): Pick<Verdict, 'interruptsQuorum'> {
  const isInterrupted = voters.length < votersThatSpareOne && voters.some(({ replicaId }) => mayStop(replicaId));
  return isInterrupted ? { interruptsQuorum: true } : {};
}

/** Throws if a running broker's machine is unknown, because that broker might be on the machine that is about to stop. */
function expectMachines(brokers: readonly DescribedBroker[]): void {
  const unknown = brokers.filter(({ machine, isFenced }) => machine === null && !isFenced).map(({ nodeId }) => nodeId);
  if (unknown.length === 0) return;
  throw new CommandError('UNSUPPORTED', `the machine of ${brokersText(unknown)} is unknown`, {
    hint: '--machine needs a Jackdaw cluster, and DESCRIBE on it; otherwise check one broker at a time',
  });
}

function classify(
  partitions: readonly NamedPartition[],
  verdictOf: (partition: NamedPartition) => RestartVerdict,
): Record<RestartVerdict, string[]> {
  const found: Record<RestartVerdict, string[]> = { spared: [], atRisk: [], interrupted: [] };
  for (const partition of partitions) found[verdictOf(partition)].push(partition.name);
  return found;
}

async function syncedPartitions(cluster: Cluster): Promise<NamedPartition[]> {
  const { topics, ongoing } = await readMovingTopics(cluster);
  const names = topics.map(({ name }) => name);
  const minima = await minIsrByTopic(cluster, names);
  if (minima.size < names.length || (await hasHiddenTopics(cluster))) throw hiddenTopicsError('a restart is safe');
  const arriving = addingReplicasOf(ongoing);
  return topics.flatMap(({ name, partitions }) =>
    partitions.map((one) => {
      // Count all replicas except those that a reassignment is still adding.
      const replicas = [...one.isr, ...missingReplicas(name, one, arriving)];
      const replicaCount = replicas.length;
      const minIsr = minIsrFor(minima.get(name) ?? 1, replicaCount);
      return { name: `${name}-${one.partition}`, replicas, replicaCount, isr: one.isr, minIsr };
    }),
  );
}

/** Returns why the quorum cannot lose the `stopping` nodes, or null if it can. If `stopping` is null, any one node may stop. */
function quorumObstacle(quorum: QuorumDescription, survey: ClusterSurvey, stopping: readonly number[] | null): string | null {
  const voters = quorum.voters.map(({ replicaId }) => replicaId);
  const isFenced = (id: number): boolean => survey.brokers.some((broker) => broker.nodeId === id && broker.isFenced);
  const away = new Set([...silentVoters(quorum), ...voters.filter(isFenced)]);
  const lost = stopping?.filter((id) => voters.includes(id) && !away.has(id)) ?? null;
  if (lost?.length === 0 || voters.length < votersThatSpareOne) return null;
  // A voter that this command cannot reach may still vote, so it counts as down only if it is not the one to stop.
  for (const id of survey.unreachableBrokers) if (voters.includes(id) && lost?.includes(id) !== true) away.add(id);
  const sick = [...sickNodes(survey)].filter((id) => voters.includes(id) && !away.has(id) && lost?.includes(id) !== true);
  if (hasVoterToSpare({ voters: voters.length, running: voters.length - away.size - sick.length }, lost?.length ?? 1))
    return null;
  return [
    ...(away.size === 0 ? [] : [`${away.size} of ${voters.length} voters down: ${[...away].join(', ')}`]),
    ...(sick.length === 0 ? [] : [`${sick.length} of ${voters.length} voters sick: ${sick.join(', ')}`]),
    ...(lost === null || lost.length === 1
      ? []
      : [`${lost.length} of ${voters.length} voters on this machine: ${lost.join(', ')}`]),
  ].join(', and ');
}

function linesOf(verdict: Verdict): string[] {
  const { safe, machine, atRisk, interrupted, quorum } = verdict;
  const concentrated = machine?.concentrated ?? [];
  const remedy = 'restart its brokers one at a time, or see `jackdaw cluster health`';
  return [
    `${subjectOf(verdict)} ${safe ? 'can' : 'cannot'} be stopped now${safe ? '' : ' without an interruption'}.`,
    ...(atRisk.length === 0
      ? []
      : [`Would fall below min.insync.replicas, or lose the last healthy replica: ${someNames(atRisk)}`]),
    ...(concentrated.length === 0 ? [] : [`Too many replicas on this machine: ${someNames(concentrated)}; ${remedy}`]),
    ...(quorum === null ? [] : [quorumLine(quorum)]),
    ...(verdict.backlogs ?? []).map(backlogLine),
    ...(verdict.faults ?? []).map((fault) => `Note: ${fault}`),
    ...(interrupted.length === 0 ? [] : [`Unavailable during any restart of their broker: ${someNames(interrupted)}`]),
    ...(verdict.interruptsQuorum === true ? [noControllerNote] : []),
  ];
}

function backlogLine({ broker, handoverMs, timeoutMs }: Backlog): string {
  if (handoverMs === null) {
    return `Broker ${broker} would lose acks=1 records that its followers have stopped copying; see \`jackdaw cluster health\``;
  }
  const [neededSeconds, limitSeconds] = [Math.ceil(handoverMs / 1_000), timeoutMs / 1_000];
  return (
    `Broker ${broker} would need about ${neededSeconds} s to hand over its acks=1 records, ` +
    `but gives up after ${limitSeconds} s. Slow the producers down until the followers catch up, ` +
    "or raise jackdaw.handover.timeout.ms and the broker's stop timeout"
  );
}

function quorumLine(obstacle: string): string {
  if (obstacle === noCurrentBroker) return 'No reachable broker has current metadata, so the partitions were not checked';
  return obstacle === noController
    ? 'No controller responds, so the partitions were not checked. Start the voters that are down'
    : `The quorum would lose its majority, with ${obstacle}`;
}

const noControllerNote =
  `With fewer than ${votersThatSpareOne} voters, there is no controller during any restart of a voter: ` +
  'leader elections, topic changes and new idempotent producers wait for it';

function subjectOf({ broker, machine }: Verdict): string {
  if (machine === undefined) return broker === null ? 'Any one broker' : `Broker ${broker}`;
  return machine.brokers.length === 0 ? `Machine ${machine.name}` : `Machine ${machine.name} (${brokersText(machine.brokers)})`;
}
