/**
 * `jackdaw cluster health`: reports whether the cluster is healthy, with details.
 *
 * A cluster is healthy if the shared health rules find nothing worse than a warning. This command adds warnings of its own: a
 * quorum that cannot lose a voter, a machine or rack that the cluster cannot lose, topics with a single replica, replicas or
 * voters that needlessly share a machine, and a limit that is nearly reached. With `--exit-code`, an unhealthy cluster makes the
 * command fail.
 *
 * Stuck schedules and the problems of mirrors and backups are reported but do not make the cluster unhealthy, so that no client's
 * record, and no outage of another cluster or an object store, can stop a rolling restart.
 */
import { abridged } from '@jackdaw/base';
import {
  acceptedRisksKey,
  describeBackup,
  describeMirrors,
  directoriesOf,
  FailureDomains,
  failureRiskText,
  findingText,
  findNearLimits,
  hasHiddenTopics,
  listOverdueQueues,
  listStuckSchedules,
  nearLimitWarning,
  overdueQueueWarning,
  problemOf,
  quorumRisk,
  sickBrokerText,
  type BrokerLimit,
  type BrokerStorage,
  type Cluster,
  type FailureRisk,
  type FindingKind,
  type HealthFinding,
  type PartitionProblems,
  type SickBroker,
  type StuckSchedule,
} from '@jackdaw/client';
import { balanceKeys } from '@jackdaw/client/drain';
import { discoveryKeys, reliesOnZooKeeper, zooKeeperWarning } from '@jackdaw/metadata';
import { isFullyCordoned, parseIds } from '../../balance/balance-state.ts';
import { settingsOfBrokers } from '../../broker-settings.ts';
import { isUnsupported } from '../../cluster-survey.ts';
import { defineCommand } from '../../command.ts';
import { assessCluster } from '../../health-facts.ts';
import { hiddenTopicsWarning } from '../../hidden-topics.ts';
import { exitCodes } from '../../failure.ts';
import { findRaisableFeatures, raisableFeatureText, type RaisableFeature } from '../../feature-levels.ts';
import { duration, flag } from '../../input/options.ts';
import {
  partitionsSharingMachines,
  sharedMachineWarnings,
  unknownMachines,
  votersSharingMachines,
  type VotersOnMachine,
} from '../../machines.ts';
import { sheetLines, type Sheet } from '../../output/output.ts';
import type { Tone } from '../../output/style.ts';
import { renderFacts } from '../../output/table.ts';
import { watch } from '../../output/watch.ts';
import { findSingleCopyTopics, singleCopyWarnings, type SingleCopyTopic } from '../../single-copies.ts';

interface Health {
  readonly healthy: boolean;
  /** The results of the rules that all tools share, the most severe first. */
  readonly findings: readonly HealthFinding[];
  /** A clause for each fact that could not be learned. */
  readonly unknown: readonly string[];
  readonly clusterId: string;
  readonly controllerId: number;
  readonly brokers: readonly number[];
  readonly fencedBrokers: readonly number[];
  readonly sickBrokers: readonly SickBroker[];
  /** The brokers that are up according to the controller, but did not respond to this command. */
  readonly unreachableBrokers: readonly number[];
  /** The running brokers and voters whose metadata is outdated. */
  readonly staleNodes: readonly number[];
  /** The dedicated controllers that are down. Null if the quorum could not be described. */
  readonly offlineControllers: readonly number[] | null;
  /** The failed log directories, as `broker:path`. */
  readonly failedDisks: readonly string[];
  readonly leaderless: readonly string[];
  /**
   * The brokers that are down and have a replica of a leaderless partition. The partition may be unable to elect a leader until
   * they are started.
   */
  readonly brokersToStart: readonly number[];
  readonly underReplicated: readonly string[];
  readonly underMinIsr: readonly string[];
  /** True if the user may not describe some topics or their configs, which are then not checked. */
  readonly hasHiddenTopics: boolean;
  /** Null if none were found but a broker did not respond. */
  readonly stuckSchedules: readonly StuckSchedule[] | null;
  /** The topics and other items that a mirror should copy but cannot. Null if the brokers could not be asked. */
  readonly mirrorProblems: readonly MirrorProblem[] | null;
  /** Null if the cluster could not be asked. */
  readonly backupProblems: readonly string[] | null;
  /** The limits of which a broker uses at least 80 %. Null if none were found but a broker could not be asked. */
  readonly nearLimits: readonly BrokerLimit[] | null;
  /** Enabled settings that relax security and are meant only for the duration of a migration. */
  readonly openDoors: readonly PermissiveSetting[];
  /** The settings without which the cluster refuses a broker, unless its config file turns them off. */
  readonly requiredSettings: readonly string[];
  /** The features whose level all brokers allow to be raised. Null if a broker is down or did not respond. */
  readonly raisableFeatures: readonly RaisableFeature[] | null;
  /** The metadata quorum's voters. Empty if the user is not authorized to describe the quorum. */
  readonly voters: readonly number[];
  /** The partitions that have several replicas on one machine although another machine could take one. */
  readonly replicasSharingMachine: readonly string[];
  /** The machines with several voters, if another machine has none. */
  readonly votersSharingMachine: readonly VotersOnMachine[];
  /** The machines, racks and disks that the cluster cannot lose, unless that risk has been accepted. */
  readonly failureRisks: readonly FailureRisk[];
  /** The topics behind the `disk` risk. */
  readonly singleCopyTopics: readonly SingleCopyTopic[];
  /** Risks that cause no harm now but would after the next failure, or with more load. */
  readonly warnings: readonly string[];
}

