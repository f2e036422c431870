/**
 * One file of the simulated disk. It models the page cache, the durable content and the unsynced changes between them.
 *
 * A sync makes durable the changes made before it started. In a crash, each unsynced change is independently kept, lost or torn
 * at sector granularity. A failed sync behaves as on Linux: the pages are marked clean whether or not they reached the device,
 * so a later successful sync does not cover them (B9). The cost of an operation depends on the bytes written, not on the file
 * size.
 */

import type { Prng } from '@jackdaw/base';

/** The granularity of a torn write (B2). */
export const sectorBytes = 512;

/** A growable buffer. All bytes beyond `sizeBytes` are zero. */
interface Content {
  bytes: Uint8Array;
  sizeBytes: number;
}

type Change = { sequence: number } & (
  | { kind: 'write'; position: number; bytes: Uint8Array }
  | { kind: 'truncate'; sizeBytes: number }
);

export class MemoryFile {
  /** The content in the page cache, which reads return. */
  readonly #cached: Content = { bytes: noBytes, sizeBytes: 0 };
  readonly #durable: Content = { bytes: noBytes, sizeBytes: 0 };
  /** The changes since the last sync, in order. */
  #changes: Change[] = [];
  #nextSequence = 0;
  /** Where the device holds zeros whatever is written, until the file is truncated. */
  #unwritten: { readonly start: number; readonly end: number } | null = null;
  /** The number of hard links to this file. */
  links = 0;
  modifiedMs: number;

  constructor(modifiedMs: number) {
    this.modifiedMs = modifiedMs;
  }

  get sizeBytes(): number {
    return this.#cached.sizeBytes;
  }

  /** A view of the cached content. Later writes may modify it. */
  get content(): Uint8Array {
    return this.#cached.bytes.subarray(0, this.#cached.sizeBytes);
  }

  get durableBytes(): Uint8Array {
    return this.#durable.bytes.subarray(0, this.#durable.sizeBytes);
  }

  /** The sequence number that the next change will get. */
  get sequence(): number {
    return this.#nextSequence;
  }

  /** Writes to the page cache, taking ownership of `bytes`. */
  write(position: number, bytes: Uint8Array): void {
    this.#change({ kind: 'write', position, bytes, sequence: this.#nextSequence });
  }

  truncate(sizeBytes: number): void {
    this.#change({ kind: 'truncate', sizeBytes, sequence: this.#nextSequence });
    if (this.#unwritten !== null) this.#unwritten = { ...this.#unwritten, end: Math.min(this.#unwritten.end, sizeBytes) };
  }

  #change(change: Change): void {
    this.#nextSequence++;
    this.#changes.push(change);
    apply(this.#cached, change);
  }

  read(target: Uint8Array, position: number): number {
    const count = Math.max(0, Math.min(target.length, this.#cached.sizeBytes - position));
    target.set(this.#cached.bytes.subarray(position, position + count));
    return count;
  }

  /** Turns the bytes that were read at `position` into what the device would hold if they were written again. */
  clearUnwritten(bytes: Uint8Array, position: number): void {
    if (this.#unwritten === null) return;
    bytes.fill(0, Math.max(0, this.#unwritten.start - position), Math.max(0, this.#unwritten.end - position));
  }

  /** Keeps everything beyond the durable content off the device, as ext4 does after a failed write-back. */
  markUnwritten(): void {
    this.#unwritten = { start: Math.min(this.#unwritten?.start ?? Infinity, this.#durable.sizeBytes), end: this.sizeBytes };
  }

  /** Completes a successful sync, making the changes before `sequence` durable. */
  sync(sequence: number): void {
    for (const change of this.#takeBefore(sequence)) apply(this.#durable, change);
    this.clearUnwritten(this.durableBytes, 0);
  }

  /**
   * Completes a failed sync. Each change before `sequence` reaches the device fully, partly or not at all, and is never
   * retried.
   */
  failSync(sequence: number, prng: Prng | null): void {
    for (const change of this.#takeBefore(sequence)) {
      // A truncation always survives a failed sync. It goes through the file system's journal, which is retried as long as the
      // disk is mounted.
      if (change.kind === 'truncate') apply(this.#durable, change);
      else if (prng !== null) keepDropOrTear(this.#durable, change, prng);
    }
  }

  #takeBefore(sequence: number): Change[] {
    const end = this.#changes.findIndex((change) => change.sequence >= sequence);
    const taken = end < 0 ? this.#changes : this.#changes.slice(0, end);
    this.#changes = end < 0 ? [] : this.#changes.slice(end);
    return taken;
  }

  /** Simulates a power loss. Unsynced changes are lost or, if `prng` is given, randomly kept, lost or torn. */
  crash(prng: Prng | null): void {
    if (prng !== null) for (const change of this.#changes) keepDropOrTear(this.#durable, change, prng);
    this.#changes = [];
    this.#unwritten = null;
    this.#cached.bytes = this.durableBytes.slice();
    this.#cached.sizeBytes = this.#durable.sizeBytes;
  }

  /** Returns an independent file with this file's durable content. */
  cloneDurable(): MemoryFile {
    const clone = new MemoryFile(this.modifiedMs);
    clone.#durable.bytes = this.durableBytes.slice();
    clone.#durable.sizeBytes = this.#durable.sizeBytes;
    clone.crash(null);
    return clone;
  }

  /** Flips one bit to simulate media corruption. Returns false if the bit is beyond the end of the file. */
  flipBit(bit: number): boolean {
    const position = Math.floor(bit / 8);
    for (const content of [this.#cached, this.#durable]) {
      if (position < content.sizeBytes) content.bytes[position] = (content.bytes[position] ?? 0) ^ (1 << (bit % 8));
    }
    return position < this.#cached.sizeBytes;
  }
}

function keepDropOrTear(content: Content, change: Change, prng: Prng): void {
  const fate = prng.below(3);
  if (fate === 0) return;
  if (fate === 1 || change.kind === 'truncate') {
    apply(content, change);
    return;
  }
  const { position, bytes } = change;
  for (let start = 0; start < bytes.length;) {
    const end = Math.min(bytes.length, start + sectorBytes - ((position + start) % sectorBytes));
    if (prng.chance(0.5)) applyWrite(content, position + start, bytes.subarray(start, end));
    start = end;
  }
}

function apply(content: Content, change: Change): void {
  if (change.kind === 'write') applyWrite(content, change.position, change.bytes);
  else applyTruncate(content, change.sizeBytes);
}

function applyWrite(content: Content, position: number, bytes: Uint8Array): void {
  const end = position + bytes.length;
  growTo(content, end);
  content.bytes.set(bytes, position);
  content.sizeBytes = Math.max(content.sizeBytes, end);
}

function applyTruncate(content: Content, sizeBytes: number): void {
  if (sizeBytes < content.sizeBytes) content.bytes.fill(0, sizeBytes, content.sizeBytes);
  else growTo(content, sizeBytes);
  content.sizeBytes = sizeBytes;
}

/** Grows the buffer by doubling, so that appends take amortized constant time per byte. */
function growTo(content: Content, capacityBytes: number): void {
  if (capacityBytes <= content.bytes.length) return;
  const grown = new Uint8Array(Math.max(capacityBytes, content.bytes.length * 2, 256));
  grown.set(content.bytes.subarray(0, content.sizeBytes));
  content.bytes = grown;
}

const noBytes = new Uint8Array(0);
