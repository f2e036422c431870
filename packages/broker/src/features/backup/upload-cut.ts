/**
 * Has the partition leaders upload their logs up to a cut. The backup leader sends each broker one wave of requests at a time, so
 * a broker's memory does not depend on its backlog. What has been uploaded stays in the catalog if the round fails.
 */
import { expectDefined, Slices, type NodeId } from '@jackdaw/base';
import { isInternalTopic } from '@jackdaw/metadata';
import type { BackupFolder } from './points/backup-folder.ts';
import { sleep } from '../../runtime/time/sleep.ts';
import type { BackupBroker } from './backup-broker.ts';
import type { BackupPeers } from './backup-peers.ts';
import type { Cut, CutPartition } from './take-cut.ts';
import type { CompactionConfig, TrackedPartition } from './tracked-partition.ts';
import { maxBundleBytes, type UploadRange } from './upload-ranges.ts';

export interface UploadTarget {
  readonly broker: BackupBroker;
  readonly peers: BackupPeers;
  readonly folder: BackupFolder;
  /** The sequence number of the next restore point. */
  readonly sequence: number;
}

export interface CutEntry {
  readonly tracked: TrackedPartition;
  readonly cut: CutPartition;
  readonly config: CompactionConfig;
}

interface PendingUpload extends CutEntry {
  readonly range: UploadRange;
}

export const maxRangesPerRequest = 2_000;

export class CutUpload {
  readonly #target: UploadTarget;
  readonly #cut: Cut;
  readonly #pending = new Map<NodeId, number>();
  #spareExtents: number;
  #failure: Error | null = null;

  /** `spareExtents` is the number of further extents for which the backup's catalog has room. */
  constructor(target: UploadTarget, cut: Cut, spareExtents: number) {
    this.#target = target;
    this.#cut = cut;
    this.#spareExtents = spareExtents;
  }

  get pendingPartitions(): number {
    return [...this.#pending.values()].reduce((sum, count) => sum + count, 0);
  }

  /** Uploads all entries up to the cut. Rejects with the first failure, after the requests in flight have ended. */
  async run(entries: readonly CutEntry[]): Promise<void> {
    const byLeader = Map.groupBy(entries, ({ cut }) => cut.leaderId);
    await Promise.all([...byLeader].map(([brokerId, ofBroker]) => this.#uploadFrom(brokerId, ofBroker)));
    if (this.#failure !== null) throw this.#failure;
  }

  async #uploadFrom(brokerId: NodeId, entries: readonly CutEntry[]): Promise<void> {
    const { broker } = this.#target;
    const maxUploads = this.#cut.brokers.get(brokerId)?.maxUploads ?? 1;
    // Upload internal topics and partitions that have lost records to retention first, because their logs delete records soonest.
    const isUrgent = ({ tracked, cut }: CutEntry): boolean => tracked.isUrgent || isInternalTopic(cut.topicName);
    let queue = await this.#pendingOf([...entries.filter(isUrgent), ...entries.filter((entry) => !isUrgent(entry))]);
    // Start with a single request, so that a broker with few new records needs only one PUT to the object store.
    for (let requests = 1; queue.length > 0 && this.#failure === null; requests = maxUploads) {
      this.#pending.set(brokerId, queue.length);
      const startedMs = broker.clock.monotonicMs();
      const wave = await this.#pendingOf(queue.slice(0, requests * maxRangesPerRequest));
      const lanes = [...Map.groupBy([...wave.entries()], ([i]) => i % requests).values()];
      const served = new Set<CutEntry>();
      const sizes = await Promise.all(
        lanes.map((lane) =>
          this.#send(
            brokerId,
            lane.map(([, upload]) => upload),
            served,
          ),
        ),
      );
      const unserved = wave.filter((upload) => !served.has(upload));
      const unfinished = await this.#pendingOf([...served]);
      queue = [...unserved, ...queue.slice(requests * maxRangesPerRequest), ...unfinished];
      await pace(
        broker,
        sizes.reduce((sum, size) => sum + size, 0),
        startedMs,
      );
    }
    this.#pending.delete(brokerId);
  }

  async #pendingOf(entries: readonly CutEntry[]): Promise<PendingUpload[]> {
    const { broker } = this.#target;
    const slices = new Slices('backup', broker);
    const pending: PendingUpload[] = [];
    for (const { tracked, cut, config } of entries) {
      if (slices.isOver) await new Promise<void>(slices.next);
      const range = tracked.nextRange(cut, config, this.#cut.timeMs, broker.clock.wallMs());
      if (range !== null) pending.push({ tracked, cut, config, range });
    }
    return pending;
  }

  /** Adds the uploads that fitted into the request to `served`, and returns their size. */
  async #send(brokerId: NodeId, uploads: readonly PendingUpload[], served: Set<CutEntry>): Promise<number> {
    const { broker, peers, folder, sequence } = this.#target;
    try {
      if (this.#spareExtents <= 0)
        throw new Error(`the catalog is full on broker ${broker.nodeId}. ${broker.limits.explain('backupCatalog')}`);
      const ranges = uploads.map(({ range }) => range);
      const request = { roundId: this.#cut.roundId, sequence, maxBytes: requestBytesOf(broker), ranges };
      const { bundles, results } = await peers.upload(brokerId, folder, request);
      this.#spareExtents -= results.length;
      for (const [i, result] of results.entries()) {
        const upload = expectDefined(uploads[i], 'every result has a range');
        const problem = upload.tracked.onResult(upload.cut, upload.range, result, bundles);
        if (problem !== null) this.#failure ??= new Error(problem);
        served.add(upload);
      }
      return bundles.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      this.#failure ??= error;
      return 0;
    }
  }
}

/**
 * The size limit of one upload request. It is at most ten seconds' worth of the rate limit, so that the throttling delay after a
 * request cannot make the uploading broker's round expire.
 */
function requestBytesOf({ view }: BackupBroker): number {
  return Math.min(maxBundleBytes, 10 * view.number('jackdaw.backup.max.bytes.per.second'));
}

/** Waits until a transfer that began at `startedMs` is within the rate limit. */
export async function pace({ view, clock, timers }: BackupBroker, sizeBytes: number, startedMs: number): Promise<void> {
  const waitMs = (1_000 * sizeBytes) / view.number('jackdaw.backup.max.bytes.per.second') - (clock.monotonicMs() - startedMs);
  if (waitMs >= 1) await sleep(timers, waitMs);
}
