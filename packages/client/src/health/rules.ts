/** Judges the health of a cluster from a survey. The CLI, the console, /health/settled and the metrics share these rules. */
import type { SickBroker } from '../admin/sick-brokers.ts';
import { addressFindings } from './address-rules.ts';
import { clockFindings } from './clock-rules.ts';
import { configMismatchFindings, ignoredConfigFindings } from './config-rules.ts';
import { cpuLimitRemedy, hasSlowDisk, isThrottled, throttlingText } from './cpu-rules.ts';
import { damageFindings } from './damage-rules.ts';
import { brokersNamed, failedDiskRemedy, partitionsHave, type HealthFinding, type HealthImpact } from './finding.ts';
import { droppedLogFindings } from './log-rules.ts';
import { missingDiskFindings } from './missing-disk-rules.ts';
import type { PartitionProblems } from './partition-problems.ts';
import { sickBrokerRemedy, sickBrokerText } from './sick-broker-text.ts';
import { storeFindings } from './store-rules.ts';
import type { HealthSurvey, NodeReport } from './survey.ts';
import { symptomFindings } from './symptom-rules.ts';

export interface HealthFacts extends Omit<HealthSurvey, 'reliableNodes' | 'quorum' | 'silentNodes'> {
  readonly partitions: PartitionProblems;
  /** The log directories of the brokers that give no report, as far as they are known in another way. */
  readonly olderDirectories?: ReadonlyMap<number, NodeReport['directories']>;
  /** The brokers that are marked for draining and have no replicas left, if that is known. */
  readonly drainedBrokers?: readonly number[];
}

const lowDiskFraction = 0.1;
/** A disk that rejects writes with this much room has run out of something else than bytes. */
const roomyFraction = 0.05;
/** A disk that is this slow is named even if its broker is throttled too. By default it is enough to get a broker sidelined. */
const slowFsyncMs = 100;
const impacts: readonly HealthImpact[] = ['unavailable', 'degraded', 'warning'];

/** Returns the findings, the most severe first, and symptoms before causes. There are none for a healthy cluster. */
export function assessHealth(facts: HealthFacts): HealthFinding[] {
  const reports = ownReports(facts);
  const findings = [
    ...symptomFindings({ reports, hasController: facts.hasController }),
    ...[...connectionLimits(facts)].map(([nodeId, limit]) => connectionFinding(nodeId, limit)),
    ...clockFindings(reports),
    ...addressFindings(facts),
    ...missingDiskFindings(reports),
    ...partitionFindings(facts),
    ...nodeFindings(facts),
    ...[...directoriesOf(facts)].flatMap(([nodeId, directories]) => directories.flatMap((one) => diskFindings(nodeId, one))),
    ...damageFindings(reports),
    ...storeFindings(reports),
    ...droppedLogFindings(reports),
    ...ignoredConfigFindings(reports),
    ...configMismatchFindings(reports),
  ];
  return findings.sort((a, b) => impacts.indexOf(a.impact) - impacts.indexOf(b.impact));
}

/** Returns a clause for each fact that the survey could not learn, so that no tool passes it off as good. */
export function unknownFacts(facts: HealthFacts): string[] {
  const { members, reports, unreachableBrokers, hasController, offlineControllers } = facts;
  const running = members.brokers.filter(({ isFenced }) => !isFenced).map(({ nodeId }) => nodeId);
  const unreported = running.filter((id) => !reports.has(id) && !unreachableBrokers.includes(id));
  const isDenied = [...reports.values()].some(({ isAuthorized }) => !isAuthorized);
  const symptoms = 'whether requests fail or are slow';
  return [
    ...(unreported.length > 0 ? [`${symptoms} on ${brokersNamed(unreported)}: that needs Jackdaw 0.7.0 or later`] : []),
    ...(isDenied ? [`${symptoms}, and whether a disk is full: that needs DESCRIBE on the cluster`] : []),
    ...(hasController && offlineControllers === null ? ['whether all voters are up: that needs DESCRIBE on the cluster'] : []),
  ];
}

/** Returns the log directories of each node for which they are known. */
export function directoriesOf(facts: HealthFacts): ReadonlyMap<number, NodeReport['directories']> {
  const reported = ownReports(facts).map(({ nodeId, directories }) => [nodeId, directories] as const);
  return new Map([...(facts.olderDirectories ?? []), ...reported].sort(([a], [b]) => a - b));
}

/** Leaves out the reports that came from another node than the one that was asked. */
function ownReports({ reports, members }: HealthFacts): NodeReport[] {
  return [...reports].flatMap(([id, report]) => (report.nodeId === id && report.clusterId === members.clusterId ? [report] : []));
}

/** Returns the brokers that reject connections, as they report themselves or through a peer. */
function connectionLimits(facts: HealthFacts): Map<number, string> {
  const reports = ownReports(facts);
  const relayed = reports.flatMap(({ peers }) => peers.filter(({ nodeId, responderId }) => responderId === nodeId));
  const limited = [...relayed, ...reports].filter(({ connectionLimit }) => connectionLimit !== '');
  return new Map(limited.map(({ nodeId, connectionLimit }) => [nodeId, connectionLimit]));
}

/** One tenant's leak can use up the connections, so this is only a warning. */
function connectionFinding(nodeId: number, limit: string): HealthFinding {
  const findLeak = 'find the client that has the connections with `jackdaw client list`, and set max.connections.per.ip';
  let remedy = findLeak;
  if (/ulimit -n|EMFILE/.test(limit)) remedy = `raise \`ulimit -n\` and restart the broker, or ${findLeak}`;
  else if (limit.includes('EADDRINUSE')) remedy = 'stop the process that has taken its port';
  return {
    kind: 'failing_requests',
    impact: 'warning',
    nodeId,
    problem: `broker ${nodeId} rejects new connections: ${limit}`,
    remedy,
  };
}

