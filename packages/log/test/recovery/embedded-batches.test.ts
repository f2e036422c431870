/** Tests that salvage and segment repair never mistake a copy of another log, inside a record, for the log's own batches. */
import { batchBaseOffset, batchRecordsCount, crc32c, eachBatch, encodeBatch, endOfBatch } from '@jackdaw/protocol';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { readIntactBatches } from '../../src/segment/intact-batches.ts';
import { batchOf, batchOfSize, openTestLog, putFile, readAll, startMs } from '../support.ts';

const path = '/data/topic-0/00000000000000000000.log';
const count = 12;

function range(from: number, to: number): number[] {
  return Array.from({ length: to - from }, (_, i) => from + i);
}

function foreignLog(from: number): Buffer {
  return Buffer.concat(range(from, 40).map((baseOffset) => batchOf(['FOREIGN'], { baseOffset, leaderEpoch: 0 })));
}

const payloads = {
  'a whole segment': { value: foreignLog(0) },
  'the end of a segment': { value: foreignLog(25) },
  'the offsets that follow': { value: foreignLog(4) },
  'a segment that is cut inside a batch': { value: foreignLog(4).subarray(0, -10) },
  'a segment in its last header': { value: null, headers: [{ key: 'copy', value: foreignLog(25) }] },
};

/** Twelve batches of 512 bytes, except that the one at offset `carrier` holds the payload. */
function segmentWith(payload: (typeof payloads)[keyof typeof payloads], carrier: number) {
  const batches = range(0, count).map((baseOffset) =>
    baseOffset === carrier
      ? encodeBatch({ records: [{ key: null, timestamp: startMs, ...payload }], baseOffset, leaderEpoch: 0 })
      : batchOfSize(512, { baseOffset, leaderEpoch: 0 }),
  );
  const bytes = Buffer.concat(batches);
  const positions = [...eachBatch(bytes)];
  return { bytes, at: (offset: number) => positions[offset] ?? bytes.length };
}

async function salvage(bytes: Uint8Array, index?: Uint8Array) {
  const fs = new MemoryFs();
  fs.makeDirectory('/data/topic-0');
  putFile(fs, path, bytes);
  if (index !== undefined) putFile(fs, path.replace('.log', '.index'), index);
  const { log } = await openTestLog(fs, { hadCleanShutdown: false, recoveryPoint: count });
  const { lost } = await log.upkeep.salvage(1);
  const read = await readAll(log);
  const kept = [...eachBatch(read)].filter((at) => batchRecordsCount(read, at) > 0);
  for (const at of kept) assert.equal(endOfBatch(read, at) - at, 512, 'a foreign batch is served');
  return {
    offsets: kept.map((at) => batchBaseOffset(read, at)),
    lost: lost.flatMap(({ firstOffset, lastOffset }) => range(firstOffset, lastOffset + 1)),
  };
}

function losing(...lost: number[]) {
  return { offsets: range(0, count).filter((offset) => !lost.includes(offset)), lost };
}

for (const [name, payload] of Object.entries(payloads)) {
  test(`B3: salvage loses only the damaged batch if its record holds ${name}`, async () => {
    for (const carrier of [3, count - 1]) {
      for (const [fill, length] of [
        [0xa5, 61],
        [0, 512],
      ] as const) {
        const { bytes, at } = segmentWith(payload, carrier);
        bytes.fill(fill, at(carrier), at(carrier) + length);
        // With its framing gone, a copy that ends exactly with the file is indistinguishable from the log.
        if ('headers' in payload && carrier === count - 1 && fill === 0) continue;
        assert.deepEqual(await salvage(bytes), losing(carrier), `${length} bytes of batch ${carrier}`);
      }
    }
  });

  test(`B3: salvage skips two adjacent damaged batches if the first holds ${name}`, async () => {
    const { bytes, at } = segmentWith(payload, 3);
    bytes.fill(0xa5, at(4) - 3, at(4) + 30);
    assert.deepEqual(await salvage(bytes), losing(3, 4));
  });

  test(`B2: a torn batch that holds ${name} yields no batch, wherever it is cut`, async () => {
    const { bytes, at } = segmentWith(payload, 3);
    const fs = new MemoryFs();
    putFile(fs, '/segment', bytes);
    const file = fs.open('/segment', 'read');
    for (let sizeBytes = at(3) + 1; sizeBytes < at(3) + 500; sizeBytes++) {
      const kinds: string[] = [];
      for await (const { kind } of readIntactBatches({ fs, file, baseOffset: 0, sizeBytes })) kinds.push(kind);
      assert.deepEqual(kinds, ['batch', 'batch', 'batch', 'torn'], `${sizeBytes} bytes`);
    }
  });

  test(`B3: salvage keeps the batches between a torn write and a zeroed batch that holds ${name}`, async () => {
    const { bytes, at } = segmentWith(payload, 3);
    bytes.fill(0, at(3), at(3) + 512);
    const torn = batchOfSize(512, { baseOffset: count }).subarray(0, 100);
    assert.deepEqual(await salvage(Buffer.concat([bytes, torn])), losing(3));
  });
}

test('B3: the batches between two destroyed headers are kept only if the offset index confirms them', async () => {
  const { bytes, at } = segmentWith(payloads['the offsets that follow'], 3);
  for (const offset of [3, 8]) bytes.fill(0xa5, at(offset), at(offset) + 512);
  assert.deepEqual(await salvage(bytes), losing(...range(3, 9)));
  const index = Buffer.alloc(8);
  index.writeInt32BE(6, 0);
  index.writeInt32BE(at(6), 4);
  assert.deepEqual(await salvage(bytes, index), losing(3, 8));
});

test('B3: a batch is restored if only its length is wrong, wherever that length ends', async () => {
  const record = { key: null, timestamp: startMs, value: foreignLog(4).subarray(0, 300) };
  const plain = Buffer.from(encodeBatch({ records: [record], baseOffset: 3, leaderEpoch: 0 }));
  // Level 0 stores the records as they are.
  const gzipped = Buffer.concat([plain.subarray(0, 61), gzipSync(plain.subarray(61), { level: 0 })]);
  gzipped.writeInt32BE(gzipped.length - 12, 8);
  gzipped.writeInt16BE(1, 21);
  gzipped.writeUInt32BE(crc32c(gzipped, 21), 17);
  const successors = range(4, 7).map((baseOffset) => batchOf(['own'], { baseOffset, leaderEpoch: 0 }));
  for (const batches of [[plain], [gzipped], [plain, ...successors], [gzipped, ...successors]]) {
    const intact = Buffer.concat(batches);
    for (let length = 0; length < intact.length; length++) {
      const [fs, bytes] = [new MemoryFs(), Buffer.from(intact)];
      bytes.writeInt32BE(length, 8);
      putFile(fs, '/segment', bytes);
      const source = { fs, file: fs.open('/segment', 'read'), baseOffset: 3, sizeBytes: bytes.length };
      const read: Uint8Array[] = [];
      for await (const part of readIntactBatches(source)) if (part.kind === 'batch') read.push(part.bytes);
      assert.ok(Buffer.concat(read).equals(intact), `length ${length} of ${intact.length}`);
    }
  }
});
