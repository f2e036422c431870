/**
 * One client connection: frames in, responses out, in the order of the requests.
 *
 * Requests are started in the order in which they came, one after the other, so that each sees what those before it have
 * done, as in Kafka. Only writes overlap: they are started in order and may finish in any; each has a slot, and responses
 * leave from the head of the slots (F8). No request is started while too many are open or too many response bytes wait for
 * a slow reader (F3); what was received waits then, and nothing more is read from the socket. Reading also stops while
 * the requests do not fit into the memory that all connections share.
 */
import { sometimes } from '@jackdaw/base';
import type { Buffer } from 'node:buffer';
import type { Clock } from '@jackdaw/base';
import type { ReadBuffers } from '@jackdaw/log';
import type { BackpressurePool, Reservation } from './backpressure-pool.ts';
import { FrameLengthError, FrameReader } from './frame-reader.ts';
import type { RequestTurns } from './request-turns.ts';
import type { ResponseMemory } from './response-memory.ts';
import type { ClientSocket } from '../platform/socket-network.ts';
import type { SaslLogin } from '../security/sasl-login.ts';
import { anonymous, principalText, type Principal } from '../security/principal.ts';

export interface ConnectionLimits {
  /** `socket.request.max.bytes` */
  readonly maxFrameBytes: number;
  /** Requests of one connection that may be open at once. */
  readonly maxOpenRequests: number;
  /** Response bytes that may wait in user space for a slow reader. */
  readonly maxQueuedResponseBytes: number;
  /** Shared by all connections of the broker. */
  readonly memory: ResponseMemory;
  /** The same; absent, all requests begin as soon as they are there. */
  readonly turns?: RequestTurns;
  /** Shared by all connections of the listeners. Absent for the console's connections, whose HTTP requests are limited. */
  readonly requestMemory?: BackpressurePool;
  /** Take back what the socket has taken. Absent where the other end gets the bytes themselves, and may keep them. */
  readonly buffers?: ReadBuffers;
}

/** Where the answer to one request goes. Exactly one of the methods is called, once. */
export interface ResponseSlot {
  /** The whole response frame, its length field included. */
  send(chunks: readonly Uint8Array[]): void;
  /** The request has no response (Produce with acks=0). */
  skip(): void;
  /** The request cannot be answered: everything before it is sent, then the connection is closed. */
  abort(reason: string): void;
}

export interface ConnectionHandler {
  /** Whether the request may have a large answer, of which a connection has one at a time. */
  isLarge(frame: Buffer): boolean;
  /** Whether the request may begin while others of this kind are open. All others have their connection for themselves. */
  mayOverlap(frame: Buffer): boolean;
  onRequest(connection: Connection, frame: Buffer, slot: ResponseSlot): void;
  onClosed(connection: Connection, reason: string): void;
}

/** A connection as far as requests wait on behalf of its client: the waiting ends with it. */
export type ClientPresence = Pick<Connection, 'addCloseListener' | 'removeCloseListener'>;

/** Smaller responses are counted in the shared memory only once the socket has a backlog. */
const countedAnswerBytes = 64 * 1024;
/**
 * A connection may hold this many bytes of requests, and of responses, outside the shared memory. So small requests never wait.
 */
const uncountedBytes = 16 * 1024;
/** A request that has received nothing for this long loses its connection if others need its memory. */
const stalledRequestMs = 5_000;
/** A request of this size may take a whole turn of the event loop to decode. */
const longRequestBytes = 128 * 1024;
/** Requests beyond this many bytes stay in the socket until earlier ones are answered. */
const maxWaitingBytes = 256 * 1024;
/** How long a connection that ends may stand still before the answers that its peer has not read are dropped. */
const closingGraceMs = 5_000;

interface Slot {
  state: 'open' | 'ready' | 'skipped' | 'aborted';
  chunks: readonly Uint8Array[];
  reason: string;
  readonly mayOverlap: boolean;
  /** Of a large answer, until the socket has taken it. */
  countedBytes: number;
}

/** Bytes of all connections of a listener. */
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
  /** Who has shown a certificate; absent: nobody in particular. */
  readonly principal?: Principal;
  /** The client has to log in first: until then frames are small. */
  readonly beforeLogin?: { readonly maxFrameBytes: number; readonly onLetIn: () => void };
}

