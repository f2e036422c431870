/** Tests what a topic restore derives from restore points: earlier losses, and the pending records of a schedule. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { batchCrc, batchRecordsCount, encodeBatch } from '@jackdaw/protocol';
import { encodeNotes, encodeWritten } from '@jackdaw/schedule';
import { backupDamaged } from '../../../src/features/backup/points/backup-error.ts';
import type { PartitionBackup } from '../../../src/features/backup/points/catalog.ts';
import { findEarlierLoss } from '../../../src/features/backup/restore/earlier-points.ts';
import type { OpenPoint } from '../../../src/features/backup/restore/find-point.ts';
import { readPendingRecords } from '../../../src/features/backup/restore/pending-records.ts';

/** The end offset of each topic's only partition, by an id whose letters are the topic's name. Null is a corrupt point. */
type Ends = Readonly<Record<string, number>> | null;

/** Returns the last of the points, which are numbered from 1. */
function newestOf(history: readonly Ends[]): OpenPoint {
  const pointAt = (sequence: number): OpenPoint => {
    const ends = history[sequence - 1];
    if (ends === null || ends === undefined) throw backupDamaged(`restore point ${sequence} fails its checksum`);
    const topicsById = new Map(Object.keys(ends).map((id) => [id, { name: id.replace(/\d+$/, '') }]));
    const partitions = Object.entries(ends).map(([topicId, startOffset]) => ({
      topicId,
      partition: 0,
      startOffset,
      extents: [],
    }));
    const openImageOf = (other: OpenPoint): unknown => other.image;
    return { header: { sequence }, partitions, image: { topicsById }, folder, openImageOf } as unknown as OpenPoint;
  };
  const folder = {
    points: () => history.map((_ends, index) => ({ sequence: index + 1 })),
    readPoint: (sequence: number) => Promise.try(pointAt, sequence),
  };
  return pointAt(history.length);
}

async function lossIn(history: readonly Ends[], onDamaged = (_error: Error): void => undefined): Promise<string | null> {
  const loss = await findEarlierLoss(newestOf(history), new Set(['orders']), { onDamaged, onProgress: () => undefined });
  return loss && `${loss.kind} after ${loss.point.sequence}`;
}

test("neither a topic's growth nor the loss of another topic counts as an earlier loss", async () => {
  assert.equal(await lossIn([{ other1: 9 }, { other2: 5, orders1: 0 }, { other2: 0, orders1: 7 }, { orders1: 7 }]), null);
});

test('the search for an earlier loss finds an older topic, however briefly it existed', async () => {
  const gap = Array.from({ length: 50 }, () => ({}));
  assert.equal(await lossIn([...gap, { orders1: 1 }, { orders1: 2 }, ...gap, { orders2: 9 }]), 'deleted after 52');
});

test('a fall of the end offset is a loss, even if the partition has grown beyond it since', async () => {
  assert.equal(await lossIn([{ orders1: 90 }, { orders1: 100 }, { orders1: 0 }, { orders1: 500 }]), 'truncated after 2');
});

test('the search for an earlier loss reports a corrupt point, and continues before it', async () => {
  const damaged: string[] = [];
  assert.equal(await lossIn([{ orders1: 5 }, null, { orders1: 0 }], ({ message }) => damaged.push(message)), 'truncated after 1');
  assert.deepEqual(damaged, ['restore point 2 fails its checksum']);
});

/** Returns a partition with one extent, which carries its own bytes. */
function partitionOf(topicId: string, batches: readonly Uint8Array[]): PartitionBackup {
  let endOffset = 0;
  const bytes = Buffer.concat(
    batches.map((batch) => {
      const placed = Buffer.from(batch);
      placed.writeBigInt64BE(BigInt(endOffset));
      endOffset += batchRecordsCount(batch, 0);
      return placed;
    }),
  );
  const extent = { baseOffset: 0, endOffset, sizeBytes: bytes.length, bytes };
  return { topicId, partition: 0, startOffset: 0, extents: [extent] } as unknown as PartitionBackup;
}

test('a record that was being delivered at the restore point is pending only if its target lacks it', async () => {
  const [atMs, writer] = [1_800_000_000_000, { principal: 'User:a', host: '::1' }];
  const record = { key: null, value: Buffer.from('v'), timestamp: atMs };
  const written = encodeBatch({ records: [record, record] });
  const planned = [atMs, atMs + 60_000].map((dueMs) => ({ dueMs, target: 'due', id: null }));
  const shipments = [{ partition: 0, baseSequence: 4, offsets: [1] }];
  const round = { route: { writer, target: 'due' }, topic: 'due', topicId: 'due1', producerId: 7, atMs, shipments };
  const schedule = partitionOf('later1', [
    encodeWritten({ crc: batchCrc(written, 0), writer, records: planned }, atMs),
    written,
    encodeNotes([{ kind: 'round', ...round }], atMs),
  ]);
  const pendingAfter = async (baseSequence: number): Promise<number[]> => {
    const target = partitionOf('due1', [encodeBatch({ records: [record], producerId: 7, producerEpoch: 0, baseSequence })]);
    const folder = { readExtent: ({ bytes }: { bytes: Buffer }) => Promise.resolve(bytes) };
    const point = { header: { timeMs: atMs }, partitions: [schedule, target], folder } as unknown as OpenPoint;
    return [...(await readPendingRecords(point, schedule, { skipsDamaged: false })).keys()].sort((a, b) => a - b);
  };
  assert.deepEqual(await pendingAfter(3), [1, 2]);
  assert.deepEqual(await pendingAfter(4), [2]);
});
