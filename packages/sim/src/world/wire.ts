/**
 * Simulated TCP connections. A connection has two ends, and each end receives the other's payloads in order.
 *
 * `Wires` holds all connections and listeners, and models their failures. A connection is refused if nothing is listening, goes
 * silent if the machine is off or the link is blocked, and is reset if a process is killed. If the protocol uses keepalives, a
 * silent connection is eventually closed.
 */
import type { EventLoop } from '../kernel/event-loop.ts';
import type { Network } from './network.ts';
import { ProcessDied, type SimProcess } from './process.ts';

export interface EndEvents {
  onPayload(payload: Uint8Array): void;
  /**
   * Called when the peer has received `bytes`. This handler is called outside the events of the process that owns the
   * connection, so it must not change any state itself. Instead, it returns a callback, which is then run as an event of that
   * process.
   */
  onTaken(bytes: number): (() => void) | null;
  onEnd(reason: string): void;
}

export interface Acceptor {
  readonly process: SimProcess;
  /** Accepts a connection and returns its event handlers, or returns null to reject it. */
  accept(end: WireEnd, greeting: Uint8Array): EndEvents | null;
}

export interface DialOptions {
  readonly process: SimProcess;
  readonly address: string;
  /** The initial bytes that are passed to the listener when it accepts the connection. */
  readonly greeting: Uint8Array;
  /** The connection is closed after the peer has been silent for this long. Null disables keepalive. */
  readonly keepaliveMs: number | null;
  readonly events: EndEvents;
  readonly onConnected: () => void;
  /** Called if the connection could not be established. */
  readonly onFailed: (reason: string, isRefused: boolean) => void;
}

/** The connection timeout that applies when the other side does not respond, as in grpc-js and most other systems. */
const connectTimeoutMs = 20_000;
const synRetryMs = 1_000;

export class WireEnd {
  readonly process: SimProcess;
  readonly #wires: Wires;
  peer: WireEnd | null = null;
  events: EndEvents | null = null;
  isEnded = false;
  /** The number of bytes in flight. */
  inFlightBytes = 0;
  /** The arrival time of the last payload. The next payload must not arrive earlier. */
  #lastDueMs = 0;
  /** The payloads sent while the link was blocked. */
  #held: Uint8Array[] = [];
  #isEnding = false;

  constructor(wires: Wires, process: SimProcess) {
    this.#wires = wires;
    this.process = process;
  }

  send(payload: Uint8Array): void {
    if (this.process.isDead) throw new ProcessDied();
    if (this.isEnded || this.#isEnding || this.peer === null) return;
    if (this.peer.isEnded) this.#onSentToNobody();
    this.inFlightBytes += payload.length;
    this.#wires.loop.trace.bytes(payload);
    if (this.#held.length > 0 || this.#wires.network.isBlocked(this.process.host, this.peer.process.host))
      this.#held.push(payload);
    else this.#transmit(payload);
  }

  /** Closes the connection gracefully, after all data sent so far has arrived. */
  end(): void {
    if (this.isEnded || this.#isEnding) return;
    this.#isEnding = true;
    const { peer } = this;
    this.isEnded = true;
    this.#wires.forget(this);
    if (peer !== null) this.#sendFin(peer);
  }

  /** Sends FIN after any held data, retrying like TCP while the link is blocked. */
  #sendFin(peer: WireEnd): void {
    const { loop, network } = this.#wires;
    if (network.isBlocked(this.process.host, peer.process.host)) {
      loop.after(synRetryMs, { owner: null, label: 'fin', callback: () => this.#sendFin(peer) });
      return;
    }
    this.release();
    this.#deliver(this.#dueMs(peer), 'fin', () => peer.finish('the peer ended the connection'));
  }

  /**
   * Handles a send to a peer that has already closed the connection. If the peer's machine is reachable, it responds with a
   * reset.
   */
  #onSentToNobody(): void {
    const { network } = this.#wires;
    const host = this.peer?.process.host ?? '';
    if (this.#wires.isPoweredOff(host) || network.isSilent(this.process.host, host)) return;
    this.process.after(2 * network.delayMs(this.process.host, host), 'rst', () => this.finish('connection reset by peer'));
  }

  /** Resets the connection, dropping any held data. The peer is notified if the link is open. */
  reset(reason: string): void {
    if (this.isEnded) return;
    this.isEnded = true;
    this.#wires.forget(this);
    this.#held = [];
    const { peer } = this;
    if (peer === null) return;
    if (this.#wires.network.isBlocked(this.process.host, peer.process.host)) {
      this.#wires.loseSilently(this);
      return;
    }
    const dueMs = this.#wires.loop.nowMs + this.#wires.network.delayMs(this.process.host, peer.process.host);
    this.#deliver(dueMs, 'rst', () => peer.finish(reason));
  }

  /** Closes this end and notifies its process. */
  finish(reason: string): void {
    if (this.isEnded) return;
    this.isEnded = true;
    this.#held = [];
    this.#wires.forget(this);
    this.events?.onEnd(reason);
  }

  /** Aborts the connection, for example after a keepalive timeout, and notifies both ends if possible. */
  breakOff(reason: string): void {
    if (this.isEnded) return;
    this.reset(reason);
    this.events?.onEnd(reason);
  }

  /** Sends the held payloads once the link has reopened. */
  release(): void {
    const { peer } = this;
    if (this.#held.length === 0 || peer === null || this.#wires.network.isBlocked(this.process.host, peer.process.host)) return;
    const held = this.#held;
    this.#held = [];
    for (const payload of held) this.#transmit(payload);
    if (peer.isEnded) this.#onSentToNobody();
  }

  #transmit(payload: Uint8Array): void {
    const peer = this.peer as WireEnd;
    this.#deliver(this.#dueMs(peer, payload.length), 'payload', () => {
      this.inFlightBytes -= payload.length;
      if (peer.isEnded) return;
      peer.events?.onPayload(payload);
      if (this.process.isDead || this.isEnded) return;
      const reaction = this.events?.onTaken(payload.length) ?? null;
      if (reaction !== null) this.process.after(0, 'taken', reaction);
    });
  }

  #dueMs(peer: WireEnd, sizeBytes = 0): number {
    const { loop, network } = this.#wires;
    this.#lastDueMs = Math.max(this.#lastDueMs, loop.nowMs + network.delayMs(this.process.host, peer.process.host));
    this.#lastDueMs += sizeBytes / (network.bandwidths.get(peer.process.host) ?? Infinity);
    return this.#lastDueMs;
  }

  /** Schedules a callback in the peer's process at `dueMs`. */
  #deliver(dueMs: number, label: string, callback: () => void): void {
    const { loop } = this.#wires;
    // Use the absolute time. Converting it to a delay could round down and reorder payloads.
    loop.at(dueMs, { owner: (this.peer as WireEnd).process, label, callback });
  }
}

