/**
 * `jackdaw cluster health`: reports whether the cluster is healthy, with details.
 *
 * A cluster is healthy if every broker is up, reachable and current, none is sick or sidelined or has a failed disk, there is a
 * controller, every voter is up, and every partition has a leader, a full ISR and at least min.insync.replicas in sync.
 *
 * Replicas still being added by a reassignment are ignored. A quorum that cannot lose a voter is healthy, but causes a warning,
 * and so do replicas or voters that needlessly share a machine, a nearly full disk, and a limit that is nearly reached.
 * With `--exit-code`, an unhealthy cluster makes the command fail.
 *
 * Stuck schedules and the problems of mirrors and backups are reported but do not make the cluster unhealthy, so that no client's
 * record, other cluster or object store can stop a rolling restart.
 */
import {
  assessHealth,
  describeBackup,
  describeMirrors,
  findNearLimits,
  hasHiddenTopics,
  listOverdueQueues,
  listStuckSchedules,
  listTopics,
  nearLimitWarning,
  overdueQueueWarning,
  partitionKey,
  problemOf,
  quorumRisk,
  sickBrokerRemedy,
  sickBrokerText,
  storageFanOut,
  type BrokerLimit,
  type BrokerStorage,
  type Cluster,
  type SickBroker,
  type StuckSchedule,
} from '@jackdaw/client';
import { balanceKeys } from '@jackdaw/client/drain';
import { discoveryKeys, reliesOnZooKeeper, zooKeeperWarning } from '@jackdaw/metadata';
import { diskOf, isFullyCordoned, parseIds } from '../../balance/balance-state.ts';
import { settingsOfBrokers } from '../../broker-settings.ts';
import { isUnsupported, surveyCluster } from '../../cluster-survey.ts';
import { defineCommand } from '../../command.ts';
import { hiddenTopicsWarning } from '../../hidden-topics.ts';
import { exitCodes } from '../../failure.ts';
import { duration, flag } from '../../input/options.ts';
import { partitionsSharingMachines, sharedMachineWarnings, votersSharingMachines, type VotersOnMachine } from '../../machines.ts';
import { addingReplicasOf, missingReplicas, replicationFactor } from '../../moves/adding-replicas.ts';
import { readMovingTopics } from '../../moves/moving-topics.ts';
import { sheetLines, type Sheet } from '../../output/output.ts';
import { renderFacts } from '../../output/table.ts';
import { watch } from '../../output/watch.ts';
import { minIsrByTopic } from '../topic/list.ts';

interface Health {
  readonly healthy: boolean;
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
  /** The metadata quorum's voters. Empty if the user is not authorized to describe the quorum. */
  readonly voters: readonly number[];
  /** The partitions that have several replicas on one machine although another machine could take one. */
  readonly replicasSharingMachine: readonly string[];
  /** The machines with several voters, if another machine has none. */
  readonly votersSharingMachine: readonly VotersOnMachine[];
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
        sheetLines(toSheet(await readHealth(await context.connect())), context.out.format, paint),
      );
      return exitCodes.done;
    }
    const health = await readHealth(await context.connect());
    await context.out.sheet(toSheet(health));
    return args['exit-code'] && !health.healthy ? exitCodes.failed : exitCodes.done;
  },
});