interface MirrorProblem {
  readonly mirror: string;
  readonly message: string;
}

interface PermissiveSetting {
  readonly setting: string;
  /** The brokers on which the setting is enabled. */
  readonly brokers: readonly number[];
}

type StorageByBroker = ReadonlyMap<number, BrokerStorage>;
type SettingsByBroker = ReadonlyMap<number, ReadonlyMap<string, string>>;

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .option('watch', { ...flag('Refresh until Ctrl-C'), alias: 'w' })
      .option('interval', { ...duration('interval', 'Refresh interval for --watch'), default: '1s' })
      .option('exit-code', flag('Exit with 1 unless the cluster is healthy')),
  run: async (args, context) => {
    if (args.watch) {
      await watch(context, Number(args.interval ?? 1000), async (paint) =>
        sheetLines(
          toSheet(await readHealth((await context.connect({ acceptsOldCluster: true })).probing())),
          context.out.format,
          paint,
        ),
      );
      return exitCodes.done;
    }
    const health = await readHealth((await context.connect({ acceptsOldCluster: true })).probing());
    await context.out.sheet(toSheet(health));
    return args['exit-code'] && !health.healthy ? exitCodes.failed : exitCodes.done;
  },
});

async function readHealth(anyBroker: Cluster): Promise<Health> {
  const { survey: described, facts, findings, unknown, partitions, hasHiddenConfigs, storage } = await assessCluster(anyBroker);
  const { cluster, quorum, sickBrokers, unreachableBrokers, staleNodes, offlineControllers } = described;
  // Trust this controller id only if the quorum responds. Without a quorum nothing updates the metadata, so it still lists the
  // last controller, and every broker as up.
  const controllerId = described.hasController ? described.controllerId : -1;
  const namesOf = (problem: keyof PartitionProblems): string[] =>
    partitions.filter(({ problems }) => problems[problem] > 0).map(({ name }) => name);
  const fencedBrokers = described.brokers.filter((broker) => broker.isFenced).map((broker) => broker.nodeId);
  const brokers = described.brokers.filter((broker) => !broker.isFenced).map((broker) => broker.nodeId);
  const leaderlessReplicas = new Set(partitions.flatMap(({ problems, replicas }) => (problems.offline > 0 ? replicas : [])));
  const brokersToStart = [...leaderlessReplicas].filter((id) => !brokers.includes(id)).sort((a, b) => a - b);
  const failedDisks = [...directoriesOf(facts)].flatMap(([id, directories]) =>
    directories.filter(({ isFailed }) => isFailed).map(({ path }) => `${id}:${path}`),
  );
  const settings = await readSettings(cluster);
  const voters = quorum?.voters.map(({ replicaId }) => replicaId) ?? [];
  const closed = closedBrokers(storage, settings);
  const replicasSharingMachine = partitionsSharingMachines(
    partitions.map(({ name, targetReplicas }) => ({ name, replicas: targetReplicas })),
    described.brokers,
    closed,
  );
  const votersSharingMachine = quorum === null ? [] : votersSharingMachines(quorum, described.brokers);
  const accepted = [...settings.values()]
    .flatMap((values) => (values.get(acceptedRisksKey) ?? '').split(','))
    .map((one) => one.trim());
  const domains = new FailureDomains({ brokers: described.brokers, quorum, accepted });
  for (const { name, targetReplicas, minInsyncReplicas } of partitions)
    domains.addPartition(targetReplicas, minInsyncReplicas, name);
  const failureRisks = domains.risks;
  const open = described.brokers.filter(({ nodeId }) => !closed.has(nodeId));
  const singleCopyTopics = accepted.includes('disk') ? [] : findSingleCopyTopics(partitions, open);
  const risk = quorumRisk(voters, new Set([...voters, ...described.brokers.map(({ nodeId }) => nodeId)]).size);
  const nearLimits = await findNearLimits(cluster, brokers).catch(() => null);
  const [stuckSchedules, overdueQueues] = await Promise.all([
    findStuckSchedules(cluster),
    listOverdueQueues(cluster).catch(() => []),
  ]);
  const hasSkippedBroker = brokers.some((id) => !cluster.brokers.has(id));
  return {
    healthy: described.isCurrent && findings.every(({ impact }) => impact === 'warning'),
    findings,
    unknown: [...unknown, ...(accepted.includes('machine') ? [] : unknownMachines(described.brokers))],
    clusterId: described.clusterId,
    controllerId,
    brokers,
    fencedBrokers,
    sickBrokers,
    unreachableBrokers,
    staleNodes,
    offlineControllers,
    failedDisks,
    leaderless: namesOf('offline'),
    brokersToStart,
    underReplicated: namesOf('underReplicated'),
    underMinIsr: namesOf('underMinIsr'),
    hasHiddenTopics: hasHiddenConfigs || (await hasHiddenTopics(cluster)),
    stuckSchedules: hasSkippedBroker && stuckSchedules?.length === 0 ? null : stuckSchedules,
    mirrorProblems: await findMirrorProblems(cluster),
    backupProblems: await findBackupProblems(cluster),
    nearLimits,
    openDoors: findPermissiveSettings(settings),
    requiredSettings: [...new Set([...facts.reports.values()].flatMap(({ requiredSettings }) => requiredSettings))],
    raisableFeatures: fencedBrokers.length > 0 || hasSkippedBroker ? null : await findRaisableFeatures(cluster).catch(() => null),
    voters,
    replicasSharingMachine,
    votersSharingMachine,
    failureRisks,
    singleCopyTopics,
    warnings: [
      ...(risk === null ? [] : [risk]),
      ...(described.brokers.length === 1 && [...settings.values()].some(reliesOnZooKeeper) ? [zooKeeperWarning] : []),
      ...deploymentWarnings(settings),
      ...(accepted.includes('machine') ? [] : sharedMachineWarnings(replicasSharingMachine, votersSharingMachine)),
      ...failureRisks.filter(({ domain }) => domain !== 'disk').map(failureRiskText),
      ...singleCopyWarnings(singleCopyTopics),
      ...(nearLimits ?? []).map(nearLimitWarning),
      ...overdueQueues.map(overdueQueueWarning),
      ...findings.filter(({ kind }) => kind === 'low_disk').map(findingText),
    ],
  };
}

