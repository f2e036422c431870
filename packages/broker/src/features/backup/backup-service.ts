/**
 * Continuous backup on one broker. Every broker takes part in the rounds and reports the backup's status, and one of them also
 * runs the `BackupLeader`. The service exists even if backup is disabled, so that it can report a cluster that has enabled it in
 * part.
 */
import { errorMessageOf, rethrowIfAssertion, type NodeId, type Timer } from '@jackdaw/base';
import { ReadBuffers } from '@jackdaw/log';
import {
  backupEnableKey,
  configResourceTypes,
  rememberedValueOf,
  restoreIncompleteKey,
  type MetadataDelta,
} from '@jackdaw/metadata';
import {
  cutSteps,
  ErrorCode,
  type CutBackupRequest,
  type CutBackupResponse,
  type DescribeBackupResponse,
  type UploadBackupRequest,
  type UploadBackupResponse,
} from '@jackdaw/protocol';
import type { ObjectStore } from '@jackdaw/store';
import type { BrokerFeature } from '../host/broker-feature.ts';
import { gauge, type Family, type FeatureMetrics } from '../../runtime/metrics/family.ts';
import { peerApis } from '../../core/peers/peer-apis.ts';
import { BackupFolder, type FolderAccess } from './points/backup-folder.ts';
import { BackupKey } from './points/backup-key.ts';
import { backupLeaderOf, type BackupBroker } from './backup-broker.ts';
import { BackupLeader } from './backup-leader.ts';
import { LocalRound } from './local-round.ts';
import { buffersPerUpload, uploadRanges } from './upload-ranges.ts';

type Status = DescribeBackupResponse;

const storeAttempts = 3;
const maxPollIntervalMs = 5_000;
const describeTimeoutMs = 3_000;
/** The next restore point counts as late after two backup intervals plus this time. */
const lateGraceMs = 5_000;
/** A broker runs one concurrent upload for every this many bytes of its memory, up to `maxUploads`. */
const memoryBytesPerUpload = 256 * 1024 * 1024;
const maxUploads = 4;
const abandonedProblem =
  `has stopped, because no running broker has ${backupEnableKey}=true: put its lines back, or set ${backupEnableKey}=false on ` +
  'every broker to turn it off';

export class BackupService implements BrokerFeature {
  readonly #broker: BackupBroker;
  readonly #enabled: { readonly access: FolderAccess; readonly key: BackupKey } | null;
  readonly #maxUploads: number;
  /**
   * Read buffers that are reused during a backup round. A new buffer for every read would cause frequent full garbage
   * collections.
   */
  readonly #buffers = new ReadBuffers(maxUploads * buffersPerUpload);
  #leaderId: NodeId | null = null;
  #leader: BackupLeader | null = null;
  #round: LocalRound | null = null;
  #uploads = 0;
  #uploadedBytes = 0;
  /** The backup status that the leader last reported, if the leader is another broker. */
  #reported: Status | null = null;
  /** The newest point that any leader has reported. */
  #point: Pick<Status, 'point' | 'pointTimeMs' | 'pointBytes'> = { point: -1, pointTimeMs: -1, pointBytes: -1 };
  /** The monotonic time since which the cluster has had a backup leader. */
  #enabledSinceMs = 0;
  /**
   * The timer for the next poll of the backup leader's status. Null during a poll, and unless another broker is the backup
   * leader.
   */
  #pollTimer: Timer | null = null;
  #isPolling = false;
  #isClosed = false;

