/** A digest of records that ignores their order, because each tool interleaves a topic's partitions differently. */
import { crc32 } from 'node:zlib';
import { BenchError } from '../run/bench-error.ts';

export class Digest {
  #count = 0;
  #crcSum = 0;

  get count(): number {
    return this.#count;
  }

  add(record: string | Uint8Array): void {
    this.#count++;
    this.#crcSum = (this.#crcSum + crc32(record)) >>> 0;
  }

  /** Throws unless both digests are of the same records. `what` names this digest's records in the error. */
  expectEqual(expected: Digest, what: string): void {
    expectCount(this.#count, expected.#count, what);
    if (this.#crcSum !== expected.#crcSum)
      throw new BenchError(`${what}: the count is right, but the records differ from the input`);
  }
}

export function expectCount(count: number, expected: number, what: string): void {
  if (count !== expected) throw new BenchError(`${what}: expected ${expected} records, but found ${count}`);
}
