/**
 * The backup leader's calls to the brokers and the controller. Every failure becomes an Error with a message for the operator.
 */
import { errorMessageOf, type NodeId } from '@jackdaw/base';
import { ErrorCode, errorName, type CutBackupResponse, type UploadBackupRequest } from '@jackdaw/protocol';
import { peerApis } from '../../core/peers/peer-apis.ts';
import { controllerApis } from '../../core/quorum/controller-apis.ts';
import type { BackupFolder } from './points/backup-folder.ts';
import type { Bundle } from './points/catalog.ts';
import { withTimeout } from '../../runtime/rpc/pending-calls.ts';
import type { BackupBroker } from './backup-broker.ts';
import { maxHoldMs } from './local-round.ts';
import type { UploadResult } from './upload-ranges.ts';

export interface Upload {
  readonly bundles: readonly Bundle[];
  readonly results: readonly UploadResult[];
}

const controllerTimeoutMs = 10_000;
const stepTimeoutMs = maxHoldMs + 1_000;
const uploadTimeoutMs = 180_000;
const backupIdBytes = 6;

export class BackupPeers {
  readonly #broker: BackupBroker;
  /** The uploads in progress. Each key is the function that abandons an upload, and the value is the broker that performs it. */
  readonly #uploads = new Map<(error: Error) => void, NodeId>();
  #isClosed = false;

  constructor(broker: BackupBroker) {
    this.#broker = broker;
  }

  /** Resolves once the local image has the backup id, and every change that was committed before this call. */
  async confirmMetadata(pointSequence = 0): Promise<void> {
    const { controller, random, timers, whenApplied } = this.#broker;
    const proposedId = Buffer.from(random.bytes(backupIdBytes)).toString('hex');
    const response = await controller.call(controllerApis.confirmBackup, { proposedId, pointSequence }, controllerTimeoutMs);
    if (response.errorCode !== ErrorCode.NONE) throw new Error(response.errorMessage ?? errorName(response.errorCode));
    const timeoutError = (): Error => new Error('the metadata of the backup leader is behind');
    await withTimeout(whenApplied(response.metadataOffset), { timers, timeoutMs: controllerTimeoutMs, timeoutError });
  }

  cut(brokerId: NodeId, roundId: string, step: number): Promise<CutBackupResponse> {
    const request = { roundId, step };
    return checked(brokerId, this.#broker.peers.call(brokerId, peerApis.cutBackup, { request, timeoutMs: stepTimeoutMs }));
  }

  /**
   * Asks a broker to upload ranges of its logs. Resolves once this broker, too, can see the uploaded bundles in the object store.
   */
  async upload(brokerId: NodeId, folder: BackupFolder, request: Omit<UploadBackupRequest, 'backupId'>): Promise<Upload> {
    if (this.#isClosed) throw new Error('this broker is no longer the backup leader');
    let giveUp = (_error: Error): void => undefined;
    const givenUp = new Promise<never>((_resolve, reject) => this.#uploads.set((giveUp = reject), brokerId));
    const options = { request: { ...request, backupId: folder.backupId }, timeoutMs: uploadTimeoutMs };
    const call = Promise.race([this.#broker.peers.call(brokerId, peerApis.uploadBackup, options), givenUp]);
    const response = await checked(brokerId, call).finally(() => this.#uploads.delete(giveUp));
    const bundles = response.bundles.map(({ id, sizeBytes }) => ({ sequence: request.sequence, id, sizeBytes }));
    for (const bundle of bundles) {
      const info = await folder.retrying(() => folder.store.head(folder.bundleKey(bundle)));
      if (info?.sizeBytes === bundle.sizeBytes) continue;
      throw new Error(
        `what broker ${brokerId} uploads is not in the store of broker ${this.#broker.nodeId}; ` +
          'all brokers must share one jackdaw.store.url',
      );
    }
    return { bundles, results: response.results };
  }

  /** Stops waiting for brokers that have been fenced. */
  onMetadata(): void {
    const { brokers } = this.#broker.image();
    for (const [giveUp, brokerId] of this.#uploads)
      if (brokers.get(brokerId)?.fenced !== false) giveUp(new Error('it is fenced'));
  }

  close(): void {
    this.#isClosed = true;
    for (const giveUp of this.#uploads.keys()) giveUp(new Error('the backup leader has changed'));
  }
}

async function checked<Response extends { readonly errorMessage: string | null }>(
  brokerId: NodeId,
  call: Promise<Response>,
): Promise<Response> {
  const response = await call.catch((cause: unknown) => {
    throw new Error(`broker ${brokerId}: ${errorMessageOf(cause)}`, { cause });
  });
  if (response.errorMessage !== null) throw new Error(`broker ${brokerId}: ${response.errorMessage}`);
  return response;
}