export class Connection {
  readonly id: string;
  readonly listenerName: string;
  readonly remoteAddress: string;
  readonly localAddress: string;
  /** Name and version of the client's software, from ApiVersions v3+ (KIP-511). */
  clientSoftware = 'unknown';
  /** Set once the client is authenticated. */
  principal: Principal;
  /** On SASL listeners. */
  login: SaslLogin | null = null;
  readonly #socket: ClientSocket;
  readonly #frames: FrameReader;
  readonly #limits: ConnectionLimits;
  readonly #handler: ConnectionHandler;
  readonly #clock: Clock;
  readonly #bytes: ByteCounts;
  readonly #slots: Slot[] = [];
  /** Of requests that wait, each removed when its wait is over; at most a few for each open request. */
  readonly #closeListeners = new Set<() => void>();
  /** Received and not started: `maxWaitingBytes`, one chunk of the socket's and one frame at most. */
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  /** Bytes of the requests that have started and are not answered. */
  #openBytes = 0;
  #reservation: Reservation | null = null;
  #isWaitingForMemory = false;
  #isWaitingForTurn = false;
  #owner: { readonly principal: Principal; readonly name: string } | null = null;
  /** Bytes of this connection in the shared memory. */
  #countedBytes = 0;
  /** Answers that are ready and behind one that is not. */
  #readyBytes = 0;
  #lastActivityMs: number;
  #isClosed = false;
  #isReading = true;
  /** Pauses of a client that has used up a quota. */
  #mutes = 0;
  #isDispatching = false;
  #isLoggedIn: boolean;
  readonly #onLetIn: () => void;
  /** Set when the connection ends once everything is answered. */
  #endReason: string | null = null;

