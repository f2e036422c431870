/** Tests which batches kafka-go gets, and how it is recognized. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { batchBaseOffset, eachBatch, encodeBatch, ErrorCode } from '@jackdaw/protocol';
import { failed, type PartitionRead } from '../../../src/core/fetch/read-partition.ts';
import { withoutHiddenBatches } from '../../../src/core/workarounds/kafka-go-batches.ts';
import { isKafkaGoFetch } from '../../../src/core/workarounds/recognition.ts';
import { WorkaroundSwitches } from '../../../src/core/workarounds/switches.ts';
import { traitsOf } from './client-traits.ts';

/** In a log, `R` has a record, `.` is empty, `C` is Jackdaw's control batch, and `M` is a transaction marker. */
async function offsetsSent(log: string, batchesPerRead: number, disabled: string[] = []): Promise<number[]> {
  const batches = Array.from(log, (kind, offset) =>
    encodeBatch({
      records: kind === '.' ? [] : [{ key: null, value: new Uint8Array(10), timestamp: 0 }],
      baseOffset: offset,
      lastOffset: offset,
      isControl: kind === 'C' || kind === 'M',
      ...(kind === 'M' && { isTransactional: true, producerId: 1, producerEpoch: 0 }),
    }),
  );
  const readFrom = (offset: number): PartitionRead => {
    const records = batches.slice(offset, offset + batchesPerRead);
    return { ...failed(ErrorCode.NONE), records, sizeBytes: Buffer.concat(records).length };
  };
  const switches = new WorkaroundSwitches(() => disabled);
  const read = await withoutHiddenBatches(readFrom(0), 0, readFrom, { giveBack: () => undefined }, switches);
  const bytes = Buffer.concat(read.records);
  assert.equal(read.sizeBytes, bytes.length);
  return Array.from(eachBatch(bytes), (position) => batchBaseOffset(bytes, position));
}

test('kafka-go gets no empty batches, and no control batches except transaction markers', async () => {
  assert.deepEqual(await offsetsSent('R..RCRM.', 10), [0, 3, 5, 6]);
  assert.deepEqual(await offsetsSent('R..R', 10, ['kafka-go-batches']), [0, 1, 2, 3]);
});

test('a read that has only hidden batches continues to the next record, or is empty at the end of the log', async () => {
  assert.deepEqual(await offsetsSent('C.CRR', 1), [3]);
  assert.deepEqual(await offsetsSent('C..', 2), []);
});

test('kafka-go gets the next batch too if it fetches from the compacted end of a compressed batch', async () => {
  const records = [{ key: null, value: new Uint8Array(10), timestamp: 0 }];
  const compacted = encodeBatch({ records, baseOffset: 0, lastOffset: 2 });
  const codecPosition = 22;
  compacted[codecPosition] = 1;
  const next = encodeBatch({ records, baseOffset: 3, lastOffset: 3 });
  const sent = async (fetchOffset: number, log: Uint8Array[]): Promise<Buffer> => {
    const readFrom = (offset: number): PartitionRead => {
      const batches = offset < 3 ? log.slice(0, 1) : log.slice(1);
      return { ...failed(ErrorCode.NONE), records: batches, sizeBytes: Buffer.concat(batches).length };
    };
    const switches = new WorkaroundSwitches(() => []);
    const read = await withoutHiddenBatches(
      readFrom(fetchOffset),
      fetchOffset,
      readFrom,
      { giveBack: () => undefined },
      switches,
    );
    return Buffer.concat(read.records);
  };
  assert.deepEqual(await sent(1, [compacted, next]), Buffer.concat([compacted, next]));
  assert.deepEqual(await sent(0, [compacted, next]), Buffer.from(compacted));
  assert.deepEqual(await sent(1, [compacted]), Buffer.from(compacted));
});

test('kafka-go is recognized by Fetch v10 after ApiVersions v0', () => {
  const isKafkaGo = (apiVersionsVersion: number | null, version: number): boolean =>
    isKafkaGoFetch(traitsOf({ apiVersionsVersion }), version);
  assert.deepEqual([isKafkaGo(0, 10), isKafkaGo(2, 10), isKafkaGo(null, 10), isKafkaGo(0, 11)], [true, false, false, false]);
});