function downBrokers({ members }: HealthFacts): number[] {
  return members.brokers.filter(({ isFenced }) => isFenced).map(({ nodeId }) => nodeId);
}

function* partitionFindings(facts: HealthFacts): Generator<HealthFinding> {
  const { offline, underMinIsr, underReplicated } = facts.partitions;
  const down = downBrokers(facts);
  const remedy = down.length > 0 ? `start ${brokersNamed(down)}` : 'check the brokers that host their replicas, and their disks';
  if (offline > 0) {
    const problem = `${partitionsHave(offline)} no leader and cannot be read or written`;
    yield { kind: 'offline_partitions', impact: 'unavailable', nodeId: null, problem, remedy };
  }
  if (underMinIsr > offline) {
    const problem = `${partitionsHave(underMinIsr)} fewer in-sync replicas than min.insync.replicas, so acks=all writes fail`;
    yield { kind: 'under_min_isr', impact: 'degraded', nodeId: null, problem, remedy };
  }
  if (underReplicated > 0 && down.length === 0 && facts.sickBrokers.length === 0) {
    const problem = `${partitionsHave(underReplicated)} out-of-sync replicas`;
    yield { kind: 'under_replicated', impact: 'degraded', nodeId: null, problem, remedy: 'wait for them to catch up' };
  }
}

function* nodeFindings(facts: HealthFacts): Generator<HealthFinding> {
  const { hasController, sickBrokers, unreachableBrokers, staleNodes, offlineControllers } = facts;
  const degraded = (kind: HealthFinding['kind'], nodeId: number, problem: string, remedy: string): HealthFinding => ({
    kind,
    impact: 'degraded',
    nodeId,
    problem,
    remedy,
  });
  if (!hasController) {
    const problem = 'there is no active controller: a majority of the voters must be running';
    yield { kind: 'no_controller', impact: 'unavailable', nodeId: null, problem, remedy: 'start the stopped voters' };
  }
  const down = downBrokers(facts);
  for (const sick of sickBrokers) yield degraded('sick_broker', sick.brokerId, sickBrokerText(sick), remedyFor(sick, facts));
  for (const id of down) {
    const isDrained = facts.drainedBrokers?.includes(id) === true;
    const remedy = isDrained
      ? `it is drained, so remove it with \`jackdaw broker remove ${id}\``
      : 'restart it, or reassign its replicas';
    yield degraded('broker_down', id, `broker ${id} is offline`, remedy);
  }
  for (const id of offlineControllers ?? []) {
    yield degraded('voter_down', id, `controller ${id} is down`, 'start it, or check its link to the active controller');
  }
  for (const id of unreachableBrokers.filter((one) => !down.includes(one) && !connectionLimits(facts).has(one))) {
    yield degraded('unreachable', id, `broker ${id} does not respond`, 'check its machine, its network and its address');
  }
  for (const id of staleNodes.filter((one) => !sickBrokers.some(({ brokerId }) => brokerId === one))) {
    const remedy = throttlingRemedy(id, facts) ?? 'check its disk, and its link to the controller';
    yield degraded('stale_metadata', id, `node ${id} has stale metadata`, remedy);
  }
}

/** The controller sees only that a broker is late, so it blames the disk or a link of one that is throttled. */
function remedyFor(sick: SickBroker, facts: HealthFacts): string {
  const isLate = ['disk', 'link', 'silent', 'slow'].includes(sick.reason) && (sick.readmitInMs ?? null) === null;
  return (isLate ? throttlingRemedy(sick.brokerId, facts) : null) ?? sickBrokerRemedy(sick);
}

/** Returns null unless the node is throttled and its disks work. */
function throttlingRemedy(nodeId: number, facts: HealthFacts): string | null {
  const report = ownReports(facts).find((one) => one.nodeId === nodeId);
  if (report === undefined || !isThrottled(report) || hasSlowDisk(report, slowFsyncMs)) return null;
  if (report.directories.some(({ isFull, isFailed }) => isFull || isFailed)) return null;
  return `${throttlingText([report])}, which makes its disk and its links seem slow: ${cpuLimitRemedy}`;
}

function diskFindings(nodeId: number, directory: NodeReport['directories'][number]): HealthFinding[] {
  const { path, isFailed, isFull, totalBytes, freeBytes } = directory;
  const remedy = 'reduce the retention of large topics, reassign replicas, or enlarge the disk';
  if (isFailed) {
    const problem = `log directory ${path} on broker ${nodeId} has failed`;
    return [{ kind: 'failed_disk', impact: 'degraded', nodeId, problem, remedy: failedDiskRemedy }];
  }
  if (isFull && freeBytes > totalBytes * roomyFraction) {
    const problem = `broker ${nodeId} cannot store writes in ${path}, although its disk has free space`;
    return [{ kind: 'full_disk', impact: 'unavailable', nodeId, problem, remedy: 'check its inodes (df -i) and its quota' }];
  }
  if (isFull) {
    const problem = `broker ${nodeId} cannot store writes, because ${path} is full`;
    return [{ kind: 'full_disk', impact: 'unavailable', nodeId, problem, remedy }];
  }
  if (totalBytes <= 0 || freeBytes >= totalBytes * lowDiskFraction) return [];
  const percent = Math.floor((100 * freeBytes) / totalBytes);
  const problem = `broker ${nodeId} has ${percent} % free disk space${path === '' ? '' : ` in ${path}`}`;
  return [{ kind: 'low_disk', impact: 'warning', nodeId, problem, remedy }];
}
