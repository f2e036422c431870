/**
 * The client's real platform: Node.js timers and clocks, `Math.random`, and TCP and TLS sockets. This file is also the entry
 * point `@jackdaw/client/platform`, for the socket code that the broker and its HTTP applications use.
 *
 * It contains no logic, so the simulator tests the same client code that runs in production. Its timers keep the process alive
 * while a call is pending.
 */
import { randomBytes } from 'node:crypto';
import { connect as connectTcp, isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { maxTimerMs, setLongTimer, type Timer } from '@jackdaw/base';
import type { Address, ClientPlatform, ConnectOptions } from './platform.ts';
import { realTime } from './real-time.ts';

export type { ClientPlatform };
export { SendProgress } from './send-progress.ts';

export const systemClientPlatform: ClientPlatform = {
  clock: { monotonicMs: realTime.monotonicMs, wallMs: realTime.wallMs },
  scheduler: { setTimer, defer: (callback) => void realTime.setImmediate(callback) },
  random: { bytes: (count) => new Uint8Array(randomBytes(count)), float: () => Math.random() },
  connect,
};

function setTimer(delayMs: number, callback: () => void): Timer {
  if (delayMs > maxTimerMs) return setLongTimer({ setTimer }, delayMs, callback);
  const timeout = realTime.setTimeout(callback, delayMs);
  return { cancel: () => realTime.clearTimeout(timeout) };
}

function connect(address: Address, options: ConnectOptions): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = startConnecting(address, options);
    // An error may be emitted before the caller adds its listener, and an unhandled one would crash the process.
    socket.on('error', () => undefined);
    if (isIP(address.host) !== 0) options.onResolved?.();
    else socket.once('lookup', () => options.onResolved?.());
    const fail = (error: Error): void => {
      options.signal.removeEventListener('abort', onAbort);
      socket.destroy();
      reject(error);
    };
    const onAbort = (): void => fail(new Error('cancelled', { cause: options.signal.reason }));
    socket.once('error', fail);
    socket.once(options.tls === undefined ? 'connect' : 'secureConnect', () => {
      options.signal.removeEventListener('abort', onAbort);
      socket.removeListener('error', fail);
      resolve(socket);
    });
    options.signal.addEventListener('abort', onAbort, { once: true });
  });
}

function startConnecting(address: Address, { tls }: ConnectOptions): Socket {
  if (tls === undefined) return connectTcp({ host: address.host, port: address.port, noDelay: true });
  const servername = isIP(address.host) === 0 ? { servername: address.host } : {};
  const socket = connectTls({ ...servername, ...tls, host: address.host, port: address.port });
  socket.setNoDelay(true);
  return socket;
}
