/**
 * One client connection. It reads request frames and writes the responses in request order.
 *
 * As in Kafka, requests run one at a time in arrival order, so that each sees the effects of earlier ones. Only Produce
 * requests are pipelined: they start in order and may finish in any order. Each request has a slot, and responses are sent from
 * the head of the slot queue (F8).
 *
 * No request starts while too many are in flight or too many response bytes are queued for a slow reader (F3). Received frames
 * then wait, and the socket is paused. It is also paused while its requests do not fit in the shared request memory.
 */
import { sometimes, YoungSet } from '@jackdaw/base';
import type { Buffer } from 'node:buffer';
import type { Clock, TurnScheduler } from '@jackdaw/base';
import { isOutOfMemory } from '@jackdaw/codecs';
import type { ReadBuffers } from '@jackdaw/log';
import type { BackpressurePool, Reservation } from './backpressure-pool.ts';
import { FrameQueue } from './frame-queue.ts';
import { FrameLengthError, FrameReader } from './frame-reader.ts';
import type { ResponseMemory } from './response-memory.ts';
import type { ClientSocket } from '../../runtime/platform/socket-network.ts';
import type { SaslLogin } from '../security/sasl-login.ts';
import { anonymous, principalText, type Principal } from '../security/principal.ts';

export interface ConnectionLimits {
  /** `socket.request.max.bytes` */
  readonly maxFrameBytes: number;
  /** The maximum number of in-flight requests per connection. */
  readonly maxOpenRequests: number;
  /** The maximum response bytes that are queued in user space for a slow reader. */
  readonly maxQueuedResponseBytes: number;
  /** Shared by all connections of the broker. */
  readonly memory: ResponseMemory;
  /** Shares event-loop time among all connections. If absent, requests start as soon as they arrive. */
  readonly turns?: TurnScheduler;
  /**
   * The request memory that all listeners share. Absent for the console's connections, whose HTTP requests have their own
   * limit.
   */
  readonly requestMemory?: BackpressurePool;
  /**
   * The pool to which buffers return once they are written. Absent if the peer receives the buffers directly and may keep them.
   */
  readonly buffers?: ReadBuffers;
}

/** Receives the outcome of one request. Exactly one of the methods must be called, once. */
export interface ResponseSlot {
  /** Sends the complete response frame, including its length prefix. */
  send(chunks: readonly Uint8Array[]): void;
  /** Completes the request without a response (Produce with acks=0). */
  skip(): void;
  /** Fails the request: sends all earlier responses, then closes the connection. */
  abort(reason: string): void;
}

export interface ConnectionHandler {
  /** Whether the request may have a large response. A connection has at most one of those at a time. */
  isLarge(frame: Buffer): boolean;
  /** Whether the request may be pipelined with others of its kind. All other requests run alone on their connection. */
  mayOverlap(frame: Buffer): boolean;
  onRequest(connection: Connection, frame: Buffer, slot: ResponseSlot): void;
  onClosed(connection: Connection, reason: string): void;
}

/** The part of a connection that lets a waiting request notice that its client has disconnected. */
export type ClientPresence = Pick<Connection, 'addCloseListener' | 'removeCloseListener'>;

/** Smaller responses are counted in the shared memory only once the socket has a backlog. */
const countedResponseBytes = 64 * 1024;
/**
 * A connection may hold this many bytes of requests, and of responses, outside the shared memory. So small requests never wait.
 */
const uncountedBytes = 16 * 1024;
/** A connection whose partial request has made no progress for this long is closed if others need its memory. */
const stalledRequestMs = 5_000;
/** A request of this size may take a whole turn of the event loop to decode. */
const longRequestBytes = 128 * 1024;
/** Once this many request bytes are queued, the socket is paused until earlier requests complete. */
const maxWaitingBytes = 256 * 1024;
/** Once this many socket reads are queued, the socket is paused too. Each read costs a few hundred bytes, however small it is. */
const maxWaitingChunks = 128;
/** How many queued requests other than Produce still run after their client has disconnected. */
const maxAbandonedRequests = 8;
/** How long a closing connection may be idle before its unread responses are dropped. */
const closingGraceMs = 5_000;

