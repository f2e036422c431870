/**
 * The client network over TCP, as a thin layer on node:net.
 *
 * Connection limits and idle timeouts belong to the listener. The exception is the file descriptor limit, which is visible only
 * here: clients must leave enough descriptors for logs to roll (F11).
 */
import type { Socket } from 'node:net';
import { listenOnTcp } from '../rpc/tcp-listener.ts';
import { reservedForFiles } from './descriptors.ts';
import type { BoundServer, ListenOptions, SocketNetwork } from './socket-network.ts';

/** `maxDescriptors` is the process's open file limit. */
export function createTcpNetwork(maxDescriptors: number): SocketNetwork {
  const highest = maxDescriptors - reservedForFiles(maxDescriptors);
  return { listen: (options) => listen(options, highest) };
}

function listen(options: ListenOptions, highestDescriptor: number): Promise<BoundServer> {
  const { onSocket, onAcceptError } = options;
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
  return listenOnTcp({ ...options, onSocket: accept });
}

/** Returns the socket's descriptor, or −1 if there is none. It approximates the open count, as the lowest free number is used. */
function descriptorOf(socket: Socket): number {
  const handle: unknown = Reflect.get(socket, '_handle');
  const number: unknown = typeof handle === 'object' && handle !== null ? Reflect.get(handle, 'fd') : undefined;
  return typeof number === 'number' ? number : -1;
}
