/**
 * Limits how many HTTP requests one address starts in an event-loop turn. The others wait for the following turns.
 *
 * Applications schedule their work by user, but rejected requests never get that far. Hundreds of them would make every turn
 * long. Node accepts only one connection per turn, so new connections such as health probes would then wait for many seconds.
 */
import type { Socket } from 'node:net';
import { addressOf } from './http-connections.ts';

export const maxStartsPerTurn = 32;
/** Applies after a connection was accepted, because more may be waiting. */
export const maxStartsWhileAccepting = 2;

interface AddressTurn {
  started: number;
  /** Holds at most one request for each connection. */
  readonly waiting: { readonly socket: Socket; readonly start: () => void }[];
}

export class HttpStartPacing {
  readonly #addresses = new Map<string, AddressTurn>();
  #limit = maxStartsPerTurn;
  #hasAccepted = false;
  #isTurnScheduled = false;

  onAccepted(): void {
    this.#hasAccepted = true;
    this.#scheduleTurn();
  }

  /** Calls `start` in this turn or a later one, unless the connection closes first. */
  admit(socket: Socket, start: () => void): void {
    const address = addressOf(socket);
    const turn = this.#addresses.get(address) ?? { started: 0, waiting: [] };
    this.#addresses.set(address, turn);
    turn.waiting.push({ socket, start });
    this.#scheduleTurn();
    this.#startWaiting(turn);
  }

  #startWaiting(turn: AddressTurn): void {
    while (turn.started < this.#limit) {
      const next = turn.waiting.shift();
      if (next === undefined) return;
      if (next.socket.destroyed) continue;
      turn.started++;
      next.start();
    }
  }

  #scheduleTurn(): void {
    if (this.#isTurnScheduled) return;
    this.#isTurnScheduled = true;
    setImmediate(() => this.#startTurn());
  }

  #startTurn(): void {
    this.#isTurnScheduled = false;
    this.#limit = this.#hasAccepted ? maxStartsWhileAccepting : maxStartsPerTurn;
    if (this.#hasAccepted) this.#scheduleTurn();
    this.#hasAccepted = false;
    for (const [address, turn] of this.#addresses) {
      turn.started = 0;
      this.#startWaiting(turn);
      if (turn.started === 0) this.#addresses.delete(address);
      else this.#scheduleTurn();
    }
  }
}
