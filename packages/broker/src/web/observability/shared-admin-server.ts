/**
 * An admin server for a port that several processes share (`server start --brokers`).
 *
 * The supervisor binds the port and passes each connection, still unread, to one process. That process terminates TLS and sees
 * the client's real address, so certificates, logins and the console work as they do on a single broker. Only /metrics and
 * /health/* differ: they describe the whole unit.
 */
import type { Socket } from 'node:net';
import { prometheusContentType } from 'prom-client';
import { newAdminServer, type AdminServer, type AdminServerOptions, type HealthReport } from './admin-server.ts';
import { bytesOf } from './page-stream.ts';

export type HealthCheck = 'ready' | 'started' | 'settled';

/** The content of /metrics and /health/*, in a form that can be sent to another process. */
export interface AdminEndpoints {
  metrics(): Promise<Buffer>;
  health(check: HealthCheck): Promise<HealthReport>;
}

export interface SharedAdminServer extends AdminServer {
  /** Takes over a connection from which nothing has been read. */
  accept(socket: Socket): void;
}

type SharedOptions = Omit<AdminServerOptions, 'metrics' | 'isReady' | 'isStarted' | 'isSettled'>;

export function startSharedAdminServer(options: SharedOptions, unit: AdminEndpoints): SharedAdminServer {
  const { host, port, applications = [] } = options;
  const server = newAdminServer({
    ...options,
    metrics: {
      contentType: prometheusContentType,
      page: async () => ({ bytes: await unit.metrics(), next: () => Promise.resolve(null) }),
    },
    isReady: () => unit.health('ready'),
    isStarted: () => unit.health('started'),
    isSettled: () => unit.health('settled'),
  });
  // This server never listens itself, so emit the event on which Node starts to track connections and enforce request timeouts.
  server.emit('listening');
  for (const application of applications) application.onListening(port);
  let isClosed = false;
  return {
    host,
    port,
    accept: (socket) => {
      if (isClosed) socket.destroy();
      else server.emit('connection', socket.setNoDelay(true));
    },
    close: () => {
      isClosed = true;
      server.close();
      server.closeAllConnections();
      return Promise.resolve();
    },
  };
}

/** Returns what an admin server with these options would serve. */
export function endpointsOf({ metrics, isReady, isStarted, isSettled }: AdminServerOptions): AdminEndpoints {
  const checks = { ready: isReady, started: isStarted, settled: isSettled };
  return {
    metrics: async () => {
      const pieces: Buffer[] = [];
      for await (const bytes of bytesOf(await metrics.page())) pieces.push(bytes);
      return Buffer.concat(pieces);
    },
    health: async (check) => await checks[check](),
  };
}
