/**
 * Starts the requests of an HTTP port, one at a time on each connection.
 *
 * Node starts pipelined requests at once, without a limit, and emits no `close` for their responses if the client disconnects
 * while they are still queued. Whatever their handlers held would leak, so a request starts only when the earlier responses are
 * complete. The number of waiting requests is limited for the whole port.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { FairBudget, limitTable } from '@jackdaw/base';
import { addressOf } from './http-connections.ts';

export class HttpPipelining {
  readonly #waiting = new FairBudget(limitTable.pipelinedHttpRequests.value);

  /**
   * Calls `start` once the earlier responses are complete, unless the connection closes first. `start` must not respond
   * synchronously, or the requests that Node parses next would bypass the limit.
   */
  admit(request: IncomingMessage, response: ServerResponse, start: () => void): void {
    if (response.socket !== null) return start();
    const { socket } = request;
    const slot = this.#waiting.open(addressOf(socket), () => socket.destroy());
    if (socket.destroyed || !slot.tryGrow(1)) {
      socket.destroy();
      return;
    }
    // This also releases the slot after a disconnect, because Node then destroys the connection's pending requests.
    request.once('close', () => slot.release());
    response.once('socket', () => {
      slot.release();
      start();
    });
  }
}
