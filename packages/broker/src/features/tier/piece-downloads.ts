/**
 * Downloads and verifies the footers and blocks of pieces, and reads ahead of consumers that go through a log in order.
 *
 * Footers have their own cache, so that blocks cannot displace the footer through which they are found.
 *
 * The buffers of large downloads are reused. They stay cached long enough to reach V8's old generation, so replacing them would
 * cause several full collections a second.
 */
import { errorMessageOf, RatePacer } from '@jackdaw/base';
import {
  expectIntactBlock,
  footerOf,
  footerRangeOf,
  maxBlockBytes,
  pieceKeyOf,
  type Block,
  type ByteRange,
  type Piece,
  type PieceFooter,
} from '@jackdaw/tier';
import { unavailable, type RemoteDelay } from '../../core/replica/remote-log.ts';
import { DownloadCache, type Cached, type Download } from './download-cache.ts';
import type { TierCounters } from './tier-metrics.ts';
import type { TierStore } from './tier-store.ts';
import type { TieringBroker } from './tiering-broker.ts';

/** The partition and the user for which a piece is read. */
export interface PieceReader {
  readonly topicName: string;
  readonly prefix: string;
  readonly owner: string;
}

/** Consecutive blocks of a piece, which one request downloads. */
interface Span {
  readonly position: number;
  readonly bytes: Uint8Array;
  readonly isReadAhead: boolean;
  /** The buffer to reuse once the span has been evicted. */
  readonly reusable: Buffer | undefined;
}

/** The fraction of the cache that holds footers. */
const footerShare = 1 / 8;
/** A decoded footer takes about this many times its stored size. */
const footerExpansion = 2;
/**
 * How far ahead of a sequential consumer blocks are downloaded. A consumer counts as sequential once it has used a block that was
 * read ahead.
 */
const maxReadAheadBytes = 12 * 1024 * 1024;
const maxSpanBytes = 4 * maxBlockBytes;
/** Smaller spans get a buffer of their own size. */
const minReusableBytes = 0.75 * maxSpanBytes;
const maxFreeBuffers = 2;
/** How long a failed download is reported, unless one of the same piece succeeds. */
const problemMs = 60_000;

export class PieceDownloads {
  readonly #broker: TieringBroker;
  readonly #store: TierStore;
  readonly #counters: TierCounters;
  readonly #footers: DownloadCache<PieceFooter>;
  readonly #spans: DownloadCache<Span>;
  readonly #freeBuffers: Buffer[] = [];
  #failure: { readonly key: string; readonly message: string; readonly atMs: number } | null = null;

  constructor(broker: TieringBroker, store: TierStore, counters: TierCounters, maxBytes: number) {
    const { clock, timers, view, responseMemory: memory } = broker;
    const pacer = new RatePacer(clock, () => view.number('remote.log.manager.fetch.max.bytes.per.second'));
    const footerBytes = Math.floor(maxBytes * footerShare);
    this.#broker = broker;
    this.#store = store;
    this.#counters = counters;
    this.#footers = new DownloadCache({ clock, timers, memory, pacer, maxBytes: footerBytes });
    this.#spans = new DownloadCache({ clock, timers, memory, pacer, maxBytes: maxBytes - footerBytes });
  }

  get cachedBytes(): number {
    return this.#footers.usedBytes + this.#spans.usedBytes;
  }

  /** Describes a recent download that failed, or is null. */
  get problem(): string | null {
    const failure = this.#failure;
    return failure !== null && this.#broker.clock.monotonicMs() - failure.atMs < problemMs ? failure.message : null;
  }

  footer(reader: PieceReader, piece: Piece): Cached<PieceFooter> | RemoteDelay {
    const key = pieceKeyOf(reader.prefix, piece);
    const found = this.#footers.get(key);
    if (found === null) return this.#request(this.#footers, this.#footerDownload(reader, piece, false));
    if (found.kind === 'cached') this.#footers.onRead(key, false);
    return found;
  }

  /** Returns a view of the block's verified batches. It is valid only in this event-loop turn: copy what must last. */
  block(reader: PieceReader, piece: Piece, block: Block): Cached<Uint8Array> | RemoteDelay {
    const found = this.#spans.get(blockKeyOf(reader, piece, block));
    if (found === null) return this.#request(this.#spans, this.#spanDownload(reader, piece, [block], false));
    if (found.kind !== 'cached') return found;
    const start = block.position - found.value.position;
    return { kind: 'cached', value: found.value.bytes.subarray(start, start + block.sizeBytes) };
  }

  /** Call this after a reader has taken batches from a block. `isAtEnd` is true if they included the last one. */
  onRead(reader: PieceReader, piece: Piece, block: Block, isAtEnd: boolean): void {
    const key = blockKeyOf(reader, piece, block);
    const span = this.#spans.peek(key);
    this.#spans.onRead(key, isAtEnd && span !== null && span.position + span.bytes.length === block.position + block.sizeBytes);
  }

