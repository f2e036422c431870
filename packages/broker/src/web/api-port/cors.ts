/**
 * CORS for the API port, as defined by the Fetch standard. No cross-origin page is allowed unless `access.control.allow.origin`
 * lists it.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';

export interface CorsSettings {
  /** The allowed origins. `*` allows all. */
  readonly origins: readonly string[];
  readonly methods: readonly string[];
}

/** How long a browser may cache a preflight response. */
const preflightMaxAgeSeconds = 600;

export class Cors {
  readonly #settings: CorsSettings;

  constructor(settings: CorsSettings) {
    this.#settings = settings;
  }

  isAllowed({ headers: { origin } }: IncomingMessage): boolean {
    const { origins } = this.#settings;
    return origin !== undefined && (origins.includes('*') || origins.includes(origin));
  }

  /** Sets the headers that every response needs. */
  mark(request: IncomingMessage, response: ServerResponse): void {
    const { origins } = this.#settings;
    if (origins.length === 0) return;
    response.setHeader('vary', 'origin');
    const { origin } = request.headers;
    if (origin === undefined || !this.isAllowed(request)) return;
    // Only explicitly listed origins may send credentials, which `*` does not allow.
    const isNamed = origins.includes(origin);
    response.setHeader('access-control-allow-origin', isNamed ? origin : '*');
    if (isNamed) response.setHeader('access-control-allow-credentials', 'true');
  }

  /** Responds to a preflight request. Returns false if the request is not a preflight or its origin is not allowed. */
  handlePreflight(request: IncomingMessage, response: ServerResponse): boolean {
    const { headers, method } = request;
    if (method !== 'OPTIONS' || headers['access-control-request-method'] === undefined || !this.isAllowed(request)) return false;
    response.writeHead(204, {
      'access-control-allow-methods': this.#settings.methods.join(', '),
      'access-control-allow-headers': headers['access-control-request-headers'] ?? 'content-type',
      'access-control-max-age': String(preflightMaxAgeSeconds),
    });
    response.end();
    return true;
  }
}
