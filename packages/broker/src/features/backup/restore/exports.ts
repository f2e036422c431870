/** What the CLI and the simulator need to read and restore backups, re-exported by `src/index.ts`. */
export { BackupError } from '../points/backup-error.ts';
export type { BackupFolder } from '../points/backup-folder.ts';
export type { PartitionBackup } from '../points/catalog.ts';
export type { PointHeader } from '../points/point-format.ts';
export { committedBatches } from './committed-batches.ts';
export { findBackups, openPoint, type OpenPoint, type PointChoice } from './find-point.ts';
export { compareMissingRecords, missingRecordsOf, type MissingRecords } from './missing-records.ts';
export { forEachPartition } from './read-extents.ts';
export { prepareRestore } from './restore-node.ts';
export type { RestorePlan } from './restore-plan.ts';
export { verifyPoint } from './verify-point.ts';
