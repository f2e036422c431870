/** The result of a health rule, and the helpers that the rules use to word it. */

/**
 * - `unavailable`: some requests cannot be served.
 * - `degraded`: the cluster has lost redundancy, so it is not safe to stop a broker.
 * - `warning`: the cluster counts as healthy, and a rolling restart may continue.
 */
export type HealthImpact = 'unavailable' | 'degraded' | 'warning';

/** These names appear in JSON output and in metric labels, so they must not change. */
export type FindingKind =
  | 'failing_requests'
  | 'slow_requests'
  | 'no_controller'
  | 'offline_partitions'
  | 'under_min_isr'
  | 'under_replicated'
  | 'broker_down'
  | 'voter_down'
  | 'sick_broker'
  | 'unreachable'
  | 'stale_metadata'
  | 'failed_disk'
  | 'missing_disk'
  | 'full_disk'
  | 'low_disk'
  | 'damaged_data'
  | 'tier_gap'
  | 'tier_unreadable'
  | 'store_ahead'
  | 'dropped_logs'
  | 'ignored_config'
  | 'config_mismatch'
  | 'compaction_behind'
  | 'wrong_clock'
  | 'wrong_address'
  | 'suspect_address';

export interface HealthFinding {
  readonly kind: FindingKind;
  readonly impact: HealthImpact;
  /** Null if the finding is about the whole cluster. */
  readonly nodeId: number | null;
  /** A clause with the symptom, and then its likely cause. */
  readonly problem: string;
  /** A clause that says what to do. */
  readonly remedy: string;
}

export const failedDiskRemedy =
  'repair or remount the disk, then restart the broker; replace it only if its partitions have in-sync replicas elsewhere';

/** Returns the problem and its remedy as two sentences. */
export function findingText({ problem, remedy }: HealthFinding): string {
  return [problem, remedy].map((clause) => `${clause.charAt(0).toUpperCase()}${clause.slice(1)}.`).join(' ');
}

export function partitionsHave(count: number): string {
  return count === 1 ? '1 partition has' : `${count} partitions have`;
}

export function brokersNamed(ids: readonly number[]): string {
  return `broker${ids.length > 1 ? 's' : ''} ${ids.join(', ')}`;
}

export function utcTime(wallMs: number): string {
  return `${new Date(wallMs).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
}