  /** `settings` is null if backup is disabled on this broker. The service closes the store. */
  constructor(broker: BackupBroker, settings: { readonly store: ObjectStore; readonly encryptionKey: string } | null) {
    const { clock, scheduler } = broker;
    this.#broker = broker;
    this.#enabled = settings && {
      access: { store: settings.store, clock, scheduler, attempts: storeAttempts },
      key: new BackupKey(settings.encryptionKey),
    };
    this.#maxUploads = Math.min(maxUploads, Math.ceil(broker.limits.memoryBytes / memoryBytesPerUpload));
  }

  onMetadata(delta: MetadataDelta): void {
    const { nodeId, incarnationId, image, clock } = this.#broker;
    // Until this process has registered with the controller, the metadata still describes the broker's previous incarnation.
    const isRegistered = image().brokers.get(nodeId)?.incarnationId === incarnationId;
    const leaderId = isRegistered ? backupLeaderOf(image()) : null;
    if (leaderId === this.#leaderId) return this.#leader?.onMetadata(delta);
    if (this.#leaderId === null) this.#enabledSinceMs = clock.monotonicMs();
    this.#rememberOwnPoint();
    this.#leaderId = leaderId;
    this.#reported = null;
    this.#leader?.close();
    const enabled = leaderId === nodeId ? this.#enabled : null;
    this.#leader = enabled && new BackupLeader(this.#broker, enabled.access, enabled.key);
    this.#schedulePoll(0);
  }

  /** Handles CutBackup. */
  async cut({ roundId, step }: CutBackupRequest): Promise<CutBackupResponse> {
    const response = { errorMessage: null, keyId: this.#enabled?.key.id ?? '', maxUploads: this.#maxUploads, partitions: [] };
    // Reject the cut until this process is registered and knows the backup leader. Right after a restart, the metadata may still
    // name this broker as the leader of partitions for which it would report nothing.
    if (this.#leaderId === null) return { ...response, errorMessage: 'it is starting, or its metadata is behind' };
    if (step === cutSteps.prepare && !this.#isClosed) {
      this.#round?.finish();
      this.#round = new LocalRound(this.#broker, roundId);
    }
    try {
      const round = this.#expectRound(roundId);
      if (step !== cutSteps.finish) return { ...response, partitions: await round.step(step) };
      round.finish();
      this.#buffers.clear();
      return response;
    } catch (error) {
      return { ...response, errorMessage: messageOf(error) };
    }
  }

  /** Handles UploadBackup. */
  async upload(request: UploadBackupRequest): Promise<UploadBackupResponse> {
    this.#uploads++;
    try {
      if (this.#enabled === null) throw new Error('jackdaw.backup.enable is not set');
      if (this.#uploads > this.#maxUploads) throw new Error('its earlier uploads have not finished');
      const expectRound = (): LocalRound | null => (request.roundId === null ? null : this.#expectRound(request.roundId));
      const folder = new BackupFolder(this.#enabled.access, request.backupId);
      const response = await uploadRanges(
        { broker: this.#broker, folder, round: expectRound(), buffers: this.#buffers },
        request,
      );
      for (const { sizeBytes } of response.bundles) this.#uploadedBytes += sizeBytes;
      // Check the round again. If it ended during the upload, compaction may have removed records that the round's cut needs.
      expectRound();
      return response;
    } catch (error) {
      return { errorMessage: messageOf(error), bundles: [], results: [] };
    } finally {
      this.#uploads--;
      if (this.#round?.isFinished !== false) this.#buffers.clear();
    }
  }

  /**
   * Runs a scheduled delivery or a dead-letter write for another broker. It is delayed while the backup records the partitions'
   * end offsets (a cut).
   */
  outsideCut<T>(write: () => Promise<T>): Promise<T> {
    return this.#round?.outsideCut(write) ?? write();
  }

  /** Returns the leader's current status, or the last known one if the leader does not respond. */
  async describe(): Promise<Status> {
    await this.#fetchStatus();
    return this.status();
  }

  status(): Status {
    const { view, image, clock } = this.#broker;
    this.#rememberOwnPoint();
    const [reported, point] = [this.#reported, this.#point];
    const intervalMs = reported?.intervalMs ?? view.number('jackdaw.backup.interval.ms');
    const pointAgeMs = point.point < 0 ? -1 : Math.max(0, Math.floor(clock.wallMs()) - point.pointTimeMs);
    const pendingPartitions = this.#leader?.pendingPartitions ?? reported?.pendingPartitions ?? -1;
    const problems = this.#leader?.problems ?? reported?.problems ?? (this.#isAbandoned ? [abandonedProblem] : []);
    const waitedMs = pointAgeMs < 0 ? clock.monotonicMs() - this.#enabledSinceMs : pointAgeMs;
    const isLate = this.#leaderId !== null && waitedMs > 2 * intervalMs + lateGraceMs && problems.length === 0;
    return {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      leaderId: this.#leaderId ?? -1,
      storeUrl: this.#enabled?.access.store.url ?? reported?.storeUrl ?? null,
      backupId: image().backupId,
      intervalMs,
      retentionMs: reported?.retentionMs ?? view.number('jackdaw.backup.retention.ms'),
      ...point,
      pointAgeMs,
      pendingPartitions,
      arePointsMissing: this.#leader?.arePointsMissing ?? reported?.arePointsMissing ?? false,
      problems: isLate ? [describeDelay(waitedMs, pendingPartitions)] : problems,
    };
  }

  warnings(): string[] {
    const warnings = this.status().problems.map((problem) => `backup ${problem}`);
    const { image, topicConfigs } = this.#broker;
    for (const { resourceType, resourceName: name, overrides } of image().configs.values()) {
      if (resourceType !== configResourceTypes.topic || !overrides.has(restoreIncompleteKey)) continue;
      if (!topicConfigs.of(name).isRestoreIncomplete) continue;
      return [
        ...warnings,
        `the restore of topic ${name} has not finished, so clients cannot use it; delete it if that was interrupted`,
      ];
    }
    return warnings;
  }

  metrics(): FeatureMetrics {
    const { leaderId, pointAgeMs, pointBytes, problems } = this.status();
    if (leaderId < 0 && this.#enabled === null && problems.length === 0) return {};
    const ifKnown = (name: string, help: string, value: number): Family => ({
      name,
      help,
      type: 'gauge',
      samples: () => (value < 0 ? [] : [{ labels: {}, value }]),
    });
    const uploaded = 'Bytes of records that this broker has uploaded to the backup';
    return {
      bounded: [
        gauge('jackdaw_backup_failing', 'Whether the backup has a problem', () => Number(problems.length > 0)),
        { ...gauge('jackdaw_backup_uploaded_bytes_total', uploaded, () => this.#uploadedBytes), type: 'counter' },
        ifKnown('jackdaw_backup_point_age_seconds', 'Age of the newest restore point', pointAgeMs / 1_000),
        ifKnown('jackdaw_backup_point_bytes', 'Size of the records in the newest restore point', pointBytes),
      ],
    };
  }

  close(): void {
    this.#isClosed = true;
    this.#pollTimer?.cancel();
    this.#leader?.close();
    this.#round?.finish();
    this.#enabled?.access.store.close();
  }

  /** Whether the cluster has had a backup that nobody has turned off, and no broker is configured to continue it. */
  get #isAbandoned(): boolean {
    const image = this.#broker.image();
    return this.#enabled === null && rememberedValueOf(image, backupEnableKey) === 'true' && backupLeaderOf(image) === null;
  }

  #expectRound(roundId: string): LocalRound {
    const round = this.#round;
    if (round?.id !== roundId || round.isFinished) throw new Error('it has restarted, or has begun another round');
    round.renew();
    return round;
  }

  #rememberOwnPoint(): void {
    const own = this.#leader?.newestPoint;
    if (own) this.#point = { point: own.sequence, pointTimeMs: own.timeMs, pointBytes: own.sizeBytes };
  }

  #schedulePoll(delayMs: number): void {
    this.#pollTimer?.cancel();
    if (this.#isClosed || this.#isPolling || this.#leaderId === null || this.#leader !== null) return;
    this.#pollTimer = this.#broker.timers.setTimer(delayMs, () => void this.#poll());
  }

  async #poll(): Promise<void> {
    this.#isPolling = true;
    await this.#fetchStatus();
    this.#isPolling = false;
    this.#schedulePoll(Math.min(maxPollIntervalMs, this.#broker.view.number('jackdaw.backup.interval.ms')));
  }

  async #fetchStatus(): Promise<void> {
    const { nodeId, peers } = this.#broker;
    const leaderId = this.#leaderId;
    if (leaderId === null || leaderId === nodeId) return;
    // If the backup leader is unreachable, keep the last known restore point. Its growing age eventually gets the backup reported
    // as late.
    const call = peers.call(leaderId, peerApis.describeBackup, { request: {}, timeoutMs: describeTimeoutMs });
    const status = await call.catch(() => null);
    if (leaderId !== this.#leaderId) return;
    this.#reported = status;
    if (status === null || status.point < 0) return;
    this.#point = { point: status.point, pointTimeMs: status.pointTimeMs, pointBytes: status.pointBytes };
  }
}

function describeDelay(waitedMs: number, pendingPartitions: number): string {
  const cause =
    pendingPartitions > 0 ? `${pendingPartitions} partition(s) are still being uploaded` : 'the store or a broker is slow';
  return `has made no restore point for ${Math.floor(waitedMs / 1_000)} s: ${cause}`;
}

function messageOf(error: unknown): string {
  rethrowIfAssertion(error);
  return errorMessageOf(error);
}
