/**
 * Spreads a port's TLS handshakes over event-loop turns.
 *
 * A handshake blocks the event loop for milliseconds, and Node runs every handshake whose input has arrived in the same turn. A
 * thousand at once would block the broker for seconds. New connections therefore wait, unread by TLS, until the scheduler starts
 * their handshakes.
 */
import type { Socket } from 'node:net';
import type { Server } from 'node:tls';
import { FairSemaphore, type Permit } from '@jackdaw/base';
import { systemTurns } from '../../runtime/time/system-scheduler.ts';
import { connectionKey } from './trusted-connections.ts';

/**
 * The limit on one client address's concurrent TLS handshakes. The scheduler paces only the first message of a handshake, so this
 * bounds how many later messages can arrive at once. With a round trip of 250 ms, one address can still connect as fast as a core
 * can sign.
 */
export const maxHandshakesPerAddress = 256;
/** The record type with which every TLS connection begins. */
const tlsHandshakeByte = 0x16;

/**
 * Makes the server start its TLS handshakes through the scheduler. Only the `connection` listeners that exist at this call are
 * delayed, so call it before adding others.
 *
 * `timeoutMs` limits the wait for a client's first byte. The server's own timeout starts with the handshake, so a client does not
 * time out while it is queued here.
 *
 * If `onPlain` is given, it takes over the connections that do not begin with a TLS handshake.
 */
export function paceHandshakes(server: Server, timeoutMs: number, onPlain?: (socket: Socket) => void): void {
  const starters = server.listeners('connection') as ((this: Server, socket: Socket) => void)[];
  const slots = new FairSemaphore(Number.POSITIVE_INFINITY, { maxPerOwner: maxHandshakesPerAddress });
  const permits = new Map<string, Permit>();

  const startInTurn = (socket: Socket): void => {
    const key = connectionKey(socket);
    const owner = `handshakes of ${socket.remoteAddress}`;
    const run = (): void => {
      if (!socket.destroyed) for (const start of starters) start.call(server, socket);
    };
    const cancel = slots.acquire({ owner, amount: 1 }, (permit) => {
      if (typeof permit === 'string') return;
      permits.set(key, permit);
      socket.once('close', () => {
        if (permits.get(key) === permit) permits.delete(key);
        permit.release();
      });
      systemTurns.enqueue('step', { owner, run });
    });
    socket.once('close', cancel);
  };

  server.removeAllListeners('connection');
  server.on('connection', (socket: Socket) => {
    // An error closes the socket. Until TLS takes over, nothing else listens for it.
    socket.on('error', () => undefined);
    // Queue the handshake only once the client has sent data, so that a silent connection takes no handshake slot.
    const timer = setTimeout(() => socket.destroy(), timeoutMs).unref();
    socket.once('close', () => clearTimeout(timer));
    socket.once('readable', () => {
      clearTimeout(timer);
      if (socket.readableLength === 0) socket.destroy();
      else if (onPlain !== undefined && peekByte(socket) !== tlsHandshakeByte) onPlain(socket);
      else startInTurn(socket);
    });
  });
  server.on('secureConnection', (socket) => permits.get(connectionKey(socket))?.release());
}

function peekByte(socket: Socket): number | undefined {
  const received = socket.read() as Buffer;
  socket.unshift(received);
  return received[0];
}
