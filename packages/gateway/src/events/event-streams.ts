/**
 * The open event streams, up to a limit. Those of a user end when the password changes, as the console's sessions do; the client
 * then has to log in again.
 */
import type { ServerResponse } from 'node:http';
import type { HttpUser } from '@jackdaw/http';
import { restCodes, RestError } from '../http/rest-error.ts';

/** Each may hold what was fetched last, up to 256 KiB from each broker. */
export const maxStreams = 200;

export class EventStreams {
  /** With the names of their users. */
  readonly #open = new Map<ServerResponse, string>();

  get size(): number {
    return this.#open.size;
  }

  /** Throws when there are too many. */
  add(response: ServerResponse, { principal }: HttpUser): void {
    if (this.#open.size >= maxStreams) {
      const remedy = 'close some, or use another broker';
      throw new RestError(restCodes.busy, `this broker has ${maxStreams} open event streams, the most it allows; ${remedy}`);
    }
    this.#open.set(response, principal.name);
    response.on('close', () => this.#open.delete(response));
  }

  endThoseOf(names: ReadonlySet<string>): void {
    for (const [response, name] of this.#open) if (names.has(name)) response.end();
  }

  close(): void {
    for (const response of this.#open.keys()) response.end();
  }
}
