/**
 * Picks the admin server's port when none is configured. Brokers on one machine share the same default, so all but the first
 * move to a nearby port.
 */
import { startAdminServer, type AdminServer, type AdminServerOptions } from './admin-server.ts';

/** How many consecutive ports to try before taking any free one, so that a machine's brokers are easy to find. */
const neighbours = 10;

/** Binds `options.port`, or the next free port if it is in use. */
export async function startAdminServerNearby(options: AdminServerOptions): Promise<AdminServer> {
  for (let port = options.port; port < options.port + neighbours; port++) {
    try {
      return await startAdminServer({ ...options, port });
    } catch (error) {
      if (!isTaken(error)) throw error;
    }
  }
  return await startAdminServer({ ...options, port: 0 });
}

function isTaken(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'EADDRINUSE';
}
