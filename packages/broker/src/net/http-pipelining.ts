/**
 * Starts the requests of an HTTP port: on each connection one at a time, and one per event-loop turn.
 *
 * Node starts pipelined requests at once, without a limit, and emits no `close` for their responses if the client disconnects
 * before their turn. Whatever their handlers held would leak, so they start only when the earlier responses are complete. The
 * requests that wait are limited for the whole port.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { FairBudget } from '@jackdaw/base';
import { addressOf } from './http-connections.ts';

/** The limit, across all connections, on requests that are queued behind an earlier one on the same connection. */
const maxPipelinedRequests = 256;

export class HttpPipelining {
  readonly #waiting = new FairBudget(maxPipelinedRequests);
  /** A response can complete while Node is still parsing the same socket read, so an idle connection may have had its turn. */
  readonly #servedInThisTurn = new Set<Socket>();

  /** Calls `start` when it is the request's turn, unless its connection closes first. */
  admit(request: IncomingMessage, response: ServerResponse, start: () => void): void {
    const { socket } = request;
    if (response.socket === null || this.#servedInThisTurn.has(socket)) {
      this.#enqueue(request, response, start);
      return;
    }
    if (this.#servedInThisTurn.size === 0) setImmediate(() => this.#servedInThisTurn.clear());
    this.#servedInThisTurn.add(socket);
    start();
  }

  #enqueue(request: IncomingMessage, response: ServerResponse, start: () => void): void {
    const { socket } = request;
    const slot = this.#waiting.open(addressOf(socket), () => socket.destroy());
    if (socket.destroyed || !slot.tryGrow(1)) {
      socket.destroy();
      return;
    }
    // Node destroys a connection's pending requests when it closes.
    request.once('close', () => slot.release());
    const startInNextTurn = (): void =>
      void setImmediate(() => {
        slot.release();
        if (!socket.destroyed) start();
      });
    if (response.socket === null) response.once('socket', startInNextTurn);
    else startInNextTurn();
  }
}