/** Returns the brokers that accept no new replicas, because they are cordoned or being drained. */
function closedBrokers(storage: StorageByBroker, settings: SettingsByBroker): ReadonlySet<number> {
  const cordoned = [...storage].filter(([, { directories }]) => isFullyCordoned(directories)).map(([id]) => id);
  const drained = [...settings.values()].flatMap((values) => parseIds(values.get(balanceKeys.drain) ?? ''));
  return new Set([...cordoned, ...drained]);
}

async function findStuckSchedules(cluster: Cluster): Promise<StuckSchedule[] | null> {
  const silent: number[] = [];
  try {
    const stuck = await listStuckSchedules(cluster, (nodeId) => silent.push(nodeId));
    return stuck.length === 0 && silent.length > 0 ? null : stuck;
  } catch (error) {
    return isUnsupported(error) ? [] : null;
  }
}

async function findMirrorProblems(cluster: Cluster): Promise<MirrorProblem[] | null> {
  try {
    return (await describeMirrors(cluster)).flatMap(({ name: mirror, problems, topics }) => [
      ...problems.map(({ message }) => ({ mirror, message })),
      ...topics.flatMap((topic) => {
        const problem = problemOf(topic);
        return problem === null ? [] : [{ mirror, message: `topic ${topic.topic}, ${problem}` }];
      }),
    ]);
  } catch (error) {
    return isUnsupported(error) ? [] : null;
  }
}

