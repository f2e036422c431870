/** Describes the cluster's continuous backup. Apache Kafka has no such API. */
import { apis } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess } from '../errors.ts';

export interface BackupStatus {
  /** Whether a running broker has backup enabled. */
  readonly isEnabled: boolean;
  /** The broker that makes the restore points. This and the other fields are null while they are unknown. */
  readonly leaderId: number | null;
  readonly store: string | null;
  readonly backupId: string | null;
  readonly intervalMs: number;
  readonly retentionMs: number;
  readonly newestPoint: NewestPoint | null;
  /** The partitions whose records are still being uploaded for the next point. */
  readonly pendingPartitions: number | null;
  /** The cluster has made restore points, but the store has none. */
  readonly arePointsMissing: boolean;
  readonly problems: readonly string[];
}

export interface NewestPoint {
  readonly point: number;
  readonly timeMs: number;
  readonly ageMs: number;
  /** The size of one copy of all records. */
  readonly sizeBytes: number;
}

export async function describeBackup(cluster: Cluster): Promise<BackupStatus> {
  const body = await cluster.callAny(apis.describeBackup, {});
  expectSuccess(body.errorCode);
  const { leaderId, point, pendingPartitions } = body;
  return {
    isEnabled: leaderId >= 0,
    leaderId: leaderId < 0 ? null : leaderId,
    store: body.storeUrl,
    backupId: body.backupId,
    intervalMs: body.intervalMs,
    retentionMs: body.retentionMs,
    newestPoint: point < 0 ? null : { point, timeMs: body.pointTimeMs, ageMs: body.pointAgeMs, sizeBytes: body.pointBytes },
    pendingPartitions: pendingPartitions < 0 ? null : pendingPartitions,
    arePointsMissing: body.arePointsMissing,
    problems: body.problems.map((problem) => `backup ${problem}`),
  };
}