const noChunks: readonly Uint8Array[] = [];

interface Slot {
  state: 'open' | 'ready' | 'skipped' | 'aborted';
  chunks: readonly Uint8Array[];
  reason: string;
  readonly mayOverlap: boolean;
  /** The bytes of this response that count against the shared memory until they are written to the socket. */
  countedBytes: number;
  /** Releases the memory counted for larger buffers that this response keeps alive by referring to a part of them. */
  releaseBuffers?: () => void;
}

/** Byte counters shared by all connections of a listener. */
export interface ByteCounts {
  incoming: number;
  outgoing: number;
}

export interface ConnectionOptions {
  readonly id: string;
  readonly listenerName: string;
  readonly limits: ConnectionLimits;
  readonly handler: ConnectionHandler;
  readonly clock: Clock;
  readonly bytes?: ByteCounts;
  /** The principal from the client's TLS certificate. Defaults to anonymous. */
  readonly principal?: Principal;
  /** Set if the client must authenticate first. Until it has, only small frames are accepted. */
  readonly beforeLogin?: { readonly maxFrameBytes: number; readonly onAuthenticated: () => void };
}

export class Connection {
  readonly id: string;
  readonly listenerName: string;
  readonly remoteAddress: string;
  readonly remotePort: number | null;
  readonly localAddress: string;
  /** Name and version of the client's software, from ApiVersions v3+ (KIP-511). */
  clientSoftware = 'unknown';
  /** The version of the client's ApiVersions request, or null if it has sent none on this connection. */
  apiVersionsVersion: number | null = null;
  /** The correlation id of that ApiVersions request, or else of the first request. */
  openingCorrelationId: number | null = null;
  metadataRequestCount = 0;
  /** Whether the client has used this connection as a member of a consumer group. */
  isGroupMember = false;
  /** The client id of the last request, shortened if it is long. */
  clientId = '';
  requestCount = 0;
  /** Whether the broker closed the connection to free memory. */
  isEvicted = false;
  /** True while an AlterUserScramCredentials request is in flight, which may delete the connection's own user. */
  isAlteringUsers = false;
  /** The wall-clock time at which the client connected. */
  readonly connectedAtMs: number;
  /** The wall-clock time at which the client closed the connection. */
  disconnectedAtMs: number | undefined;
  /** Set once the client is authenticated. */
  principal: Principal;
  /** The SASL state machine, or null on listeners without SASL. */
  login: SaslLogin | null = null;
  readonly #socket: ClientSocket;
  readonly #frames: FrameReader;
  /** The unwritten responses that have `releaseBuffers`. */
  readonly #retainingSlots = new YoungSet<Slot>();
  readonly #limits: ConnectionLimits;
  readonly #handler: ConnectionHandler;
  readonly #clock: Clock;
  readonly #bytes: ByteCounts;
  readonly #slots: Slot[] = [];
  /** Callbacks of waiting requests, removed when the wait ends. There are at most a few per in-flight request. */
  readonly #closeListeners = new YoungSet<() => void>();
  /** Frames that were received but not started. Bounded by `maxWaitingBytes` plus one socket chunk and one frame. */
  readonly #waiting = new FrameQueue();
  #abandonedRequests = 0;
  /** The total size of the in-flight requests. */
  #openBytes = 0;
  #reservation: Reservation | null = null;
  #isWaitingForMemory = false;
  #isWaitingForTurn = false;
  #owner: { readonly principal: Principal; readonly name: string } | null = null;
  /** The bytes that this connection holds in the shared response memory. */
  #countedBytes = 0;
  /** The size of the responses that are ready but queued behind an unfinished one. */
  #readyBytes = 0;
  #lastActivityMs: number;
  #isClosed = false;
  #isReading = true;
  /** The number of active mutes, such as quota throttles. No request starts while it is above 0. */
  #mutes = 0;
  #isDispatching = false;
  #isAuthenticated: boolean;
  readonly #onAuthenticated: () => void;
  /** If set, the connection closes with this reason once all responses are sent. */
  #endReason: string | null = null;
  #isClosingGracefully = false;
  #isHalfClosed = false;

