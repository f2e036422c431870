/**
 * Records a consistent end offset for every partition of the cluster, without stopping producers.
 *
 * 1. Every broker holds back new commit markers and scheduled deliveries, and finishes the commits in progress. Until the
 *    release, a transaction therefore has its commit marker in all of its partitions or in none (H7).
 * 2. The leaders report their high watermarks, one kind of partition at a time. A partition that refers to records comes before
 *    the partitions that have them: group offsets, share state, schedules, ordinary topics, and then schemas (H8).
 * 3. The metadata comes last. It must show every reporting leader still in its epoch, because a deposed leader's high watermark
 *    may be behind what consumers have read.
 */
import { expectDefined, pushAll, Slices, type NodeId } from '@jackdaw/base';
import { hasBackupCapability, internalTopics, noLeader, type MetadataImage } from '@jackdaw/metadata';
import { cutSteps, type CutBackupResponse } from '@jackdaw/protocol';
import { partitionKeyOf } from './points/catalog.ts';
import type { BackupBroker } from './backup-broker.ts';
import type { BackupPeers } from './backup-peers.ts';
import type { PartitionCut } from './local-round.ts';

export interface CutPartition extends PartitionCut {
  readonly topicName: string;
  readonly leaderId: NodeId;
}

export interface Cut {
  readonly roundId: string;
  /** A wall-clock time from before any offset was read, so the cut includes everything that was committed before this time. */
  readonly timeMs: number;
  /** A private copy of the metadata. */
  readonly image: MetadataImage;
  /** Every partition of the image, except those of the transaction log. */
  readonly partitions: readonly CutPartition[];
  readonly brokers: ReadonlyMap<NodeId, Pick<CutBackupResponse, 'keyId' | 'maxUploads'>>;
}

const { hold, groups, shareState, schedules, records, schemas, release } = cutSteps;
const empty = { startOffset: 0, endOffset: 0, sizeBytes: 0, isTierLost: false, arrivalMarks: [] };

/**
 * Records a consistent end offset for every partition (a cut), and keeps the brokers' backup rounds open until `use` has settled.
 * Rejects with the reason if the cut fails.
 */
export async function withCut<T>(
  broker: BackupBroker,
  peers: BackupPeers,
  pointSequence: number,
  use: (cut: Cut) => Promise<T>,
): Promise<T> {
  const roundId = Buffer.from(broker.random.bytes(8)).toString('hex');
  const brokerIds = await participantsOf(broker);
  const runStep = (step: number): Promise<CutBackupResponse[]> =>
    Promise.all(brokerIds.map((brokerId) => peers.cut(brokerId, roundId, step)));
  try {
    // Check that every broker responds before any of them starts to hold back commits.
    const prepared = await runStep(cutSteps.prepare);
    const timeMs = Math.floor(broker.stampNowMs());
    const reports: CutBackupResponse[] = [];
    for (const step of [hold, groups, shareState, schedules, records, schemas, release]) pushAll(reports, await runStep(step));
    await peers.confirmMetadata(pointSequence);
    const image = broker.image().clone();
    const partitions = await confirmedPartitions(broker, image, reports, brokerIds);
    const brokers = new Map(brokerIds.map((id, i) => [id, expectDefined(prepared[i], 'every broker has responded')]));
    return await use({ roundId, timeMs, image, partitions, brokers });
  } finally {
    // Failures are ignored, because a broker that misses the finish step ends its round after a timeout.
    runStep(cutSteps.finish).catch(() => undefined);
  }
}

/** Returns the unfenced brokers. Rejects if the metadata already shows that a cut would fail. */
async function participantsOf(broker: BackupBroker): Promise<NodeId[]> {
  const slices = new Slices('backup', broker);
  for (const { name, partitions } of [...broker.image().topicsById.values()]) {
    if (slices.isOver) await new Promise<void>(slices.next);
    for (const [partition, { leader }] of partitions) {
      if (leader === noLeader) throw new Error(`partition ${name}-${partition} is offline`);
    }
  }
  const unfenced = [...broker.image().brokers.values()].filter(({ fenced }) => !fenced);
  const lacking = unfenced.filter((one) => !hasBackupCapability(one)).map(({ brokerId }) => brokerId);
  if (lacking.length > 0) throw new Error(`jackdaw.backup.enable is not set on broker(s) ${lacking.join(', ')}`);
  return unfenced.map(({ brokerId }) => brokerId);
}

async function confirmedPartitions(
  broker: BackupBroker,
  image: MetadataImage,
  reports: readonly CutBackupResponse[],
  brokerIds: readonly NodeId[],
): Promise<CutPartition[]> {
  const slices = new Slices('backup', broker);
  const reported = new Map<string, PartitionCut>();
  const unconfirmed = new Set<string>();
  for (const report of reports) {
    if (slices.isOver) await new Promise<void>(slices.next);
    for (const cut of report.partitions) {
      if (image.partition(cut.topicId, cut.partition)?.leaderEpoch === cut.leaderEpoch) reported.set(partitionKeyOf(cut), cut);
      else unconfirmed.add(partitionKeyOf(cut));
    }
  }
  const confirmed: CutPartition[] = [];
  for (const { id: topicId, name: topicName, partitions } of image.topicsById.values()) {
    if (slices.isOver) await new Promise<void>(slices.next);
    for (const [partition, { leader: leaderId, leaderEpoch }] of partitions) {
      const key = partitionKeyOf({ topicId, partition });
      // A new partition whose first leader has not created its log yet counts as empty. Otherwise ongoing topic creation would
      // make every cut fail.
      const isNew = leaderEpoch === 0 && brokerIds.includes(leaderId) && !unconfirmed.has(key);
      const cut = reported.get(key) ?? (isNew ? { topicId, partition, leaderEpoch, ...empty } : undefined);
      if (cut === undefined) throw new Error(`the leader of partition ${topicName}-${partition} has changed or is not ready`);
      // Leave out `__transaction_state`. A restore aborts all open transactions, so it has no use for their state.
      if (topicName !== internalTopics.transactionState) confirmed.push({ ...cut, topicName, leaderId });
    }
  }
  return confirmed;
}
