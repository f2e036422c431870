/** DescribeBackup v0, which is Jackdaw-specific: the status of the cluster's backup. Any broker responds. */
import { apis } from '@jackdaw/protocol';
import { to } from '../../../core/security/access-guard.ts';
import { defineHandler } from '../../../api/dispatch/handler.ts';

export const describeBackupHandler = defineHandler({
  api: apis.describeBackup,
  access: ({ requires }) => requires(to('DESCRIBE', 'CLUSTER')),
  handle: (broker) => broker.features.backup.describe(),
  errorResponse: (_request, { errorCode }) => ({
    throttleTimeMs: 0,
    errorCode,
    leaderId: -1,
    storeUrl: null,
    backupId: null,
    intervalMs: -1,
    retentionMs: -1,
    point: -1,
    pointTimeMs: -1,
    pointAgeMs: -1,
    pointBytes: -1,
    pendingPartitions: -1,
    problems: [],
  }),
});