  constructor(socket: ClientSocket, options: ConnectionOptions) {
    this.#socket = socket;
    this.id = options.id;
    this.listenerName = options.listenerName;
    this.remoteAddress = socket.remoteAddress ?? 'unknown';
    this.remotePort = socket.remotePort ?? null;
    this.localAddress = socket.localAddress ?? 'unknown';
    this.#limits = options.limits;
    this.#handler = options.handler;
    this.#clock = options.clock;
    this.#bytes = options.bytes ?? { incoming: 0, outgoing: 0 };
    this.principal = options.principal ?? anonymous;
    this.#isAuthenticated = options.beforeLogin === undefined;
    this.#onAuthenticated = options.beforeLogin?.onAuthenticated ?? (() => undefined);
    this.#frames = new FrameReader(options.beforeLogin?.maxFrameBytes ?? options.limits.maxFrameBytes, {
      minFrameBytes: this.#isAuthenticated ? undefined : 1,
      ownsChunks: socket.sharesChunks !== true,
    });
    this.#lastActivityMs = options.clock.monotonicMs();
    this.connectedAtMs = options.clock.wallMs();
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => this.#onData(chunk));
    socket.on('drain', () => this.#startWaiting());
    socket.on('error', (error) => this.#onDisconnected(`socket error: ${error.message}`));
    socket.on('close', () => {
      this.#onDisconnected('closed by the client');
      this.#releaseResponseMemory(this.#countedBytes);
      for (const slot of this.#retainingSlots) this.#releaseBuffers(slot);
    });
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get isAuthenticated(): boolean {
    return this.#isAuthenticated;
  }

  /** The user whose fair share this connection uses: the principal, or the address of an anonymous client. */
  get owner(): string {
    const { principal } = this;
    if (this.#owner?.principal !== principal) {
      this.#owner = { principal, name: principal.name === anonymous.name ? this.remoteAddress : principalText(principal) };
    }
    return this.#owner.name;
  }

  get socket(): ClientSocket {
    return this.#socket;
  }

  get isSending(): boolean {
    return this.#isReading && this.#frames.bufferedBytes > 0;
  }

  isStalled(nowMs: number): boolean {
    return this.isSending && nowMs - this.#lastActivityMs >= stalledRequestMs;
  }

  /** Called whenever the connection authenticates or re-authenticates. */
  markAuthenticated(principal: Principal): void {
    this.principal = principal;
    if (this.#isAuthenticated) return;
    this.#isAuthenticated = true;
    this.#frames.acceptRequests(this.#limits.maxFrameBytes);
    this.#onAuthenticated();
  }

  /** Closes the connection once the responses to all in-flight requests have been sent. */
  closeAfterResponses(reason: string): void {
    this.#endReason = reason;
    if (this.#slots.length === 0 && !this.#isClosed) this.#closeAfterWrites(reason);
  }

  /**
   * Like `closeAfterResponses`, but then waits for the client to close its side. Otherwise a request that is still on its way
   * would cause a TCP reset, which can discard responses that the client has not read.
   */
  closeGracefully(reason: string): void {
    this.#isClosingGracefully = true;
    this.closeAfterResponses(reason);
  }

  /** Closes only the broker's side. The requests that the client sends until it notices still run, but get no response. */
  halfClose(): void {
    if (this.#isClosed || this.#isHalfClosed) return;
    this.#isHalfClosed = true;
    this.#socket.end(() => undefined);
  }

  get openRequests(): number {
    return this.#slots.length;
  }

  /** The monotonic time of the last byte received or response sent, used to close idle connections. */
  get lastActivityMs(): number {
    return this.#lastActivityMs;
  }

  /** Registers a listener that is called once when the connection closes, so that waiting requests can be cancelled. */
  addCloseListener(listener: () => void): void {
    if (this.#isClosed) listener();
    else this.#closeListeners.add(listener);
  }

  removeCloseListener(listener: () => void): void {
    this.#closeListeners.delete(listener);
  }

  /** Stops starting new requests until `unmute`; in-flight requests still complete. Calls can be nested. */
  mute(): void {
    this.#mutes++;
  }

  unmute(): void {
    this.#mutes--;
    this.#startWaiting();
  }

  close(reason: string): void {
    // Always destroy the socket and clear the queues. Even a connection that is already closing may hold unread responses, or
    // requests that its client left behind.
    this.#socket.destroy();
    this.#slots.length = 0;
    this.#waiting.clear();
    if (!this.#isClosed) this.#onEnd(reason);
  }

  evict(reason: string): void {
    this.isEvicted = true;
    this.close(reason);
  }

  /**
   * Handles a client disconnect. Like Kafka's Selector, it still processes the requests that were already received, such as
   * acks=0 records or a LeaveGroup whose response the client did not wait for.
   */
  #onDisconnected(reason: string): void {
    if (this.#isClosed) return;
    this.#socket.destroy();
    this.disconnectedAtMs = this.#clock.wallMs();
    this.#onEnd(reason);
    this.#finishWaiting();
  }

  #onEnd(reason: string): void {
    if (this.#slots.length > 0) sometimes('broker: connection ended with requests open');
    this.#isClosed = true;
    this.#handler.onClosed(this, reason);
    const listeners = [...this.#closeListeners];
    this.#closeListeners.clear();
    for (const listener of listeners) listener();
    this.#reserveMemory();
  }

  /** Flushes the responses that were already written, then closes the socket. */
  #closeAfterWrites(reason: string): void {
    this.#socket.uncork();
    if (this.#isClosingGracefully) this.#socket.end(() => this.#socket.resume());
    else this.#socket.destroySoon();
    // The socket no longer counts toward any limit, so time out a peer that keeps it open by not reading.
    this.#socket.setTimeout(closingGraceMs, () => this.#socket.destroy());
    this.#slots.length = 0;
    this.#waiting.clear();
    this.#onEnd(reason);
  }

  #onData(chunk: Buffer): void {
    if (this.#isClosed) return;
    this.#lastActivityMs = this.#clock.monotonicMs();
    this.#bytes.incoming += chunk.length;
    try {
      this.#waiting.push(this.#frames.push(chunk));
    } catch (error) {
      if (error instanceof FrameLengthError) this.close(error.message);
      else if (isOutOfMemory(error)) this.evict(`the broker has no memory for a request of ${this.#frames.bufferedBytes} bytes`);
      else throw error;
      return;
    }
    this.#startWaiting();
  }

  /**
   * Asks the event-loop scheduler whether this request may start now. If not, returns false, and the connection continues in a
   * later event-loop turn.
   */
  #hasTurn(frame: Buffer, mayOverlap: boolean): boolean {
    if (this.#isWaitingForTurn) return false;
    // A Produce request (the only large kind with `mayOverlap`) does not count as long, because its records are not decoded.
    const isLong = !mayOverlap && frame.length >= longRequestBytes;
    this.#isWaitingForTurn = this.#limits.turns?.mayBegin(this.owner, this.#startInTurn, isLong) === false;
    return !this.#isWaitingForTurn;
  }

  readonly #startInTurn = (): void => {
    this.#isWaitingForTurn = false;
    if (this.#isClosed) this.#finishWaiting(true);
    else this.#startWaiting(true);
  };

  /** Starts queued requests, as far as the limits allow. */
  #startWaiting(isOwnTurn = false): void {
    if (this.#isDispatching || this.#isClosed) return;
    this.#isDispatching = true;
    this.#socket.cork();
    let started = 0;
    for (let frame = this.#waiting.peek(); frame !== null && !this.#isClosed; frame = this.#waiting.peek()) {
      const mayOverlap = this.#isAuthenticated && this.#handler.mayOverlap(frame);
      if (!this.#mayStart(frame, mayOverlap)) break;
      if (!(isOwnTurn && started === 0) && !this.#hasTurn(frame, mayOverlap)) break;
      started++;
      this.#waiting.shift();
      this.#start(frame, mayOverlap);
      this.#sendReady();
    }
    this.#isDispatching = false;
    this.#socket.uncork();
    this.#updateReading();
  }

  /**
   * Processes the queued requests after the client has disconnected. It skips reads that would only produce a large response, and
   * all but the first few requests other than Produce.
   */
  #finishWaiting(isOwnTurn = false): void {
    if (this.#isDispatching) return;
    this.#isDispatching = true;
    for (let started = 0, frame = this.#waiting.peek(); frame !== null; started++, frame = this.#waiting.peek()) {
      const mayOverlap = this.#isAuthenticated && this.#handler.mayOverlap(frame);
      const last = this.#slots.at(-1);
      const mayJoin = mayOverlap && this.#mutes === 0 && this.#slots.length < this.#limits.maxOpenRequests;
      const mayStart = last === undefined || (mayJoin && last.mayOverlap);
      if (!mayStart || (!(isOwnTurn && started === 0) && !this.#hasTurn(frame, mayOverlap))) break;
      this.#waiting.shift();
      if (this.#isAuthenticated && this.#handler.isLarge(frame)) continue;
      if (mayOverlap || this.#abandonedRequests++ < maxAbandonedRequests) this.#start(frame, mayOverlap);
      else if (!this.#isAuthenticated) this.#waiting.clear();
    }
    this.#isDispatching = false;
    this.#reserveMemory();
  }

  #start(frame: Buffer, mayOverlap: boolean): void {
    const startMs = this.#clock.monotonicMs();
    this.#handler.onRequest(this, frame, this.#openSlot(frame, mayOverlap));
    this.#limits.turns?.charge(this.owner, startMs);
  }

  /**
   * Whether the request may start now. Only one large response is allowed at a time, because each holds at least a whole batch.
   */
  #mayStart(frame: Buffer, mayOverlap: boolean): boolean {
    const last = this.#slots.at(-1);
    return (
      this.#mutes === 0 &&
      (last === undefined || (mayOverlap && last.mayOverlap)) &&
      (this.#countedBytes === 0 || !this.#handler.isLarge(frame)) &&
      this.#slots.length < this.#limits.maxOpenRequests &&
      this.#socket.writableLength + this.#readyBytes < this.#limits.maxQueuedResponseBytes
    );
  }

  #openSlot({ length: frameBytes }: Buffer, mayOverlap: boolean): ResponseSlot {
    this.#openBytes += frameBytes;
    const slot: Slot = { state: 'open', chunks: noChunks, reason: '', mayOverlap, countedBytes: 0 };
    this.#slots.push(slot);
    const settle = (state: Slot['state'], chunks: readonly Uint8Array[], reason: string): void => {
      if (slot.state !== 'open') return;
      slot.state = state;
      this.#openBytes -= frameBytes;
      if (this.#isClosed) {
        this.#onSettledAfterClose(slot);
        return;
      }
      slot.chunks = chunks;
      slot.reason = reason;
      this.#count(slot);
      if (this.#slots[0] !== slot) sometimes('broker: a response waits for earlier responses');
      if (this.#isDispatching || this.#slots[0] !== slot) return;
      this.#socket.cork();
      this.#sendReady();
      this.#socket.uncork();
      this.#startWaiting();
    };
    return {
      send: (chunks) => settle('ready', chunks, ''),
      skip: () => settle('skipped', [], ''),
      abort: (reason) => settle('aborted', [], reason),
    };
  }

  #onSettledAfterClose(slot: Slot): void {
    const at = this.#slots.indexOf(slot);
    // The slot is already gone if the broker closed the connection.
    if (at >= 0) this.#slots.splice(at, 1);
    if (slot.state === 'aborted') this.#waiting.clear();
    this.#finishWaiting();
  }

  #sendReady(): void {
    while (!this.#isClosed) {
      const slot = this.#slots[0];
      if (slot === undefined && this.#endReason !== null) this.#closeAfterWrites(this.#endReason);
      if (slot === undefined || slot.state === 'open') return;
      this.#slots.shift();
      if (slot.state === 'aborted') {
        this.#closeAfterWrites(slot.reason);
        return;
      }
      if (slot.state === 'ready' && !this.#isHalfClosed) this.#write(slot);
    }
  }

  #count(slot: Slot): void {
    let bytes = 0;
    for (const chunk of slot.chunks) bytes += chunk.length;
    // Only a response of several chunks can refer to record buffers that it keeps alive.
    const releaseBuffers = slot.chunks.length > 1 ? this.#limits.memory.retained.retain(slot.chunks, this) : null;
    if (releaseBuffers !== null) {
      slot.releaseBuffers = releaseBuffers;
      this.#retainingSlots.add(slot);
    } else if (bytes === 0 || (bytes < countedResponseBytes && this.#socket.writableLength < uncountedBytes)) return;
    slot.countedBytes = bytes;
    this.#readyBytes += bytes;
    this.#countedBytes += bytes;
    this.#limits.memory.add(bytes, this);
  }

  #onWritten(slot: Slot, chunks: readonly Uint8Array[]): void {
    this.#releaseResponseMemory(slot.countedBytes);
    this.#releaseBuffers(slot);
    const { buffers } = this.#limits;
    if (buffers !== undefined) for (const chunk of chunks) buffers.giveBack(chunk);
    this.#startWaiting();
  }

  #releaseBuffers(slot: Slot): void {
    if (this.#retainingSlots.delete(slot)) slot.releaseBuffers?.();
  }

  /** Releases response memory. It is safe to call for bytes that were already released when the socket closed. */
  #releaseResponseMemory(bytes: number): void {
    const counted = Math.min(bytes, this.#countedBytes);
    this.#countedBytes -= counted;
    this.#limits.memory.release(counted, this);
  }

  #write(slot: Slot): void {
    const { chunks, countedBytes } = slot;
    // The slot of a request that has waited is in the old generation, and would keep the buffers until a full collection.
    slot.chunks = noChunks;
    this.#lastActivityMs = this.#clock.monotonicMs();
    this.#readyBytes -= countedBytes;
    const last = chunks.length - 1;
    for (const [i, chunk] of chunks.entries()) {
      this.#bytes.outgoing += chunk.length;
      if (i === last && countedBytes > 0) this.#socket.write(chunk, () => this.#onWritten(slot, chunks));
      else this.#socket.write(chunk);
    }
  }

  #updateReading(): void {
    if (this.#isClosed) return;
    // Keep reading while there is room, even if a fetch is waiting, because a disconnect is noticed only while the socket is
    // being read.
    this.#reserveMemory();
    const hasRoom = this.#waiting.bytes < maxWaitingBytes && this.#waiting.chunkCount < maxWaitingChunks;
    const mayRead = hasRoom && !this.#isWaitingForMemory;
    if (mayRead === this.#isReading) return;
    this.#isReading = mayRead;
    if (mayRead) {
      this.#lastActivityMs = this.#clock.monotonicMs();
      this.#socket.resume();
    } else this.#socket.pause();
  }

  /**
   * Reserves memory for a whole frame as soon as it begins to arrive. If connections reserved it bit by bit, their partial frames
   * could fill the pool and deadlock.
   */
  #reserveMemory(): void {
    const { requestMemory } = this.#limits;
    if (requestMemory === undefined) return;
    const receivedBytes = this.#waiting.bytes + this.#openBytes;
    if (this.#isClosed) {
      this.#frames.clear();
      if (receivedBytes === 0) this.#reservation?.release();
      return;
    }
    const { bufferedBytes } = this.#frames;
    const bytes = receivedBytes + (bufferedBytes > uncountedBytes ? this.#frames.pendingFrameBytes : bufferedBytes);
    if (bytes <= uncountedBytes && this.#reservation === null) return;
    this.#reservation ??= requestMemory.open(this, () => this.#updateReading());
    this.#isWaitingForMemory = !this.#reservation.resize(bytes <= uncountedBytes ? 0 : bytes, receivedBytes);
  }
}