export class Wires {
  readonly loop: EventLoop;
  readonly network: Network;
  readonly #listeners = new Map<string, Acceptor>();
  readonly #ends = new Set<WireEnd>();
  readonly #keepalives = new Map<WireEnd, number>();
  /** The machines that are powered off. */
  readonly #poweredOff = new Set<string>();

  constructor(loop: EventLoop, network: Network) {
    this.loop = loop;
    this.network = network;
    network.onOpen(() => {
      for (const end of [...this.#ends]) end.release();
    });
    network.onBlocked((from, to) => this.#watchKeepalives(from, to));
  }

  /** Starts listening. Throws EADDRINUSE if a live process already listens on the address. */
  listen(address: string, acceptor: Acceptor): { close(): void } {
    const known = this.#listeners.get(address);
    if (known !== undefined && !known.process.isDead) {
      throw Object.assign(new Error(`listen EADDRINUSE: address already in use ${address}`), { code: 'EADDRINUSE' });
    }
    this.#listeners.set(address, acceptor);
    return {
      close: () => {
        if (this.#listeners.get(address) === acceptor) this.#listeners.delete(address);
      },
    };
  }

  isListening(address: string): boolean {
    const acceptor = this.#listeners.get(address);
    return acceptor !== undefined && !acceptor.process.isDead;
  }

  dial(options: DialOptions): WireEnd {
    const end = new WireEnd(this, options.process);
    end.events = options.events;
    this.#ends.add(end);
    this.#sendSyn(end, options, this.loop.nowMs + connectTimeoutMs);
    return end;
  }

  /** Marks a machine as powered off or on. A powered-off machine responds to nothing. */
  setPoweredOff(host: string, isPoweredOff: boolean): void {
    if (isPoweredOff) this.#poweredOff.add(host);
    else this.#poweredOff.delete(host);
  }

  isPoweredOff(host: string): boolean {
    return this.#poweredOff.has(host);
  }

  /** Handles a process being paused. A paused process stops responding to keepalives, although its kernel still accepts data. */
  onPause(process: SimProcess, durationMs: number): void {
    const untilMs = process.pausedUntilMs;
    for (const [end, keepaliveMs] of this.#keepalives) {
      if (end.peer?.process !== process || durationMs < keepaliveMs) continue;
      this.#breakOffLater(end, keepaliveMs, () => process.pausedUntilMs >= untilMs);
    }
  }

  #breakOffLater(end: WireEnd, delayMs: number, isStillSilent: () => boolean): void {
    end.process.after(delayMs, 'keepalive', () => {
      if (isStillSilent()) end.breakOff('keepalive: the peer does not answer');
    });
  }

  /** Handles a process's death. A kill resets its connections, and a power loss leaves them silent. */
  onDeath(process: SimProcess, kind: 'killed' | 'power'): void {
    for (const end of [...this.#ends]) {
      if (end.process !== process) continue;
      if (kind === 'killed') end.reset('connection reset by peer');
      else {
        end.isEnded = true;
        this.#ends.delete(end);
        this.loseSilently(end);
      }
    }
  }

  /** Resets a connection abruptly. Data in flight may or may not arrive. */
  cut(end: WireEnd): void {
    if (!end.process.isDead) end.process.after(0, 'cut', () => end.breakOff('connection reset by peer'));
  }

  get ends(): readonly WireEnd[] {
    return [...this.#ends];
  }

  forget(end: WireEnd): void {
    this.#ends.delete(end);
    this.#keepalives.delete(end);
  }

  #sendSyn(end: WireEnd, options: DialOptions, untilMs: number): void {
    const { process } = options;
    const host = hostOf(options.address);
    if (end.isEnded || process.isDead) return;
    if (this.loop.nowMs >= untilMs) {
      this.#ends.delete(end);
      end.isEnded = true;
      options.onFailed('no response', false);
      return;
    }
    if (this.#poweredOff.has(host) || this.network.isSilent(process.host, host)) {
      process.after(synRetryMs, 'syn', () => this.#sendSyn(end, options, untilMs));
      return;
    }
    const thereMs = this.network.delayMs(process.host, host);
    this.loop.after(thereMs, { owner: null, label: 'connect', callback: () => this.#arrive(end, options, untilMs) });
  }

  #arrive(end: WireEnd, options: DialOptions, untilMs: number): void {
    const host = hostOf(options.address);
    if (end.isEnded || options.process.isDead) return;
    // The machine may have lost power, or the link been blocked, while the SYN was in flight.
    if (this.#poweredOff.has(host) || this.network.isSilent(options.process.host, host)) {
      this.#sendSyn(end, options, untilMs);
      return;
    }
    const backMs = this.network.delayMs(host, options.process.host);
    const acceptor = this.#listeners.get(options.address);
    if (acceptor === undefined || acceptor.process.isDead) {
      options.process.after(backMs, 'refused', () => {
        if (end.isEnded) return;
        end.isEnded = true;
        this.#ends.delete(end);
        options.onFailed('connect ECONNREFUSED', true);
      });
      return;
    }
    const accepted = this.#joined(end, acceptor.process, options);
    this.loop.after(0, {
      owner: acceptor.process,
      label: 'accept',
      callback: () => {
        if (accepted.isEnded) return;
        accepted.events = acceptor.accept(accepted, options.greeting);
        if (accepted.events === null) accepted.reset('refused');
      },
    });
    options.process.after(backMs, 'connected', () => {
      if (!end.isEnded) options.onConnected();
      else options.onFailed('connection reset by peer', false);
    });
  }

  /** Creates the server end of a new connection. The kernel does this even if the process is paused. */
  #joined(end: WireEnd, process: SimProcess, { keepaliveMs }: DialOptions): WireEnd {
    const accepted = new WireEnd(this, process);
    accepted.peer = end;
    end.peer = accepted;
    this.#ends.add(accepted);
    if (keepaliveMs === null) return accepted;
    this.#keepalives.set(end, keepaliveMs);
    this.#keepalives.set(accepted, keepaliveMs);
    const { pausedUntilMs } = process;
    if (pausedUntilMs > this.loop.nowMs + keepaliveMs) {
      this.#breakOffLater(end, keepaliveMs, () => process.pausedUntilMs >= pausedUntilMs);
    }
    return accepted;
  }

  /** When a link is blocked, starts the keepalive timeout at both ends of every connection that uses the link. */
  #watchKeepalives(from: string, to: string): void {
    for (const [end, keepaliveMs] of this.#keepalives) {
      const ownHost = end.process.host;
      const peerHost = end.peer?.process.host;
      if (!((ownHost === from && peerHost === to) || (ownHost === to && peerHost === from))) continue;
      this.#endIfStillBlocked(end, keepaliveMs, { from, to });
    }
  }

  #endIfStillBlocked(end: WireEnd, keepaliveMs: number, link: { from: string; to: string }): void {
    const sinceMs = this.network.blockedSinceMs(link.from, link.to);
    this.#breakOffLater(end, keepaliveMs, () => sinceMs !== null && this.network.blockedSinceMs(link.from, link.to) === sinceMs);
  }

  /**
   * Handles the case in which one end of a connection disappears without closing it. The peer detects this through a keepalive
   * timeout, or when it next sends data after the machine has restarted.
   */
  loseSilently(lost: WireEnd): void {
    const { peer } = lost;
    if (peer === null || peer.isEnded) return;
    const keepaliveMs = this.#keepalives.get(peer);
    if (keepaliveMs !== undefined) {
      this.#breakOffLater(peer, keepaliveMs, () => true);
      return;
    }
    const { host } = lost.process;
    const check = (): void => {
      if (peer.isEnded || peer.process.isDead) return;
      const isSilent = this.#poweredOff.has(host) || this.network.isSilent(host, peer.process.host);
      if (isSilent || peer.inFlightBytes === 0) peer.process.after(synRetryMs, 'lost', check);
      else peer.finish('connection reset by peer');
    };
    peer.process.after(synRetryMs, 'lost', check);
  }
}

/** Returns the host part of a `host:port` address. */
export function hostOf(address: string): string {
  return address.slice(0, address.lastIndexOf(':'));
}