async function findBackupProblems(cluster: Cluster): Promise<readonly string[] | null> {
  try {
    return (await describeBackup(cluster)).problems;
  } catch (error) {
    return isUnsupported(error) ? [] : null;
  }
}

/** The settings that relax security, each with a description of what it permits. */
const permissiveSettings: ReadonlyMap<string, string> = new Map([
  ['jackdaw.plaintext.brokers.allowed', 'anyone who can reach the controller port can join as a broker'],
  ['allow.everyone.if.no.acl.found', 'any user can access resources that have no ACLs'],
  ['jackdaw.sasl.oauthbearer.allow.unsigned', 'anyone can log in as any user on an OAUTHBEARER listener without keys'],
  ['jackdaw.ignored.guards', 'the listed security configs are not enforced'],
]);

/** Whether a config value is a true boolean or a non-empty list. */
function isOn(value = ''): boolean {
  return value !== '' && value !== 'false';
}

/** Reads the settings that the checks need. Returns none if the user is not authorized to describe configs. */
function readSettings(cluster: Cluster): Promise<SettingsByBroker> {
  const keys = [...permissiveSettings.keys(), ...discoveryKeys, balanceKeys.drain, acceptedRisksKey, ...warningKeys];
  return settingsOfBrokers(cluster, keys).catch(() => new Map());
}

/** The configs through which the container image and the Helm chart report a problem that a broker cannot see. */
const warningKeys = ['jackdaw.volume.warning', 'jackdaw.rack.warning'];

function deploymentWarnings(byBroker: SettingsByBroker): string[] {
  return [...byBroker].flatMap(([id, settings]) =>
    warningKeys.flatMap((key) => {
      const warning = settings.get(key);
      return warning ? [`broker ${id}: ${warning}`] : [];
    }),
  );
}

/** Finds the enabled settings that relax security. */
function findPermissiveSettings(byBroker: SettingsByBroker): PermissiveSetting[] {
  return [...permissiveSettings.keys()].flatMap((setting) => {
    const brokers = [...byBroker].filter(([, values]) => isOn(values.get(setting))).map(([id]) => id);
    return brokers.length === 0 ? [] : [{ setting, brokers }];
  });
}

/** The maximum number of partitions named in text output. JSON output lists all of them. */
const shownPartitions = 10;

/**
 * Returns one labelled line of the health report for each problem, up to a limit. If `problems` is null, the line says that they
 * are unknown.
 */
function problemFacts(
  name: string,
  problems: readonly string[] | null,
): (readonly [name: string, value: string, tone: 'warn' | 'bad'])[] {
  if (problems === null) return [[`${name}s`, 'unknown: a broker did not respond, or you lack DESCRIBE on the cluster', 'warn']];
  const lines = problems.slice(0, shownPartitions);
  if (problems.length > shownPartitions) lines.push(`and ${problems.length - shownPartitions} more`);
  return lines.map((line) => [name, line, 'bad']);
}

/** The labels of the findings that head the report. A kind without a label has a row of its own further down. */
const findingLabels: Readonly<Record<FindingKind, string | null>> = {
  failing_requests: 'Failing',
  slow_requests: 'Slow',
  compaction_behind: 'Compaction',
  wrong_clock: 'Clock',
  wrong_address: 'Wrong address',
  suspect_address: 'Address',
  full_disk: 'Full disk',
  failed_disk: 'Failed disk',
  missing_disk: 'Missing disk',
  damaged_data: 'Damage',
  dropped_logs: 'Dropped logs',
  tier_gap: 'Gap in the tier',
  tier_unreadable: 'Tier unreadable',
  store_ahead: 'Store is ahead',
  ignored_config: 'Ignored config',
  config_mismatch: 'Config mismatch',
  no_controller: null,
  offline_partitions: null,
  under_min_isr: null,
  under_replicated: null,
  broker_down: null,
  voter_down: null,
  sick_broker: null,
  unreachable: null,
  stale_metadata: null,
  low_disk: null,
};

function verdictOf({ healthy, findings }: Health): readonly [text: string, tone: Tone] {
  if (!healthy) return ['no', 'bad'];
  if (findings.some(({ kind }) => kind === 'failing_requests')) return ['yes, but some requests fail', 'warn'];
  if (findings.some(({ kind }) => kind === 'slow_requests')) return ['yes, but slow', 'warn'];
  return findings.some(({ kind }) => kind === 'damaged_data') ? ['yes, but data was damaged', 'warn'] : ['yes', 'good'];
}

