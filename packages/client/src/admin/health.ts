/** Judges the health of a cluster from facts that the caller has gathered. The CLI and the console share these rules. */
import type { SickBroker } from './sick-brokers.ts';

export interface HealthFacts {
  readonly hasController: boolean;
  readonly brokers: readonly BrokerHealth[];
  readonly sickBrokers?: readonly SickBroker[];
  /** The number of partitions without a leader. They may also be counted in `underMinIsr`. */
  readonly offline: number;
  readonly underReplicated: number;
  readonly underMinIsr: number;
}

export interface BrokerHealth {
  readonly id: number;
  readonly isDown: boolean;
  readonly failedDirectories: readonly string[];
  /** Null if the broker has not reported its disks. */
  readonly disk: { readonly totalBytes: number; readonly freeBytes: number } | null;
}

/**
 * - `unavailable`: some requests cannot be served.
 * - `degraded`: the cluster has lost redundancy, so it is not safe to stop a broker.
 * - `warning`: nothing has failed yet. A rolling restart may continue.
 */
export type HealthSeverity = 'unavailable' | 'degraded' | 'warning';

export interface HealthFinding {
  readonly severity: HealthSeverity;
  /** Sentences with the problem and its remedy. */
  readonly message: string;
}

const lowDiskFraction = 0.1;

/** Returns the findings, the most severe first. There are none for a healthy cluster. */
export function assessHealth(facts: HealthFacts): HealthFinding[] {
  const { hasController, brokers, sickBrokers = [], offline, underReplicated, underMinIsr } = facts;
  const findings: HealthFinding[] = [];
  const add = (severity: HealthSeverity, message: string): void => void findings.push({ severity, message });
  const down = brokers.filter(({ isDown }) => isDown).map(({ id }) => id);
  const start = down.length === 0 ? 'start the brokers that host their replicas' : `start broker ${down.join(', ')}`;
  if (!hasController) {
    add('unavailable', 'There is no active controller: a majority of the voters must be running. Start the stopped voters.');
  }
  if (offline > 0) add('unavailable', `${partitionsHave(offline)} no leader and cannot be read or written: ${start}.`);
  if (underMinIsr > offline) {
    const problem = 'fewer in-sync replicas than min.insync.replicas, so acks=all writes fail';
    add('degraded', `${partitionsHave(underMinIsr)} ${problem}: ${start}.`);
  }
  for (const sick of sickBrokers) add('degraded', `${sentence(sickBrokerText(sick))} ${sentence(sickBrokerRemedy(sick))}`);
  if (down.length > 0) add('degraded', `Broker ${down.join(', ')} is offline. Restart it, or reassign its replicas.`);
  for (const { id, failedDirectories } of brokers) {
    for (const path of failedDirectories) {
      add('degraded', `Log directory ${path} on broker ${id} has failed. Replace the disk, then restart the broker.`);
    }
  }
  if (underReplicated > 0 && down.length === 0 && sickBrokers.length === 0) {
    add('degraded', `${partitionsHave(underReplicated)} out-of-sync replicas, which should catch up automatically.`);
  }
  for (const { id, disk } of brokers) {
    if (disk === null || disk.freeBytes >= disk.totalBytes * lowDiskFraction) continue;
    const percent = Math.floor((100 * disk.freeBytes) / disk.totalBytes);
    add('warning', `Broker ${id} has ${percent} % free disk space. Reduce the retention of large topics, or reassign replicas.`);
  }
  return findings;
}

/** Names the broker, its fault and when that began, and anything that keeps the cluster waiting for the broker. */
export function sickBrokerText(sick: SickBroker): string {
  const { brokerId, isSidelined, reason, detail, sinceMs, obstacle = null } = sick;
  const since = `${new Date(sinceMs).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
  const kept = keptPartitionsText(sick);
  return [
    `broker ${brokerId} has been ${isSidelined ? 'sidelined' : 'sick'} since ${since}: ${detail || `the reason is "${reason}"`}`,
    ...(obstacle === null ? [] : [`it is not sidelined because ${obstacle}`]),
    ...(kept === null ? [] : [kept]),
  ].join('; ');
}

/** Describes the partitions that cannot spare the broker, or returns null if there are none. */
export function keptPartitionsText({ keptPartitionCount: count = 0, keptPartitions: names = [] }: SickBroker): string | null {
  if (count === 0) return null;
  const more = count > names.length ? ` and ${count - names.length} more` : '';
  const list = names.length === 0 ? '' : `: ${names.join(', ')}${more}`;
  return `${partitionsHave(count)} too few other in-sync replicas, racks or machines to stop waiting for it${list}`;
}

const remedies: ReadonlyMap<string, string> = new Map([
  ['disk', 'check that disk'],
  ['link', 'check the network between these brokers'],
  ['silent', 'check its machine and its network'],
  ['catching-up', 'wait until it has copied its replicas'],
]);

export function sickBrokerRemedy({ brokerId, isSidelined, reason, readmitInMs = null }: SickBroker): string {
  if (reason === 'operator')
    return `it stays sidelined, even after a restart, until you run \`jackdaw broker readmit ${brokerId}\``;
  if (readmitInMs !== null) return `it will be readmitted in ${Math.ceil(readmitInMs / 1_000)} s if it keeps pace`;
  const remedy = remedies.get(reason) ?? 'check its load, its disks and its network';
  return isSidelined ? `${remedy}; the broker is readmitted once it keeps pace` : remedy;
}

function sentence(clause: string): string {
  return `${clause.charAt(0).toUpperCase()}${clause.slice(1)}.`;
}

function partitionsHave(count: number): string {
  return count === 1 ? '1 partition has' : `${count} partitions have`;
}
