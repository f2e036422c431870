/**
 * Maps each key to its latest offset during compaction (Kafka's SkimpyOffsetMap). It is a fixed-size hash table outside the V8
 * heap, so millions of keys cause no object allocation or garbage collection.
 *
 * A key is identified by 128 bits of its SHA-256, which makes collisions infeasible even for keys chosen by an attacker.
 */
import { hash } from 'node:crypto';
import type { Offset } from '@jackdaw/base';

const wordsPerKey = 4;
/** The maximum fraction of slots in use. Linear probing needs free slots to terminate. */
const loadFactor = 0.75;
/** The memory used per key when the map is full. */
export const bytesPerKey = (wordsPerKey * 4 + 8) / loadFactor;

export class OffsetMap {
  readonly #maxKeys: number;
  readonly #slots: number;
  readonly #keys: Uint32Array;
  /** Each slot holds its offset plus one, so that 0 marks a free slot. */
  readonly #offsets: Float64Array;
  #count = 0;

  constructor(maxKeys: number) {
    this.#maxKeys = maxKeys;
    this.#slots = Math.ceil(maxKeys / loadFactor) + 1;
    this.#keys = new Uint32Array(this.#slots * wordsPerKey);
    this.#offsets = new Float64Array(this.#slots);
  }

  /** Returns the latest offset stored for this key, or −1. */
  get(key: Uint8Array): Offset {
    return (this.#offsets[this.#slotOf(digestOf(key))] as number) - 1;
  }

  /** Stores the key's offset. Returns false if the key is new and the map is full. */
  put(key: Uint8Array, offset: Offset): boolean {
    const digest = digestOf(key);
    const slot = this.#slotOf(digest);
    if (this.#offsets[slot] === 0) {
      if (this.#count === this.#maxKeys) return false;
      this.#count++;
      this.#keys.set(digest, slot * wordsPerKey);
    }
    this.#offsets[slot] = offset + 1;
    return true;
  }

  /** Returns the slot that holds the key, or the free slot where it would be inserted. */
  #slotOf(digest: Uint32Array): number {
    const slots = this.#slots;
    for (let slot = (digest[0] as number) % slots; ; slot = slot + 1 === slots ? 0 : slot + 1) {
      if (this.#offsets[slot] === 0 || this.#isAt(slot, digest)) return slot;
    }
  }

  #isAt(slot: number, digest: Uint32Array): boolean {
    const at = slot * wordsPerKey;
    for (let word = 0; word < wordsPerKey; word++) if (this.#keys[at + word] !== digest[word]) return false;
    return true;
  }
}

function digestOf(key: Uint8Array): Uint32Array {
  const bytes = hash('sha256', key, 'buffer');
  const digest = new Uint32Array(wordsPerKey);
  for (let word = 0; word < wordsPerKey; word++) digest[word] = bytes.readUInt32LE(word * 4);
  return digest;
}
