/**
 * Picks the admin server's port when none is configured. Brokers on one machine share the same default, so all but the first
 * move to a nearby port.
 */
import { startAdminServer, type AdminServer, type AdminServerOptions } from './admin-server.ts';

/** How many consecutive ports to try before taking any free one, so that a machine's brokers are easy to find. */
const neighbours = 10;

/** Binds `options.port`, or the next free port if it is in use. */
export function startAdminServerNearby(options: AdminServerOptions): Promise<AdminServer> {
  return bindNearby(options.port, (port) => startAdminServer({ ...options, port }));
}

/** Calls `bind` with `first` and the ports after it until one is free, and finally with 0. */
export async function bindNearby<Bound>(first: number, bind: (port: number) => Promise<Bound>): Promise<Bound> {
  for (let port = first; port < first + neighbours; port++) {
    try {
      return await bind(port);
    } catch (error) {
      if (!isTaken(error)) throw error;
    }
  }
  return await bind(0);
}

function isTaken(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'EADDRINUSE';
}