function toSheet(health: Health): Sheet {
  const headlines = health.findings.filter(({ kind }) => findingLabels[kind] !== null);
  const list = (names: readonly (string | number)[]): string =>
    names.length === 0 ? 'none' : `${names.length}: ${abridged(names.map(String), shownPartitions)}`;
  return {
    data: health,
    name: health.healthy ? 'healthy' : 'unhealthy',
    lines: (paint) => [
      ...renderFacts(
        [
          ['Healthy', ...verdictOf(health)],
          ...headlines.map(
            ({ kind, problem, impact }) => [findingLabels[kind] ?? kind, problem, impact === 'warning' ? 'warn' : 'bad'] as const,
          ),
          [
            'Controller',
            health.controllerId < 0 ? 'none' : String(health.controllerId),
            health.controllerId < 0 ? 'bad' : 'plain',
          ],
          ['Brokers up', health.brokers.join(', ')],
          ['Brokers fenced', health.fencedBrokers.join(', ') || 'none', health.fencedBrokers.length > 0 ? 'bad' : 'plain'],
          ...problemFacts('Sick broker', health.sickBrokers.map(sickBrokerText)),
          ...problemFacts(
            'Unreachable',
            health.unreachableBrokers.map((id) => `broker ${id} does not respond to this command`),
          ),
          ...problemFacts(
            'Stale metadata',
            health.staleNodes.map((id) => `node ${id} does not keep up with the controller`),
          ),
          ...problemFacts(
            'Voter down',
            (health.offlineControllers ?? []).map((id) => `controller ${id} does not respond to the quorum's leader`),
          ),
          ['Failed disks', list(health.failedDisks), health.failedDisks.length > 0 ? 'bad' : 'plain'],
          ['Without leader', list(health.leaderless), health.leaderless.length > 0 ? 'bad' : 'plain'],
          ['Under-replicated', list(health.underReplicated), health.underReplicated.length > 0 ? 'warn' : 'plain'],
          ['Under min ISR', list(health.underMinIsr), health.underMinIsr.length > 0 ? 'bad' : 'plain'],
          ...problemFacts(
            'Stuck schedule',
            health.stuckSchedules?.map(({ topic, partition, reason }) => `${topic}-${partition}: ${reason}`) ?? null,
          ),
          ...problemFacts('Mirror problem', health.mirrorProblems?.map(({ mirror, message }) => `${mirror}: ${message}`) ?? null),
          ...problemFacts('Backup problem', health.backupProblems),
          ...problemFacts('Limit', health.nearLimits === null ? null : []),
          ...(health.raisableFeatures ?? []).map((feature) => ['Feature level', raisableFeatureText(feature), 'warn'] as const),
          ...health.unknown.map((fact) => ['Unknown', fact, 'warn'] as const),
          ...health.warnings.map((warning) => ['At risk', warning, 'warn'] as const),
        ],
        paint,
      ),
      ...[...new Set(headlines.map(({ remedy }) => remedy))].map((remedy) => `${paint('warn', 'hint:')} ${remedy}`),
      ...(health.controllerId < 0
        ? [`${paint('warn', 'hint:')} no controller responds, so the other facts may be outdated; start the voters`]
        : []),
      ...health.findings
        .filter(({ kind }) => kind === 'sick_broker')
        .map(({ nodeId, remedy }) => `${paint('warn', 'hint:')} broker ${nodeId}: ${remedy}`),
      ...(health.hasHiddenTopics ? [`${paint('warn', 'warning:')} ${hiddenTopicsWarning}`] : []),
      ...health.brokersToStart.map(
        (id) => `${paint('warn', 'hint:')} start broker ${id}: it has replicas of partitions without a leader`,
      ),
      ...((health.raisableFeatures ?? []).length > 0
        ? [`${paint('warn', 'hint:')} once you are sure that you will not roll back, run \`jackdaw cluster features upgrade\``]
        : []),
      ...health.openDoors.map(({ setting, brokers }) => {
        const where = `broker${brokers.length > 1 ? 's' : ''} ${brokers.join(', ')}`;
        return `${paint('warn', 'warning:')} ${setting} is set on ${where}: ${permissiveSettings.get(setting) ?? ''}`;
      }),
    ],
  };
}
