/**
 * Limits an HTTP port's connections and shares them fairly. A connection is owned by its client's address until a request on it
 * authenticates, and then by that user. One owner may use all connections. When none is free, an owner below an equal share
 * still gets one, and the newest connection of the owner with the most is closed.
 */
import type { Socket } from 'node:net';
import { FairBudget, type Lease, type Ledger } from '@jackdaw/base';

interface Slot {
  readonly socket: Socket;
  readonly owner: string;
  readonly lease: Lease;
}

export class HttpConnections {
  readonly #budget: FairBudget;
  /** Keyed by the client's address and port because, with TLS, a request has a different socket object than its connection. */
  readonly #slots = new Map<string, Slot>();

  constructor(pool: Ledger | number) {
    this.#budget = new FairBudget(pool);
  }

  get capacity(): number {
    return this.#budget.capacity;
  }

  has(socket: Socket): boolean {
    return this.#slots.has(keyOf(socket));
  }

  /** Returns false if there is no slot for this client. */
  tryAdd(socket: Socket): boolean {
    const key = keyOf(socket);
    if (socket.destroyed || !this.#tryTake(key, socket, addressOf(socket))) return false;
    socket.once('close', () => {
      if (this.#slots.get(key)?.socket === socket) this.#remove(key);
    });
    return true;
  }

  /** Counts the connection toward an authenticated user's share of the port, instead of its previous owner's. */
  assign(socket: Socket, owner: string): void {
    const key = keyOf(socket);
    const slot = this.#slots.get(key);
    if (slot === undefined || slot.owner === owner) return;
    // Cannot fail, because it takes the slot that it has just released.
    this.#tryTake(key, slot.socket, owner);
  }

  /** Frees the slot of a connection that stays open. */
  remove(socket: Socket): void {
    this.#remove(keyOf(socket));
  }

  #tryTake(key: string, socket: Socket, owner: string): boolean {
    this.#remove(key);
    const lease = this.#budget.open(owner, () => socket.destroy());
    if (!lease.tryGrow(1)) return false;
    this.#slots.set(key, { socket, owner, lease });
    return true;
  }

  #remove(key: string): void {
    this.#slots.get(key)?.lease.release();
    this.#slots.delete(key);
  }
}

export function addressOf({ remoteAddress = 'unknown' }: Socket): string {
  return remoteAddress.replace(/^::ffff:/, '');
}

function keyOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
