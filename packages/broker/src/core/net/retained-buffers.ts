/**
 * Accounts for the buffers that unread responses keep alive.
 *
 * A fetch response refers to batches without copying them. A batch from the tail cache is a view into the Produce request that
 * carried it, and a share fetch may send only a part of what it read. Until the client has read the response, the whole buffer
 * stays allocated. Each such buffer is counted once, for the connection that has referred to it the longest.
 */
import { YoungMap } from '@jackdaw/base';
import { isSmallPart } from '@jackdaw/log';
import { referenceBytes } from '@jackdaw/protocol';
import type { PoolClient } from './backpressure-pool.ts';

interface Memory {
  add(bytes: number, client: PoolClient): void;
  release(bytes: number, client: PoolClient): void;
}

/** One response's references to buffers. */
interface Holder {
  readonly client: PoolClient;
}

export class RetainedBuffers {
  readonly #memory: Memory;
  /** The holders of each buffer, oldest first. */
  readonly #holders = new YoungMap<ArrayBufferLike, Set<Holder>>();

  constructor(memory: Memory) {
    this.#memory = memory;
  }

  /** Counts the buffers of which the chunks use a small part. Returns their release function, or null if there are none. */
  retain(chunks: readonly Uint8Array[], client: PoolClient): (() => void) | null {
    const holder = { client };
    const buffers: ArrayBufferLike[] = [];
    for (const [buffer, usedBytes] of usedBytesByBuffer(chunks)) {
      if (!isSmallPart(usedBytes, buffer.byteLength)) continue;
      const holders = this.#holders.get(buffer) ?? new Set();
      if (holders.size === 0) this.#memory.add(buffer.byteLength, client);
      this.#holders.set(buffer, holders.add(holder));
      buffers.push(buffer);
    }
    if (buffers.length === 0) return null;
    return () => {
      for (const buffer of buffers.splice(0)) this.#release(buffer, holder);
    };
  }

  #release(buffer: ArrayBufferLike, holder: Holder): void {
    const holders = this.#holders.get(buffer) ?? new Set();
    const [oldest, next] = holders;
    holders.delete(holder);
    if (holder !== oldest) return;
    this.#memory.release(buffer.byteLength, holder.client);
    if (next === undefined) this.#holders.delete(buffer);
    else this.#memory.add(buffer.byteLength, next.client);
  }
}

/** Sums the chunks of each buffer. The pieces of a long response fill their buffers, which must not be counted a second time. */
function usedBytesByBuffer(chunks: readonly Uint8Array[]): Map<ArrayBufferLike, number> {
  const used = new Map<ArrayBufferLike, number>();
  for (const { buffer, length } of chunks) {
    // The encoder copies smaller fields, so a smaller buffer holds no records.
    if (buffer.byteLength > referenceBytes) used.set(buffer, (used.get(buffer) ?? 0) + length);
  }
  return used;
}