  constructor(socket: ClientSocket, options: ConnectionOptions) {
    this.#socket = socket;
    this.id = options.id;
    this.listenerName = options.listenerName;
    this.remoteAddress = socket.remoteAddress ?? 'unknown';
    this.localAddress = socket.localAddress ?? 'unknown';
    this.#limits = options.limits;
    this.#handler = options.handler;
    this.#clock = options.clock;
    this.#bytes = options.bytes ?? { incoming: 0, outgoing: 0 };
    this.principal = options.principal ?? anonymous;
    this.#isLoggedIn = options.beforeLogin === undefined;
    this.#onLetIn = options.beforeLogin?.onLetIn ?? (() => undefined);
    this.#frames = new FrameReader(
      options.beforeLogin?.maxFrameBytes ?? options.limits.maxFrameBytes,
      this.#isLoggedIn ? undefined : 1,
    );
    this.#lastActivityMs = options.clock.monotonicMs();
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => this.#onData(chunk));
    socket.on('drain', () => this.#startWaiting());
    socket.on('error', (error) => this.#onGone(`socket error: ${error.message}`));
    socket.on('close', () => {
      this.#onGone('closed by the client');
      this.#forget(this.#countedBytes);
    });
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** The user whose fair share this connection uses: the principal, or the address of an anonymous client. */
  get owner(): string {
    const { principal } = this;
    if (this.#owner?.principal !== principal) {
      this.#owner = { principal, name: principal.name === anonymous.name ? this.remoteAddress : principalText(principal) };
    }
    return this.#owner.name;
  }

  isStalled(nowMs: number): boolean {
    return this.#isReading && this.#frames.bufferedBytes > 0 && nowMs - this.#lastActivityMs >= stalledRequestMs;
  }

  /** Always true where nobody has to. */
  get isLoggedIn(): boolean {
    return this.#isLoggedIn;
  }

  /** The first login has succeeded. */
  letIn(principal: Principal): void {
    this.principal = principal;
    this.#isLoggedIn = true;
    this.#frames.takeRequests(this.#limits.maxFrameBytes);
    this.#onLetIn();
  }

  /** What is answered, or about to be, still goes out; then the connection ends. */
  endAfterAnswers(reason: string): void {
    this.#endReason = reason;
    if (this.#slots.length === 0 && !this.#isClosed) this.#closeAfterWrites(reason);
  }

  get openRequests(): number {
    return this.#slots.length;
  }

  /** Monotonic ms of the last byte received or response sent; the idle reaper looks at it. */
  get lastActivityMs(): number {
    return this.#lastActivityMs;
  }

  /** Calls the listener once when the connection ends, so that nothing waits on behalf of a client that is gone. */
  addCloseListener(listener: () => void): void {
    if (this.#isClosed) listener();
    else this.#closeListeners.add(listener);
  }

  removeCloseListener(listener: () => void): void {
    this.#closeListeners.delete(listener);
  }

  /** Starts no further request; what is open is still answered. Of several mutes, the longest counts. */
  mute(): void {
    this.#mutes++;
  }

  unmute(): void {
    this.#mutes--;
    this.#startWaiting();
  }

  close(reason: string): void {
    // A connection that is ending may still hold unread responses, or requests that its client left behind.
    this.#socket.destroy();
    this.#slots.length = 0;
    this.#dropWaiting();
    if (!this.#isClosed) this.#onEnd(reason);
  }

  /**
   * What the client had sent before it left is still done, as Kafka's Selector does it: records with acks=0, and the
   * LeaveGroup of a client that does not wait for the answer.
   */
  #onGone(reason: string): void {
    if (this.#isClosed) return;
    this.#socket.destroy();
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

  /** What has been answered still goes out, then the socket closes. */
  #closeAfterWrites(reason: string): void {
    this.#socket.uncork();
    this.#socket.destroySoon();
    // A peer that does not read what is left must not keep the socket, which no limit counts any more.
    this.#socket.setTimeout(closingGraceMs, () => this.#socket.destroy());
    this.#slots.length = 0;
    this.#dropWaiting();
    this.#onEnd(reason);
  }

  #onData(chunk: Buffer): void {
    if (this.#isClosed) return;
    this.#lastActivityMs = this.#clock.monotonicMs();
    this.#bytes.incoming += chunk.length;
    let frames: Buffer[];
    try {
      frames = this.#frames.push(chunk);
    } catch (error) {
      if (!(error instanceof FrameLengthError)) throw error;
      this.close(error.message);
      return;
    }
    for (const frame of frames) {
      this.#waiting.push(frame);
      this.#waitingBytes += frame.length;
    }
    this.#startWaiting();
  }

  /** Pipelined requests share the event loop with other connections. When this returns false, a later turn continues. */
  #hasTurn(frame: Buffer, mayOverlap: boolean): boolean {
    if (this.#isWaitingForTurn) return false;
    // Most of a write is records, which are not decoded.
    const isLong = !mayOverlap && frame.length >= longRequestBytes;
    this.#isWaitingForTurn = this.#limits.turns?.mayBegin(this.owner, this.#startInTurn, isLong) === false;
    return !this.#isWaitingForTurn;
  }

  readonly #startInTurn = (): void => {
    this.#isWaitingForTurn = false;
    if (this.#isClosed) this.#finishWaiting(true);
    else this.#startWaiting(true);
  };

  /** Starts what was received, as far as the limits allow. */
  #startWaiting(isOwnTurn = false): void {
    if (this.#isDispatching || this.#isClosed) return;
    this.#isDispatching = true;
    this.#socket.cork();
    let started = 0;
    for (const frame of this.#waiting) {
      if (this.#isClosed) break;
      const mayOverlap = this.#isLoggedIn && this.#handler.mayOverlap(frame);
      if (!this.#mayStart(frame, mayOverlap)) break;
      if (!(isOwnTurn && started === 0) && !this.#hasTurn(frame, mayOverlap)) break;
      started++;
      this.#waitingBytes -= frame.length;
      this.#handler.onRequest(this, frame, this.#openSlot(frame, mayOverlap));
      this.#sendReady();
    }
    this.#waiting = started === this.#waiting.length ? [] : this.#waiting.slice(started);
    this.#isDispatching = false;
    this.#socket.uncork();
    this.#updateReading();
  }

  /** The same when nobody takes the answers any more: what asks for nothing but a large one is left out. */
  #finishWaiting(isOwnTurn = false): void {
    if (this.#isDispatching) return;
    this.#isDispatching = true;
    for (let started = 0; this.#waiting.length > 0; started++) {
      const [frame] = this.#waiting as [Buffer];
      const mayOverlap = this.#isLoggedIn && this.#handler.mayOverlap(frame);
      const last = this.#slots.at(-1);
      const mayJoin = mayOverlap && this.#mutes === 0 && this.#slots.length < this.#limits.maxOpenRequests;
      const mayStart = last === undefined || (mayJoin && last.mayOverlap);
      if (!mayStart || (!(isOwnTurn && started === 0) && !this.#hasTurn(frame, mayOverlap))) break;
      this.#waiting.shift();
      this.#waitingBytes -= frame.length;
      if (this.#isLoggedIn && this.#handler.isLarge(frame)) continue;
      this.#handler.onRequest(this, frame, this.#openSlot(frame, mayOverlap));
    }
    this.#isDispatching = false;
    this.#reserveMemory();
  }

  #dropWaiting(): void {
    this.#waiting = [];
    this.#waitingBytes = 0;
  }

  /** Of large answers there is one at a time: every one more would cost the broker a batch, whatever is left to grant. */
  #mayStart(frame: Buffer, mayOverlap: boolean): boolean {
    const last = this.#slots[this.#slots.length - 1];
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
    const slot: Slot = { state: 'open', chunks: [], reason: '', mayOverlap, countedBytes: 0 };
    this.#slots.push(slot);
    const settle = (state: Slot['state'], chunks: readonly Uint8Array[], reason: string): void => {
      if (slot.state !== 'open') return;
      slot.state = state;
      this.#openBytes -= frameBytes;
      if (this.#isClosed) {
        this.#onSettledForNobody(slot);
        return;
      }
      slot.chunks = chunks;
      slot.reason = reason;
      this.#count(slot);
      if (this.#slots[0] !== slot) sometimes('broker: answer held until the ones before it are sent');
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

  #onSettledForNobody(slot: Slot): void {
    const at = this.#slots.indexOf(slot);
    // Forgotten when the broker closed the connection.
    if (at >= 0) this.#slots.splice(at, 1);
    if (slot.state === 'aborted') this.#dropWaiting();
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
      if (slot.state === 'ready') this.#write(slot);
    }
  }

  #count(slot: Slot): void {
    let bytes = 0;
    for (const chunk of slot.chunks) bytes += chunk.length;
    if (bytes === 0 || (bytes < countedAnswerBytes && this.#socket.writableLength < uncountedBytes)) return;
    slot.countedBytes = bytes;
    this.#readyBytes += bytes;
    this.#countedBytes += bytes;
    this.#limits.memory.add(bytes, this);
  }

  #onTaken({ chunks, countedBytes }: Slot): void {
    this.#forget(countedBytes);
    const { buffers } = this.#limits;
    if (buffers !== undefined) for (const chunk of chunks) buffers.giveBack(chunk);
    this.#startWaiting();
  }

  /** Safe to call for what was forgotten at the socket's end already. */
  #forget(bytes: number): void {
    const counted = Math.min(bytes, this.#countedBytes);
    this.#countedBytes -= counted;
    this.#limits.memory.release(counted, this);
  }

  #write(slot: Slot): void {
    const { chunks, countedBytes } = slot;
    this.#lastActivityMs = this.#clock.monotonicMs();
    this.#readyBytes -= countedBytes;
    const last = chunks.length - 1;
    for (const [i, chunk] of chunks.entries()) {
      this.#bytes.outgoing += chunk.length;
      if (i === last && countedBytes > 0) this.#socket.write(chunk, () => this.#onTaken(slot));
      else this.#socket.write(chunk);
    }
  }

  #updateReading(): void {
    if (this.#isClosed) return;
    // An end of the connection is seen only while it is read, so that a fetch that waits must not stop the reading.
    this.#reserveMemory();
    const mayRead = this.#waitingBytes < maxWaitingBytes && !this.#isWaitingForMemory;
    if (mayRead === this.#isReading) return;
    this.#isReading = mayRead;
    if (mayRead) {
      this.#lastActivityMs = this.#clock.monotonicMs();
      this.#socket.resume();
    } else this.#socket.pause();
  }

  /** Reserves a frame's whole size once it has begun to arrive. Frames that got their memory bit by bit could deadlock. */
  #reserveMemory(): void {
    const { requestMemory } = this.#limits;
    if (requestMemory === undefined) return;
    const receivedBytes = this.#waitingBytes + this.#openBytes;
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
