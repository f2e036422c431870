/**
 * Checks whether a program serves on a local port, by connecting to it.
 */
import { connect } from 'node:net';

/** `silent` means that the connection was neither accepted nor refused in time, as with a full backlog or a firewall. */
export type PortStatus = 'open' | 'closed' | 'silent';

export const loopbackAddresses = ['127.0.0.1', '::1'] as const;
const timeoutMs = 1_000;

export function probePort(port: number, host = '127.0.0.1'): Promise<PortStatus> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: timeoutMs });
    const finish = (status: PortStatus): void => {
      socket.destroy();
      resolve(status);
    };
    // The kernel may choose the probed port as the source port, and the socket then connects to itself.
    socket.once('connect', () => finish(socket.localPort === port ? 'closed' : 'open'));
    socket.once('timeout', () => finish('silent'));
    socket.once('error', () => finish('closed'));
  });
}
