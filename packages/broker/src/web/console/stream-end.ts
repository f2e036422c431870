/**
 * One end of a byte stream that is carried in memory or over a gRPC stream between brokers, instead of a socket.
 *
 * It implements the subset of net.Socket that Kafka connections use, so a console's client and the broker's connection handler
 * work as they would over TCP. Writes are batched and sent in the next event-loop turn.
 */
import { Buffer } from 'node:buffer';
import type { Scheduler } from '@jackdaw/base';
import type { BrokerSocket } from '@jackdaw/client';
import type { ClientSocket } from '../../runtime/platform/socket-network.ts';

/** The transport to the other end. */
export interface Carrier {
  /** Returns false on backpressure. `onDrain` is called when there is room again. */
  send(bytes: Uint8Array): boolean;
  /** Notifies the other end that this end has closed. */
  end(): void;
}

export interface StreamEndOptions {
  readonly scheduler: Scheduler;
  readonly carrier: Carrier;
  readonly remoteAddress: string;
}

/** The limit on bytes buffered while paused. A well-behaved Kafka client waits for responses and never reaches it. */
const maxHeldBytes = 128 * 1024 * 1024;
const maxPieceBytes = 4 * 1024 * 1024;

interface Listeners {
  data: ((chunk: Buffer) => void)[];
  error: ((error: Error) => void)[];
  drain: (() => void)[];
  close: (() => void)[];
}

export class StreamEnd implements ClientSocket, BrokerSocket {
  readonly sharesChunks = true;
  readonly remoteAddress: string;
  readonly remotePort = 0;
  readonly localAddress = 'console';
  readonly localPort = 0;
  readonly #scheduler: Scheduler;
  readonly #carrier: Carrier;
  readonly #listeners: Listeners = { data: [], error: [], drain: [], close: [] };
  #queue: { readonly chunk: Uint8Array; readonly taken: (() => void) | undefined }[] = [];
  #queuedBytes = 0;
  #isFlushDue = false;
  #isBlocked = false;
  #held: Buffer[] = [];
  #heldBytes = 0;
  #isPaused = false;
  #isEnding = false;
  #isClosed = false;
  #whenWritten: (() => void)[] = [];

  constructor({ scheduler, carrier, remoteAddress }: StreamEndOptions) {
    this.#scheduler = scheduler;
    this.#carrier = carrier;
    this.remoteAddress = remoteAddress;
  }

  get writableLength(): number {
    return this.#queuedBytes;
  }

  get writableEnded(): boolean {
    return this.#isEnding;
  }

  on(event: 'data', listener: (chunk: Buffer) => void): this;
  on(event: 'error', listener: (error: Error) => void): this;
  on(event: 'drain' | 'close', listener: () => void): this;
  on<Event extends keyof Listeners>(event: Event, listener: Listeners[Event][number]): this {
    (this.#listeners[event] as Listeners[Event][number][]).push(listener);
    return this;
  }

  /** Does nothing, because writes are always batched per turn. */
  setNoDelay(): void {}
  cork(): void {}
  uncork(): void {}

  setTimeout(timeoutMs: number, listener: () => void): void {
    this.#scheduler.setTimer(timeoutMs, () => {
      if (!this.#isClosed) listener();
    });
  }

  write(chunk: Uint8Array, taken?: () => void): boolean {
    if (this.#isEnding || this.#isClosed) return false;
    this.#queue.push({ chunk, taken });
    this.#queuedBytes += chunk.length;
    this.#flushSoon();
    return !this.#isBlocked;
  }

  end(ended: () => void): void {
    this.#isEnding = true;
    this.#whenWritten.push(ended);
    this.#flushSoon();
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  destroy(): void {
    if (this.#isClosed) return;
    this.#carrier.end();
    this.#close();
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#scheduler.defer(() => this.#emitBuffered());
  }

  /** Called by the carrier, never from within a call of `send`. */
  receive(bytes: Uint8Array): void {
    if (this.#isClosed) return;
    this.#held.push(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
    this.#heldBytes += bytes.length;
    this.#emitBuffered();
    if (this.#heldBytes <= maxHeldBytes) return;
    for (const listener of this.#listeners.error) listener(new Error(`more than ${maxHeldBytes} unread bytes are buffered`));
    this.destroy();
  }

  onDrain(): void {
    this.#isBlocked = false;
    this.#flush();
    if (!this.#isBlocked) for (const listener of this.#listeners.drain) listener();
  }

  /** Called when the other end has closed. */
  onEnd(): void {
    if (!this.#isClosed) this.#close();
  }

  #flushSoon(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    this.#scheduler.defer(() => {
      this.#isFlushDue = false;
      this.#flush();
    });
  }

  #flush(): void {
    if (this.#isClosed) return;
    while (this.#queue.length > 0 && !this.#isBlocked) {
      const queued = this.#queue;
      this.#queue = [];
      this.#queuedBytes = 0;
      try {
        for (const piece of piecesOf(queued.map(({ chunk }) => chunk))) this.#isBlocked = !this.#carrier.send(piece);
      } catch (error) {
        // A failed allocation closes only this connection.
        if (!(error instanceof RangeError)) throw error;
        for (const listener of this.#listeners.error) listener(error);
        this.destroy();
        return;
      }
      for (const { taken } of queued) taken?.();
    }
    if (this.#queue.length > 0) return;
    const whenWritten = this.#whenWritten;
    this.#whenWritten = [];
    for (const ended of whenWritten) ended();
  }

  #emitBuffered(): void {
    while (!this.#isPaused && !this.#isClosed) {
      const chunk = this.#held.shift();
      if (chunk === undefined) return;
      this.#heldBytes -= chunk.length;
      for (const listener of this.#listeners.data) listener(chunk);
    }
  }

  #close(): void {
    this.#isClosed = true;
    this.#isEnding = true;
    this.#queue = [];
    this.#queuedBytes = 0;
    this.#held = [];
    this.#scheduler.defer(() => {
      for (const listener of this.#listeners.close) listener();
    });
  }
}

/** Joins small writes. Large ones are sent as views, so that neither this end nor gRPC needs a copy of their size. */
function piecesOf(chunks: readonly Uint8Array[]): Uint8Array[] {
  const bytes = chunks.reduce((sum, { length }) => sum + length, 0);
  if (bytes <= maxPieceBytes) return chunks.length === 1 ? [...chunks] : [Buffer.concat(chunks)];
  return chunks.flatMap((chunk) =>
    Array.from({ length: Math.ceil(chunk.length / maxPieceBytes) }, (_, i) =>
      chunk.subarray(i * maxPieceBytes, (i + 1) * maxPieceBytes),
    ),
  );
}

/** Creates a connected in-process pair of stream ends. */
export function streamPair(scheduler: Scheduler, remoteAddress: string): readonly [client: StreamEnd, server: StreamEnd] {
  const carrierTo = (other: () => StreamEnd): Carrier => ({
    send: (bytes) => {
      scheduler.defer(() => other().receive(bytes));
      return true;
    },
    end: () => scheduler.defer(() => other().onEnd()),
  });
  const client: StreamEnd = new StreamEnd({ scheduler, remoteAddress, carrier: carrierTo(() => server) });
  const server: StreamEnd = new StreamEnd({ scheduler, remoteAddress, carrier: carrierTo(() => client) });
  return [client, server];
}
