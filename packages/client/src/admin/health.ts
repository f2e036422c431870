/** Judges the health of a cluster from facts that the caller has gathered. The CLI and the console share these rules. */

export interface HealthFacts {
  readonly hasController: boolean;
  readonly brokers: readonly BrokerHealth[];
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
export function assessHealth({ hasController, brokers, offline, underReplicated, underMinIsr }: HealthFacts): HealthFinding[] {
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
  if (down.length > 0) add('degraded', `Broker ${down.join(', ')} is offline. Restart it, or reassign its replicas.`);
  for (const { id, failedDirectories } of brokers) {
    for (const path of failedDirectories) {
      add('degraded', `Log directory ${path} on broker ${id} has failed. Replace the disk, then restart the broker.`);
    }
  }
  if (underReplicated > 0 && down.length === 0) {
    add('degraded', `${partitionsHave(underReplicated)} out-of-sync replicas, which should catch up automatically.`);
  }
  for (const { id, disk } of brokers) {
    if (disk === null || disk.freeBytes >= disk.totalBytes * lowDiskFraction) continue;
    const percent = Math.floor((100 * disk.freeBytes) / disk.totalBytes);
    add('warning', `Broker ${id} has ${percent} % free disk space. Reduce the retention of large topics, or reassign replicas.`);
  }
  return findings;
}

function partitionsHave(count: number): string {
  return count === 1 ? '1 partition has' : `${count} partitions have`;
}
