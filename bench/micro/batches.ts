/**
 * Micro-benchmarks of record batches: checksums, header iteration and the leader's validation.
 */
import { createRequire } from 'node:module';
import { installNodeRsCrc32c, nodeCodecs } from '@jackdaw/codecs';
import { batchLastOffset, codecIdOf, crc32c, eachBatch, encodeBatch, validateBatches } from '@jackdaw/protocol';
import type { CodecName, ValidateOptions } from '@jackdaw/protocol';
import { BenchError } from '../run/bench-error.ts';
import { jsonEvents } from '../tools/json-events.ts';
import type { Micro } from './micro-bench.ts';
import { repeat } from './wire.ts';

/** Returns an encoded batch of `count` 1 KiB records. */
export function batchOf(count: number): Uint8Array {
  const value = Buffer.alloc(1024, 'jackdaw ');
  const records = Array.from({ length: count }, () => ({ key: null, value, timestamp: 1_700_000_000_000 }));
  return Buffer.from(encodeBatch({ records }));
}

export function batchMicros(): Micro[] {
  const native = nativeCrc32c();
  const compressed = (['lz4', 'snappy', 'zstd'] as const).map(validateCompressed);
  return [checksum(1, native), checksum(16, native), walk(), validate(native), ...compressed];
}

type Checksum = (bytes: Uint8Array) => number;

/** Returns the native package's CRC function, as the baseline for the broker's wrapper. */
function nativeCrc32c(): Checksum {
  if (!installNodeRsCrc32c())
    throw new BenchError('@node-rs/crc32 has no binary for this platform, so there is no limit for CRC');
  const require = createRequire(new URL('../../../packages/broker/package.json', import.meta.url));
  return (require('@node-rs/crc32') as { crc32c: Checksum }).crc32c;
}

function checksum(kib: number, native: Checksum): Micro {
  const bytes = Buffer.alloc(kib << 10, 'jackdaw ');
  return {
    name: `CRC-32C of ${kib} KiB`,
    bytes: bytes.length,
    limit: 'the native function by itself',
    run: (calls) => repeat(calls, () => crc32c(bytes)),
    runLimit: (calls) => repeat(calls, () => native(bytes)),
  };
}

function walk(): Micro {
  const batch = batchOf(16);
  const batches = 64;
  const bytes = Buffer.concat(Array.from({ length: batches }, () => batch));
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return {
    name: 'header walk: 64 batches',
    limit: 'three fields of each read',
    run: (calls) =>
      repeat(calls, () => {
        let last = 0;
        for (const position of eachBatch(bytes)) last += batchLastOffset(bytes, position);
        return last;
      }),
    runLimit: (calls) =>
      repeat(calls, () => {
        let last = 0;
        for (let at = 0; at < bytes.length; at += 12 + view.getInt32(at + 8))
          last += view.getInt32(at + 4) + view.getInt32(at + 23);
        return last;
      }),
  };
}

const options: ValidateOptions = {
  maxMessageBytes: 1 << 20,
  timestampType: 'CreateTime',
  beforeMaxMs: Infinity,
  afterMaxMs: Infinity,
  nowMs: 1_700_000_000_000,
  compressionType: 'producer',
  isCompacted: false,
  codecs: nodeCodecs,
  maxDecompressedBytes: 100 << 20,
};

function expectValid(bytes: Uint8Array): Uint8Array {
  const error = validateBatches(bytes, options).error;
  if (error !== null) throw new BenchError(`the batch to measure is rejected: ${JSON.stringify(error)}`);
  return bytes;
}

function validate(native: Checksum): Micro {
  const bytes = expectValid(batchOf(120));
  return {
    name: 'validate: a batch of 120 × 1 KiB',
    bytes: bytes.length,
    limit: 'its CRC',
    run: (calls) => repeat(calls, () => validateBatches(bytes, options)),
    runLimit: (calls) => repeat(calls, () => native(bytes)),
  };
}

/** Takes turns among several batches, because the CPU's branch predictor would learn a single one. */
function validateCompressed(name: CodecName): Micro {
  const [batches, recordsPerBatch] = [16, 120];
  const records = jsonEvents(batches * recordsPerBatch).map((event) => ({ key: null, value: Buffer.from(event), timestamp: 0 }));
  const encodeAll = (codecName: CodecName): Uint8Array[] =>
    Array.from({ length: batches }, (_, index) => {
      const part = records.slice(index * recordsPerBatch, (index + 1) * recordsPerBatch);
      return expectValid(encodeBatch({ records: part, codec: codecIdOf(codecName) ?? 0 }, nodeCodecs));
    });
  const validateInTurn = (all: readonly Uint8Array[]) => (calls: number) => {
    let next = 0;
    return repeat(calls, () => validateBatches(all[next++ % batches] as Uint8Array, options));
  };
  const uncompressed = encodeAll('none');
  return {
    name: `validate: 120 JSON records, ${name}`,
    bytes: Math.round(uncompressed.reduce((sum, { length }) => sum + length, 0) / batches),
    limit: 'the same batch uncompressed',
    run: validateInTurn(encodeAll(name)),
    runLimit: validateInTurn(uncompressed),
  };
}