  /** Downloads what follows a block that has been read to its end, continuing into `nextPiece` if there is one. */
  readAhead(reader: PieceReader, piece: Piece, block: Block, nextPiece: Piece | null): void {
    // Read far ahead only once the reader has used a block that was itself read ahead. A one-off read, such as a page in the
    // console, must not start many downloads.
    const isSequential = this.#spans.peek(blockKeyOf(reader, piece, block))?.isReadAhead === true;
    const windowBytes = isSequential ? maxReadAheadBytes : 1;
    const position = block.position + block.sizeBytes;
    if (!this.#store.isVerified || !this.#readAheadIn(reader, piece, position, windowBytes, isSequential)) return;
    const leftBytes = windowBytes - (piece.dataBytes - position);
    if (nextPiece === null || leftBytes <= 0) return;
    if (this.#footers.has(pieceKeyOf(reader.prefix, nextPiece))) this.#readAheadIn(reader, nextPiece, 0, leftBytes, isSequential);
    else this.#footers.readAhead(this.#footerDownload(reader, nextPiece, true));
  }

  expire(): void {
    this.#footers.expire();
    this.#spans.expire();
  }

  /** Downloads the missing blocks that start within the window. Returns false if the cache has no room for all of them. */
  #readAheadIn(reader: PieceReader, piece: Piece, position: number, windowBytes: number, isSequential: boolean): boolean {
    const blocks = this.#footers.peek(pieceKeyOf(reader.prefix, piece))?.blocks ?? [];
    const isMissing = (block: Block): boolean => !this.#spans.has(blockKeyOf(reader, piece, block));
    for (const [i, first] of blocks.entries()) {
      if (first.position >= position + windowBytes) break;
      if (first.position < position || !isMissing(first)) continue;
      const span = [first];
      for (let next = blocks[i + 1]; isSequential && next !== undefined; next = blocks[i + span.length]) {
        if (next.position + next.sizeBytes - first.position > maxSpanBytes || !isMissing(next)) break;
        span.push(next);
      }
      if (!this.#spans.readAhead(this.#spanDownload(reader, piece, span, true))) return false;
    }
    return true;
  }

  #request<T>(cache: DownloadCache<T>, download: Download<T>): RemoteDelay {
    return this.#store.isVerified ? cache.request(download) : unavailable;
  }

  #footerDownload(reader: PieceReader, piece: Piece, isReadAhead: boolean): Download<PieceFooter> {
    return {
      keys: [pieceKeyOf(reader.prefix, piece)],
      sizeBytes: piece.footerBytes * footerExpansion,
      owner: reader.owner,
      isReadAhead,
      run: () => this.#download(reader, piece, { range: footerRangeOf(piece) }, (bytes) => footerOf(piece, bytes)),
    };
  }

  #spanDownload(reader: PieceReader, piece: Piece, blocks: readonly Block[], isReadAhead: boolean): Download<Span> {
    const position = blocks[0]?.position ?? 0;
    const length = blocks.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    const isReusable = length >= minReusableBytes && length <= maxSpanBytes;
    const run = (): Promise<Span> => {
      const into = isReusable ? (this.#freeBuffers.pop() ?? Buffer.allocUnsafeSlow(maxSpanBytes)) : undefined;
      return this.#download(reader, piece, { range: { start: position, length }, into }, (bytes) => {
        for (const block of blocks) {
          expectIntactBlock(block, bytes.subarray(block.position - position, block.position - position + block.sizeBytes));
        }
        if (bytes.buffer === into?.buffer) return { position, bytes, isReadAhead, reusable: into };
        this.#recycle(into);
        return { position, bytes, isReadAhead, reusable: undefined };
      });
    };
    return {
      keys: blocks.map((block) => blockKeyOf(reader, piece, block)),
      sizeBytes: isReusable ? maxSpanBytes : length,
      owner: reader.owner,
      isReadAhead,
      run,
      dispose: ({ reusable }) => this.#recycle(reusable),
    };
  }

  #recycle(buffer: Buffer | undefined): void {
    if (buffer !== undefined && this.#freeBuffers.length < maxFreeBuffers) this.#freeBuffers.push(buffer);
  }

  async #download<T>(
    reader: PieceReader,
    piece: Piece,
    options: { readonly range: ByteRange; readonly into?: Buffer | undefined },
    decode: (bytes: Uint8Array) => T,
  ): Promise<T> {
    const { topicName, prefix } = reader;
    const key = pieceKeyOf(prefix, piece);
    try {
      const value = await this.#counters.count(topicName, 'fetch', options.range.length, async () =>
        decode((await this.#store.objects.get(key, options)).body),
      );
      if (this.#failure?.key === key) this.#failure = null;
      return value;
    } catch (error) {
      const reason = errorMessageOf(error);
      const message = `cannot read ${key} of topic ${topicName}: ${reason}`;
      this.#failure = { key, message, atMs: this.#broker.clock.monotonicMs() };
      this.#broker.warn({ topic: topicName, key, reason }, 'tiered storage cannot read a piece');
      throw error;
    }
  }
}

function blockKeyOf({ prefix }: PieceReader, { baseOffset, uploadId }: Piece, { position }: Block): string {
  return `${prefix}${baseOffset}-${uploadId}@${position}`;
}