async function readHealth(anyBroker: Cluster): Promise<Health> {
  const described = await surveyCluster(anyBroker);
  const { cluster, quorum, sickBrokers, unreachableBrokers, staleNodes, offlineControllers } = described;
  // Trust this controller id only if the quorum responds. Without a quorum nothing updates the metadata, so it still lists the
  // last controller, and every broker as up.
  const controllerId = described.hasController ? described.controllerId : -1;
  const { topics, ongoing } =
    controllerId < 0 ? { topics: await listTopics(cluster), ongoing: [] } : await readMovingTopics(cluster);
  const minima = await minIsrByTopic(
    cluster,
    topics.map((topic) => topic.name),
  );
  const arriving = addingReplicasOf(ongoing);
  const removing = new Map(ongoing.map((one) => [partitionKey(one.topic, one.partition), one.removing]));
  const partitions = topics.flatMap((topic) =>
    topic.partitions.map((one) => ({
      ...one,
      name: `${topic.name}-${one.partition}`,
      // Brokers cap min.insync.replicas at the replication factor.
      minIsr: Math.min(minima.get(topic.name) ?? 1, replicationFactor(topic, arriving)),
      missing: missingReplicas(topic.name, one, arriving),
      targetReplicas: one.replicas.filter((id) => removing.get(partitionKey(topic.name, one.partition))?.includes(id) !== true),
    })),
  );
  const leaderless = partitions.filter((one) => one.leaderId < 0).map((one) => one.name);
  const underReplicated = partitions.filter(({ missing }) => missing.length > 0).map((one) => one.name);
  const underMinIsr = partitions.filter((one) => one.isr.length < one.minIsr).map((one) => one.name);
  const fencedBrokers = described.brokers.filter((broker) => broker.isFenced).map((broker) => broker.nodeId);
  const brokers = described.brokers.filter((broker) => !broker.isFenced).map((broker) => broker.nodeId);
  const leaderlessReplicas = new Set(partitions.flatMap((one) => (one.leaderId < 0 ? one.replicas : [])));
  const brokersToStart = [...leaderlessReplicas].filter((id) => !brokers.includes(id)).sort((a, b) => a - b);
  const storage = await readStorage(cluster, brokers);
  const failedDisks = failedDisksIn(storage);
  const settings = await readSettings(cluster);
  const voters = quorum?.voters.map(({ replicaId }) => replicaId) ?? [];
  const replicasSharingMachine = partitionsSharingMachines(
    partitions.map(({ name, targetReplicas }) => ({ name, replicas: targetReplicas })),
    described.brokers,
    closedBrokers(storage, settings),
  );
  const votersSharingMachine = quorum === null ? [] : votersSharingMachines(quorum, described.brokers);
  const risk = quorumRisk(voters, new Set([...voters, ...described.brokers.map(({ nodeId }) => nodeId)]).size);
  const nearLimits = await findNearLimits(cluster, brokers).catch(() => null);
  const findings = assessHealth({
    hasController: controllerId >= 0,
    brokers: described.brokers.map(({ nodeId: id, isFenced }) => {
      const directories = storage.get(id)?.directories ?? [];
      return { id, isDown: isFenced, failedDirectories: failedPaths(directories), disk: diskOf(directories) };
    }),
    sickBrokers,
    offline: leaderless.length,
    underReplicated: underReplicated.length,
    underMinIsr: underMinIsr.length,
  });
  const isComplete = [...unreachableBrokers, ...staleNodes, ...(offlineControllers ?? [])].length === 0;
  const [stuckSchedules, overdueQueues] = await Promise.all([
    findStuckSchedules(cluster),
    listOverdueQueues(cluster).catch(() => []),
  ]);
  const hasSkippedBroker = brokers.some((id) => !cluster.brokers.has(id));
  const risks = findings.filter(({ severity }) => severity === 'warning');
  return {
    healthy: findings.length === risks.length && described.isCurrent && isComplete,
    clusterId: described.clusterId,
    controllerId,
    brokers,
    fencedBrokers,
    sickBrokers,
    unreachableBrokers,
    staleNodes,
    offlineControllers,
    failedDisks,
    leaderless,
    brokersToStart,
    underReplicated,
    underMinIsr,
    hasHiddenTopics: minima.size < topics.length || (await hasHiddenTopics(cluster)),
    stuckSchedules: hasSkippedBroker && stuckSchedules?.length === 0 ? null : stuckSchedules,
    mirrorProblems: await findMirrorProblems(cluster),
    backupProblems: await findBackupProblems(cluster),
    nearLimits,
    openDoors: findPermissiveSettings(settings),
    voters,
    replicasSharingMachine,
    votersSharingMachine,
    warnings: [
      ...(risk === null ? [] : [risk]),
      ...(described.brokers.length === 1 && [...settings.values()].some(reliesOnZooKeeper) ? [zooKeeperWarning] : []),
      ...volumeWarnings(settings),
      ...sharedMachineWarnings(replicasSharingMachine, votersSharingMachine),
      ...(nearLimits ?? []).map(nearLimitWarning),
      ...overdueQueues.map(overdueQueueWarning),
      ...risks.map(({ message }) => message),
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
  const keys = [...permissiveSettings.keys(), ...discoveryKeys, balanceKeys.drain, 'jackdaw.volume.warning'];
  return settingsOfBrokers(cluster, keys).catch(() => new Map());
}

function volumeWarnings(byBroker: SettingsByBroker): string[] {
  return [...byBroker].flatMap(([id, settings]) => {
    const warning = settings.get('jackdaw.volume.warning');
    return warning ? [`broker ${id}: ${warning}`] : [];
  });
}

/** Finds the enabled settings that relax security. */
function findPermissiveSettings(byBroker: SettingsByBroker): PermissiveSetting[] {
  return [...permissiveSettings.keys()].flatMap((setting) => {
    const brokers = [...byBroker].filter(([, values]) => isOn(values.get(setting))).map(([id]) => id);
    return brokers.length === 0 ? [] : [{ setting, brokers }];
  });
}

/** Reads the log directories. Skips unresponsive brokers, and returns none if the request fails. */
function readStorage(cluster: Cluster, brokers: readonly number[]): Promise<StorageByBroker> {
  return storageFanOut(cluster)
    .ask(brokers, () => undefined)
    .catch(() => new Map());
}

function failedDisksIn(byBroker: StorageByBroker): string[] {
  return [...byBroker].flatMap(([id, { directories }]) => failedPaths(directories).map((path) => `${id}:${path}`));
}

function failedPaths(directories: BrokerStorage['directories']): string[] {
  return directories.filter(({ error }) => error !== undefined).map(({ path }) => path);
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

function toSheet(health: Health): Sheet {
  const list = (names: readonly (string | number)[]): string => {
    const more = names.length > shownPartitions ? ` and ${names.length - shownPartitions} more` : '';
    return names.length === 0 ? 'none' : `${names.length}: ${names.slice(0, shownPartitions).join(', ')}${more}`;
  };
  return {
    data: health,
    name: health.healthy ? 'healthy' : 'unhealthy',
    lines: (paint) => [
      ...renderFacts(
        [
          ['Healthy', health.healthy ? 'yes' : 'no', health.healthy ? 'good' : 'bad'],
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
          ...health.warnings.map((warning) => ['At risk', warning, 'warn'] as const),
        ],
        paint,
      ),
      ...(health.controllerId < 0
        ? [`${paint('warn', 'hint:')} no controller responds, so the other facts may be outdated; start the voters`]
        : []),
      ...health.sickBrokers.map((sick) => `${paint('warn', 'hint:')} broker ${sick.brokerId}: ${sickBrokerRemedy(sick)}`),
      ...(health.hasHiddenTopics ? [`${paint('warn', 'warning:')} ${hiddenTopicsWarning}`] : []),
      ...health.brokersToStart.map(
        (id) => `${paint('warn', 'hint:')} start broker ${id}: it has replicas of partitions without a leader`,
      ),
      ...health.openDoors.map(({ setting, brokers }) => {
        const where = `broker${brokers.length > 1 ? 's' : ''} ${brokers.join(', ')}`;
        return `${paint('warn', 'warning:')} ${setting} is set on ${where}: ${permissiveSettings.get(setting) ?? ''}`;
      }),
    ],
  };
}
