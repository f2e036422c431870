/**
 * Counts the requests to the API port, for the metrics. Applications and statuses come from the broker's own code, so a client
 * cannot add series.
 */
import type { ServerResponse } from 'node:http';

/** The number of completed requests on the API port, for one application and status. */
export interface HttpRequestStats {
  /** A fixed name, never client-supplied text. */
  readonly application: string;
  readonly status: number;
  readonly count: number;
}

/** The status recorded if the connection closes before the response starts. Proxies log the same code. */
const clientClosedStatus = 499;

export class RequestCounts {
  /** The request counts by application and status. */
  readonly #counts = new Map<string, Map<number, number>>();

  /** Counts the request when its response has ended. */
  watch(application: string, response: ServerResponse): void {
    response.once('close', () => {
      const status = response.headersSent ? response.statusCode : clientClosedStatus;
      const byStatus = this.#counts.get(application) ?? new Map<number, number>();
      this.#counts.set(application, byStatus.set(status, (byStatus.get(status) ?? 0) + 1));
    });
  }

  stats(): HttpRequestStats[] {
    return [...this.#counts].flatMap(([application, byStatus]) =>
      Array.from(byStatus, ([status, count]) => ({ application, status, count })),
    );
  }
}
