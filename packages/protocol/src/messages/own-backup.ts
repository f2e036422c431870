/**
 * The metadata record and the APIs of continuous backup (docs/decisions/0025-backup.md). They are Jackdaw-specific, with keys far
 * above Kafka's. Clients can send only DescribeBackup.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, int64, int8, message, nullable, string, tagged, uint32, uuid } from '../schema.ts';

/** Names the cluster's folder of backups in the object store. */
export const backupRecord = message(
  { name: 'BackupRecord', key: 20_012, versions: [0, 0], flexibleFrom: 0 },
  { backupId: string, pointSequence: int64 },
);

export const confirmBackupKey = 20_030;
export const cutBackupKey = 20_031;
export const uploadBackupKey = 20_032;
const describeKey = 20_033;

/** Commits a metadata entry, so that the caller can wait for an image that has every earlier change. */
export const confirmBackupRequest = message(
  { name: 'ConfirmBackupRequest', key: confirmBackupKey, versions: [0, 0], flexibleFrom: 0 },
  {
    /** The id to use as the cluster's backup id if the cluster has none yet. */
    proposedId: string,
    /** The sequence number of the restore point that the caller is about to write, or 0. */
    pointSequence: int64,
  },
);
export type ConfirmBackupRequest = Body<typeof confirmBackupRequest>;

export const confirmBackupResponse = message(
  { name: 'ConfirmBackupResponse', key: confirmBackupKey, versions: [0, 0], flexibleFrom: 0 },
  { errorCode: int16, errorMessage: nullable(string), metadataOffset: int64 },
);
export type ConfirmBackupResponseDraft = Draft<typeof confirmBackupResponse>;

/**
 * The steps of a cut, which takes a consistent set of partition offsets for a restore point, in execution order. The steps from
 * `groups` to `schemas` each record the offsets of one kind of partition.
 */
export const cutSteps = {
  prepare: 0,
  hold: 1,
  groups: 2,
  shareState: 3,
  schedules: 4,
  records: 5,
  schemas: 6,
  release: 7,
  finish: 8,
} as const;

export const cutBackupRequest = message(
  { name: 'CutBackupRequest', key: cutBackupKey, versions: [0, 0], flexibleFrom: 0 },
  {
    roundId: string,
    /** One of `cutSteps`. */
    step: int8,
  },
);
export type CutBackupRequest = Body<typeof cutBackupRequest>;

export const cutBackupResponse = message(
  { name: 'CutBackupResponse', key: cutBackupKey, versions: [0, 0], flexibleFrom: 0 },
  {
    /** Null on success. */
    errorMessage: nullable(string),
    /** The fingerprint of the broker's encryption key. */
    keyId: string,
    /** The number of UploadBackup requests that the broker handles at a time. */
    maxUploads: int32,
    partitions: array({
      topicId: uuid,
      partition: int32,
      leaderEpoch: int32,
      startOffset: int64,
      endOffset: int64,
      /** The size of the log on the leader's disk. */
      sizeBytes: int64,
      /** The tier's manifest is lost or has a gap, so `startOffset` may be unknown. */
      isTierLost: tagged(0, boolean),
      /** When the records with old timestamps arrived. There are none below `jackdaw.version` 8. */
      arrivalMarks: tagged(1, array({ offset: int64, timeMs: int64 })),
    }),
  },
);
export type CutBackupResponse = Body<typeof cutBackupResponse>;

/**
 * - `uploaded`: the broker has uploaded all of the range, or the start of it.
 * - `diverged`: the batch before the range is not the one that the backup has.
 * - `compacted`: compaction has removed records from the range, and the request does not allow that.
 * - `deleted`: the start of the range is below the log start offset.
 * - `unreadable`: the broker is no longer the leader, or cannot read the range.
 */
export const uploadOutcomes = { uploaded: 0, diverged: 1, compacted: 2, deleted: 3, unreadable: 4 } as const;

export const uploadBackupRequest = message(
  { name: 'UploadBackupRequest', key: uploadBackupKey, versions: [0, 0], flexibleFrom: 0 },
  {
    /** Null if the ranges are already in the backup, and are being merged. */
    roundId: nullable(string),
    backupId: string,
    /** The number of the next restore point. */
    sequence: int64,
    /** The broker stops after the batch that reaches this size. */
    maxBytes: int32,
    ranges: array({
      topicId: uuid,
      partition: int32,
      leaderEpoch: int32,
      fromOffset: int64,
      toOffset: int64,
      /** The leader epoch that the record before `fromOffset` must have, or −1. */
      previousEpoch: int32,
      /** The CRC of the batch that must end at `fromOffset`, or −1. */
      previousCrc: int64,
      allowsCompacted: boolean,
    }),
  },
);
export type UploadBackupRequest = Body<typeof uploadBackupRequest>;

export const uploadBackupResponse = message(
  { name: 'UploadBackupResponse', key: uploadBackupKey, versions: [0, 0], flexibleFrom: 0 },
  {
    /** Null on success. */
    errorMessage: nullable(string),
    bundles: array({ id: int64, sizeBytes: int32 }),
    /** One result per range, in request order. Ranges that did not fit in this upload are omitted. */
    results: array({
      /** One of `uploadOutcomes`. */
      outcome: int8,
      /** The reason why the range is unreadable. */
      errorCode: int16,
      /** An index into `bundles`, or −1 if nothing was uploaded. The other fields then have no meaning. */
      bundle: int32,
      position: int32,
      sizeBytes: int32,
      crc: uint32,
      endOffset: int64,
      lastEpoch: int32,
      lastBatchCrc: uint32,
    }),
  },
);
export type UploadBackupResponse = Body<typeof uploadBackupResponse>;

export const describeBackupRequest = message(
  { name: 'DescribeBackupRequest', key: describeKey, versions: [0, 0], flexibleFrom: 0 },
  {},
);

export const describeBackupResponse = message(
  { name: 'DescribeBackupResponse', key: describeKey, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    /** The broker that makes the restore points, or −1 if no running broker has backup enabled. */
    leaderId: int32,
    /** Null until it is known. */
    storeUrl: nullable(string),
    backupId: nullable(string),
    /** This and all following numbers are −1 if they are unknown. */
    intervalMs: int64,
    retentionMs: int64,
    /** The number of the newest restore point, its time and age, and the size of its records. */
    point: int64,
    pointTimeMs: int64,
    pointAgeMs: int64,
    pointBytes: int64,
    /** The partitions whose records are still being uploaded for the next point. */
    pendingPartitions: int32,
    problems: array(string),
    /** The cluster has made restore points, but the store has none. */
    arePointsMissing: tagged(0, boolean),
  },
);
export type DescribeBackupResponse = Body<typeof describeBackupResponse>;

export const describeBackupApi = api({ name: 'DescribeBackup', key: describeKey }, [
  describeBackupRequest,
  describeBackupResponse,
]);
