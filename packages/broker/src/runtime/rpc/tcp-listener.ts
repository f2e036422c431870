/**
 * Listens on all addresses of a host name: `localhost` is usually both 127.0.0.1 and ::1, and peers may use either.
 */
import { lookup } from 'node:dns/promises';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';

export interface TcpListenOptions {
  /** An empty host means all interfaces. */
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
  readonly backlog?: number;
  readonly onSocket: (socket: Socket) => void;
  /** Called when accepting a connection fails, such as with EMFILE. The listener keeps running. */
  readonly onAcceptError: (error: Error) => void;
}

export interface TcpListener {
  readonly port: number;
  /** Stops accepting connections, and resolves when all sockets are closed. */
  close(): Promise<void>;
}

/** The idle time before TCP keepalive starts probing for a dead peer. */
const keepAliveInitialDelayMs = 30_000;

/** Rejects with the system's error (EADDRINUSE, EACCES, …). */
export async function listenOnTcp(options: TcpListenOptions): Promise<TcpListener> {
  const servers: Server[] = [];
  const close = async (): Promise<void> => {
    await Promise.all(servers.map(closed));
  };
  const addresses = await addressesOf(options.host);
  let { port } = options;
  for (const host of addresses) {
    try {
      const server = await bind({ ...options, host, port });
      servers.push(server);
      ({ port } = server.address() as AddressInfo);
    } catch (error) {
      // Skip an address that the hosts file lists but the machine does not have. Fail on any other error, such as a port in use,
      // because the host name would then lead to two different servers.
      if (isMissingAddress(error) && (servers.length > 0 || host !== addresses.at(-1))) continue;
      await close();
      throw error;
    }
  }
  return { port, close };
}

/** Resolves a host name to all of its addresses. An IP address, or '' for all interfaces, is returned unchanged. */
async function addressesOf(host: string): Promise<string[]> {
  if (host === '') return [host];
  const found = await lookup(host, { all: true });
  return [...new Set(found.map(({ address }) => address))];
}

async function bind({ host, port, backlog, onSocket, onAcceptError }: TcpListenOptions): Promise<Server> {
  const server = createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveInitialDelayMs }, onSocket);
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host, port, backlog }, () => {
      server.off('error', reject);
      server.on('error', onAcceptError);
      resolve();
    });
  });
  return server;
}

function isMissingAddress(error: unknown): boolean {
  const code = error instanceof Error && 'code' in error ? error.code : null;
  return code === 'EADDRNOTAVAIL' || code === 'EAFNOSUPPORT';
}

function closed(server: Server): Promise<void> {
  return new Promise((resolve) => server.close(() => resolve()));
}
