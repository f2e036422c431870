/** What the CLI and the simulator need to read and restore backups, re-exported by `src/index.ts`. */
export { BackupError } from '../points/backup-error.ts';
export type { BackupFolder } from '../points/backup-folder.ts';
export type { PartitionBackup } from '../points/catalog.ts';
export type { PointHeader } from '../points/point-format.ts';
export { committedBatches } from './committed-batches.ts';
export { findEarlierLoss, type EarlierLoss } from './earlier-points.ts';
export { findBackups, openPoint, type OpenPoint, type PointChoice } from './find-point.ts';
export { readGroupPositions, type GroupPositions } from './group-positions.ts';
export { compareMissingRecords, type MissingRecords } from './missing-records.ts';
export { readPendingRecords, type PendingRecord } from './pending-records.ts';
export { committedRecords, forEachRecord, maxRestoredBatchBytes, type ReadOptions } from './point-records.ts';
export { forEachPartition } from './read-extents.ts';
export { prepareRestore } from './restore-node.ts';
export type { RestorePlan } from './restore-plan.ts';
export { verifyPoint } from './verify-point.ts';
