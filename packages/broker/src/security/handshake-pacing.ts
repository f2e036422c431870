/**
 * Limits the TLS handshakes that one address has in progress on a port.
 *
 * A handshake takes milliseconds of the event loop, and Node runs all whose input has arrived in one turn. A thousand at once
 * would block the broker for seconds. Further connections therefore wait, unread by TLS, for an earlier handshake to end.
 */
import type { Socket } from 'node:net';
import type { Server } from 'node:tls';

export const maxHandshakesPerAddress = 16;
/** A handshake that takes longer no longer counts, so that stalled clients do not block the others behind their proxy. */
const slotMs = 1_000;

interface Handshakes {
  /** The function that frees each slot, by the client's port. */
  readonly running: Map<number | undefined, () => void>;
  readonly waiting: Set<Socket>;
}

/** Call this before adding other `connection` listeners, which are not delayed. `timeoutMs` applies to the first byte. */
export function paceHandshakes(server: Server, timeoutMs: number): void {
  const starters = server.listeners('connection') as ((this: Server, socket: Socket) => void)[];
  const byAddress = new Map<string | undefined, Handshakes>();

  const startWaiting = (address: string | undefined, { running, waiting }: Handshakes): void => {
    for (const socket of waiting) {
      if (running.size >= maxHandshakesPerAddress) return;
      waiting.delete(socket);
      if (socket.destroyed) continue;
      const port = socket.remotePort;
      const free = (): void => {
        clearTimeout(timer);
        if (running.get(port) !== free) return;
        running.delete(port);
        startWaiting(address, { running, waiting });
      };
      const timer = setTimeout(free, slotMs).unref();
      running.set(port, free);
      socket.once('close', free);
      for (const start of starters) start.call(server, socket);
    }
    if (running.size === 0) byAddress.delete(address);
  };

  server.removeAllListeners('connection');
  server.on('connection', (socket: Socket) => {
    // An error closes the socket. Until TLS takes over, nothing else listens for it.
    socket.on('error', () => undefined);
    // A silent connection takes no slot.
    const timer = setTimeout(() => socket.destroy(), timeoutMs).unref();
    socket.once('close', () => clearTimeout(timer));
    socket.once('readable', () => {
      clearTimeout(timer);
      if (socket.readableLength === 0) return void socket.destroy();
      const address = socket.remoteAddress;
      const handshakes = byAddress.get(address) ?? { running: new Map(), waiting: new Set() };
      byAddress.set(address, handshakes);
      handshakes.waiting.add(socket.once('close', () => handshakes.waiting.delete(socket)));
      startWaiting(address, handshakes);
    });
  });
  server.on('secureConnection', ({ remoteAddress, remotePort }) => byAddress.get(remoteAddress)?.running.get(remotePort)?.());
}
