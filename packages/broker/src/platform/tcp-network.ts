/**
 * The client network over TCP, as a thin layer on node:net.
 *
 * A host name is bound on all of its addresses: `localhost` is usually both 127.0.0.1 and ::1, and clients may use either. This
 * module sets the socket options, while connection limits and idle timeouts belong to the listener. The exception is the file
 * descriptor limit, which is visible only here: clients must leave enough descriptors for logs to roll (F11).
 */
import { lookup } from 'node:dns/promises';
import { createServer, type Server, type Socket } from 'node:net';
import { reservedForFiles } from './descriptors.ts';
import type { BoundServer, ListenOptions, SocketNetwork } from './socket-network.ts';

/** The idle time before TCP keepalive starts probing for a dead peer. */
const keepAliveInitialDelayMs = 30_000;
/** `maxDescriptors` is the process's open file limit. */
export function createTcpNetwork(maxDescriptors: number): SocketNetwork {
  const highest = maxDescriptors - reservedForFiles(maxDescriptors);
  return { listen: (options) => listen(options, highest) };
}

async function listen(options: ListenOptions, highestDescriptor: number): Promise<BoundServer> {
  const { host, onSocket, onAcceptError } = options;
  const accept = (socket: Socket): void => {
    if (descriptorOf(socket) < highestDescriptor) return onSocket(socket);
    socket.destroy();
    onAcceptError(
      new Error(
        `more than ${highestDescriptor} files and sockets are open, and the remaining descriptors are reserved for files ` +
          '(ulimit -n)',
      ),
    );
  };
  const [first = host, ...others] = await addressesOf(host);
  const servers = [await bind(first, options, accept)];
  const port = boundPort(servers[0], options.port);
  const close = async (): Promise<void> => void (await Promise.all(servers.map(closed)));
  for (const address of others) {
    try {
      servers.push(await bind(address, { ...options, port }, accept));
    } catch (error) {
      // Skip a hosts file address that the machine lacks. Fail on a port in use, or the name would lead to two different
      // servers.
      if (isMissingAddress(error)) continue;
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

async function bind(host: string, options: ListenOptions, accept: (socket: Socket) => void): Promise<Server> {
  const { port, backlog, onAcceptError } = options;
  const server = createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveInitialDelayMs }, accept);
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

function boundPort(server: Server | undefined, requestedPort: number): number {
  const address = server?.address();
  return typeof address === 'object' && address !== null ? address.port : requestedPort;
}

/** Returns the socket's descriptor, or −1 if there is none. It approximates the open count, as the lowest free number is used. */
function descriptorOf(socket: Socket): number {
  const handle: unknown = Reflect.get(socket, '_handle');
  const number: unknown = typeof handle === 'object' && handle !== null ? Reflect.get(handle, 'fd') : undefined;
  return typeof number === 'number' ? number : -1;
}
