/**
 * Maps each key to its latest offset during compaction (Kafka's SkimpyOffsetMap). It is a fixed-size hash table outside the V8
 * heap, so millions of keys cause no object allocation or garbage collection.
 *
 * A key is identified by its 128-bit SipHash. Each map has a random seed, so a producer cannot choose keys that collide.
 *
 * The map also remembers which dirty offsets were superseded. The rewrite then needs no hash for a dirty record, and can drop a
 * batch without decompressing it.
 */
import type { Offset, Randomness } from '@jackdaw/base';
import type { RecordCursor } from '@jackdaw/protocol';
import type { CompactionRange } from './compaction-range.ts';
import { OffsetSet } from './offset-set.ts';
import { SipHash, sipHashSeedBytes } from './sip-hash.ts';

/** The position of a record's key, which must not be null. */
type KeyedRecord = Pick<RecordCursor, 'bytes' | 'keyPosition' | 'keyLength'>;

/** A slot holds a digest of 16 bytes and then an offset, so that a lookup usually touches one cache line. */
const slotBytes = 24;
const wordsPerSlot = slotBytes / Int32Array.BYTES_PER_ELEMENT;
const doublesPerSlot = slotBytes / Float64Array.BYTES_PER_ELEMENT;
/** The maximum fraction of slots in use. Linear probing needs free slots to terminate. */
const loadFactor = 0.75;
/** The memory used per key when the map is full. */
export const bytesPerKey = slotBytes / loadFactor;
/** Limits the set of superseded offsets to 8 MiB. Records beyond it are looked up by key. */
const maxTrackedOffsets = 1 << 26;

export class OffsetMap {
  readonly #maxKeys: number;
  readonly #slots: number;
  readonly #hasher: SipHash;
  readonly #digests: Int32Array;
  /** A view of the same memory. Each slot holds its offset plus one, so that 0 marks a free slot. */
  readonly #offsets: Float64Array;
  readonly #superseded: OffsetSet;
  #size = 0;

  /** Every record from `firstDirty` on must be `put` before it is looked up. */
  constructor(maxKeys: number, { firstDirty, end }: Pick<CompactionRange, 'firstDirty' | 'end'>, random: Randomness) {
    this.#maxKeys = maxKeys;
    this.#slots = Math.ceil(maxKeys / loadFactor) + 1;
    this.#hasher = new SipHash(random.bytes(sipHashSeedBytes));
    this.#digests = new Int32Array(this.#slots * wordsPerSlot);
    this.#offsets = new Float64Array(this.#digests.buffer);
    this.#superseded = new OffsetSet(firstDirty, Math.min(end, firstDirty + maxTrackedOffsets));
  }

  /** The number of keys. */
  get size(): number {
    return this.#size;
  }

  /** Whether the map has a later offset for the record's key. */
  isSuperseded(record: KeyedRecord, offset: Offset): boolean {
    return this.#superseded.covers(offset) ? this.#superseded.has(offset) : this.#offsetAt(this.#slotOf(record)) > offset;
  }

  /** Whether all of these offsets are known to be superseded without their keys. */
  areAllSuperseded(firstOffset: Offset, lastOffset: Offset): boolean {
    return this.#superseded.hasAll(firstOffset, lastOffset);
  }

  /** Stores the offset for the record's key. Returns false if the key is new and the map is full. */
  put(record: KeyedRecord, offset: Offset): boolean {
    const slot = this.#slotOf(record);
    const previous = this.#offsetAt(slot);
    if (previous < 0) {
      if (this.#size === this.#maxKeys) return false;
      this.#size++;
      this.#digests.set(this.#hasher.digest, slot * wordsPerSlot);
    } else if (previous < offset) this.#superseded.add(previous);
    this.#offsets[offsetIndex(slot)] = offset + 1;
    return true;
  }

  /** Returns −1 for a free slot. */
  #offsetAt(slot: number): Offset {
    return (this.#offsets[offsetIndex(slot)] as number) - 1;
  }

  /** Hashes the key, and returns the slot that holds it or the free slot where it would be inserted. */
  #slotOf({ bytes, keyPosition, keyLength }: KeyedRecord): number {
    this.#hasher.hash(bytes, keyPosition, keyPosition + keyLength);
    const { digest } = this.#hasher;
    const slots = this.#slots;
    for (let slot = ((digest[0] as number) >>> 1) % slots; ; slot = slot + 1 === slots ? 0 : slot + 1) {
      if (this.#offsetAt(slot) < 0 || this.#isAt(slot, digest)) return slot;
    }
  }

  #isAt(slot: number, digest: Int32Array): boolean {
    const at = slot * wordsPerSlot;
    for (let word = 0; word < digest.length; word++) if (this.#digests[at + word] !== digest[word]) return false;
    return true;
  }
}

function offsetIndex(slot: number): number {
  return (slot + 1) * doublesPerSlot - 1;
}
