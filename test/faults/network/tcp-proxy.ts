/**
 * A TCP proxy that simulates network faults. It can delay, fragment or throttle data, reset the connection, or go silent
 * (half-open: data is discarded without notifying either side).
 *
 * Faults are set per source address and also apply to existing connections. Byte order is preserved. The proxy stops reading
 * while it cannot forward, so backpressure reaches the sender.
 */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

export interface LinkFault {
  /** Delays each chunk by a random time in this range. */
  readonly delayMs?: readonly [number, number];
  /** Forwards chunks in pieces of at most this size. */
  readonly sliceBytes?: number;
  readonly bytesPerSecond?: number;
  /** The probability, per piece, that the connection is reset. */
  readonly resetChance?: number;
  /** Discards all data, and does not propagate a close. */
  readonly isSilent?: boolean;
}

export interface ProxyTarget {
  readonly host: string;
  readonly port: number;
}

interface Pair {
  readonly source: string;
  readonly near: Socket;
  readonly far: Socket;
  /** True once data has been discarded. The stream is then corrupt and cannot resume. */
  hasHole: boolean;
}

export class TcpProxy {
  readonly #target: ProxyTarget;
  readonly #random: () => number;
  readonly #server: Server;
  readonly #pairs = new Set<Pair>();
  /** The active faults, keyed by source address. */
  readonly #faults = new Map<string, LinkFault>();

  private constructor(target: ProxyTarget, random: () => number) {
    this.#target = target;
    this.#random = random;
    this.#server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => this.#accept(socket));
  }

  /** Starts a proxy. Port 0 selects a free port. */
  static async listen(
    listener: ProxyTarget,
    options: { readonly target: ProxyTarget; readonly random?: () => number },
  ): Promise<TcpProxy> {
    const proxy = new TcpProxy(options.target, options.random ?? Math.random);
    await once(proxy.#server.listen(listener.port, listener.host), 'listening');
    return proxy;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** Whether any open connection has lost data to a silent fault. */
  get hasLostBytes(): boolean {
    return [...this.#pairs].some(({ hasHole }) => hasHole);
  }

  /**
   * Sets the fault for a source address, or clears it if undefined. Connections that lost data are reset once the link is no
   * longer silent.
   */
  setFault(source: string, fault: LinkFault | undefined): void {
    if (fault !== undefined) this.#faults.set(source, fault);
    else this.#faults.delete(source);
    for (const pair of this.#pairs) if (pair.hasHole && this.#faultOf(pair)?.isSilent !== true) this.#reset(pair);
  }

  heal(): void {
    for (const source of [...this.#faults.keys()]) this.setFault(source, undefined);
  }

  async close(): Promise<void> {
    for (const pair of this.#pairs) this.#reset(pair);
    this.#server.close();
    await once(this.#server, 'close');
  }

  #accept(near: Socket): void {
    const far = connect({ ...this.#target, allowHalfOpen: true, noDelay: true });
    const pair: Pair = { source: near.remoteAddress ?? '', near, far, hasHole: false };
    this.#pairs.add(pair);
    for (const socket of [near, far]) {
      socket.on('error', () => this.#reset(pair));
      socket.on('close', () => this.#onClosed(pair));
    }
    void this.#carry(pair, near, far);
    void this.#carry(pair, far, near);
  }

  async #carry(pair: Pair, from: Socket, to: Socket): Promise<void> {
    try {
      // Ending this direction must not close the other one.
      const chunks = from.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>;
      for await (const chunk of chunks) await this.#pass(pair, chunk, to);
      if (this.#faultOf(pair)?.isSilent === true) pair.hasHole = true;
      else to.end();
    } catch {
      this.#reset(pair);
    }
  }

  async #pass(pair: Pair, chunk: Buffer, to: Socket): Promise<void> {
    const { delayMs, sliceBytes = chunk.length } = this.#faultOf(pair) ?? {};
    if (delayMs !== undefined) await sleep(delayMs[0] + this.#random() * (delayMs[1] - delayMs[0]));
    for (let start = 0; start < chunk.length; start += sliceBytes) {
      // Re-read the fault for each piece, because it may have changed in the meantime.
      const { isSilent = false, resetChance = 0, bytesPerSecond } = this.#faultOf(pair) ?? {};
      if (isSilent || pair.hasHole) {
        pair.hasHole = true;
        return;
      }
      const piece = chunk.subarray(start, start + sliceBytes);
      if (this.#random() < resetChance) return this.#reset(pair);
      if (bytesPerSecond !== undefined) await sleep((1_000 * piece.length) / bytesPerSecond);
      if (!to.write(piece)) await Promise.race([once(to, 'drain'), once(to, 'close')]);
    }
  }

  #faultOf({ source }: Pair): LinkFault | undefined {
    return this.#faults.get(source);
  }

  /** Propagates the close of one side to the other, unless the link is silent. */
  #onClosed(pair: Pair): void {
    if (this.#faultOf(pair)?.isSilent === true) {
      pair.hasHole = true;
      if (!pair.near.destroyed || !pair.far.destroyed) return;
    }
    if (pair.near.destroyed && pair.far.destroyed) this.#pairs.delete(pair);
    else if (pair.near.errored !== null || pair.far.errored !== null) this.#reset(pair);
  }

  #reset(pair: Pair): void {
    if (this.#faultOf(pair)?.isSilent === true && this.#server.listening) {
      pair.hasHole = true;
      return;
    }
    pair.near.resetAndDestroy();
    pair.far.resetAndDestroy();
    this.#pairs.delete(pair);
  }
}
