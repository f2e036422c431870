/** Tests batches whose header misleads: one that was written over another, and one whose max timestamp is too low (B3). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BatchToWrite } from '@jackdaw/protocol';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { defaultLogConfig } from '../../src/log-config.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { CorruptBatchError } from '../../src/reading/log-lookup.ts';
import { keyOf, openSeveral } from '../directory-support.ts';
import { batchOf, logOf, putFile, startMs } from '../support.ts';

const segment = '/data/t-0/00000000000000000000.log';
const open = (disk: MemoryFs) => openSeveral(disk.mount(), { directories: ['/data'] });

type Producer = (offset: number) => Partial<BatchToWrite>;
const plain: Producer = () => ({});
const idempotent: Producer = (baseSequence) => ({ producerId: 7, producerEpoch: 0, baseSequence });

function batchAt(baseOffset: number, producer: Producer, value = `pay-${baseOffset}`): Uint8Array {
  return batchOf([value], { baseOffset, leaderEpoch: 0, timestamp: startMs + baseOffset, ...producer(baseOffset) });
}

/** Writes ten batches of equal size, replaces the one at offset 6, and reopens the log. */
async function withSeventhBatch(batch: Uint8Array, producer: Producer, isRolled: boolean) {
  const disk = new MemoryFs();
  const manager = await open(disk);
  const log = await manager.getOrCreate(keyOf('t'), defaultLogConfig);
  for (let offset = 0; offset < 10; offset++) log.appendAsFollower(batchAt(offset, producer));
  if (isRolled) log.roll(startMs);
  await manager.shutdown({ brokerEpoch: 1 });
  const bytes = Uint8Array.from(disk.contentOf(segment) ?? []);
  bytes.set(batch, 6 * batch.length);
  putFile(disk, segment, bytes);
  return { disk, log: logOf(await open(disk), 't') };
}

function withStoredOffset(batch: Uint8Array, stored: bigint): Uint8Array {
  new DataView(batch.buffer, batch.byteOffset).setBigUint64(0, stored);
  return batch;
}

const restore = ({ upkeep }: PartitionLog) => (upkeep.hasSalvage ? upkeep.salvage(1) : upkeep.repair(6));

const misplaced = [
  { what: 'an earlier batch whose offset differs in one bit', producer: plain, batch: batchAt(2, plain) },
  { what: 'a later batch whose offset differs in one bit', producer: plain, batch: batchAt(7, plain) },
  { what: "another log's batch", producer: plain, batch: batchAt(900, plain, 'other') },
  { what: "another log's batch with an earlier sequence number", producer: idempotent, batch: batchAt(2, idempotent, 'other') },
];
const corrected = [
  { what: 'one flipped bit', producer: plain, stored: 2n },
  { what: 'a value that no log reaches', producer: plain, stored: 0xdead_beef_0000_1234n },
  { what: 'any value, if its sequence number fits', producer: idempotent, stored: 900n },
];

for (const isRolled of [false, true]) {
  const where = isRolled ? 'a closed segment' : 'the active segment';
  for (const { what, producer, batch } of misplaced) {
    test(`B3: a batch in ${where} that was overwritten by ${what} is reported as lost`, async () => {
      const { disk, log } = await withSeventhBatch(batch, producer, isRolled);
      const { lost, discarded } = (await restore(log)) ?? assert.fail();
      assert.deepEqual(lost, [{ firstOffset: 6, lastOffset: 6 }]);
      assert.deepEqual([...(disk.contentOf(discarded?.path ?? '') ?? [])], [...batch]);
      assert.deepEqual([...(disk.contentOf(segment.replace('.log', '.damaged')) ?? [])], [...batch]);
    });
  }
  for (const { what, producer, stored } of corrected) {
    test(`B3: a base offset in ${where} is corrected after ${what}`, async () => {
      const { log } = await withSeventhBatch(withStoredOffset(batchAt(6, producer), stored), producer, isRolled);
      assert.deepEqual(await restore(log), { lost: [] });
    });
  }

  test(`B3: a lookup by timestamp does not skip a batch in ${where} whose max timestamp is corrupt`, async () => {
    const batch = batchAt(6, plain);
    new DataView(batch.buffer, batch.byteOffset).setBigInt64(35, BigInt(startMs - 1));
    const { log } = await withSeventhBatch(batch, plain, isRolled);
    assert.equal((await log.offsetForTimestamp(startMs + 5, 10))?.offset, 5);
    await assert.rejects(
      log.offsetForTimestamp(startMs + 6, 10),
      (error) => error instanceof CorruptBatchError && error.offset === 6,
    );
  });
}
