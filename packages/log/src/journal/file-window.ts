/** Reads a file through a small buffer, so that recovery's memory does not depend on the size of the journal. */
import type { BytePosition } from '@jackdaw/base';
import { readSmallRange, type Fs } from '../disk/fs.ts';

const windowBytes = 1 << 20;

export class FileWindow {
  readonly path: string;
  readonly sizeBytes: number;
  readonly #fs: Fs;
  #start: BytePosition = 0;
  #bytes: Buffer = Buffer.alloc(0);

  constructor(fs: Fs, path: string, sizeBytes: number) {
    this.#fs = fs;
    this.path = path;
    this.sizeBytes = sizeBytes;
  }

  /** Returns `length` bytes, or fewer at the end of the file. Later reads do not overwrite them. Throws StorageError. */
  read(start: BytePosition, length: number): Buffer {
    const end = Math.min(start + length, this.sizeBytes);
    if (end <= start) return Buffer.alloc(0);
    if (start < this.#start || end > this.#start + this.#bytes.length) {
      const file = this.#fs.open(this.path, 'read');
      try {
        const bytes = readSmallRange(this.#fs, file, start, Math.min(length + windowBytes, this.sizeBytes - start));
        this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
        this.#start = start;
      } finally {
        this.#fs.close(file);
      }
    }
    return this.#bytes.subarray(start - this.#start, end - this.#start);
  }

  /** Returns the position of the next `pattern` at or after `start`, or the file's size if there is none. */
  find(pattern: Uint8Array, start: BytePosition): BytePosition {
    const stepBytes = windowBytes / 16;
    for (let at = start; at < this.sizeBytes; at += stepBytes) {
      const index = this.read(at, stepBytes + pattern.length - 1).indexOf(pattern);
      if (index >= 0) return at + index;
    }
    return this.sizeBytes;
  }
}
