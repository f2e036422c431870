/**
 * Opens a plaintext or TLS socket to a broker, and converts every failure into a readable ConnectionError.
 */
import { asError, isErrorObject, type Timer } from '@jackdaw/base';
import { ConnectionError } from './errors.ts';
import { formatAddress, type ResolvedOptions } from './options.ts';
import type { Address } from './platform.ts';
import type { BrokerSocket } from './platform.ts';

const maxAttempts = 6;

/** Returns a connected socket. Rejects with ConnectionError on failure, timeout or abort. */
export async function openSocket(address: Address, options: ResolvedOptions, signal?: AbortSignal): Promise<BrokerSocket> {
  const name = formatAddress(address);
  const { platform, tls, connectTimeoutMs, connectAttemptDelayMs } = options;
  const givingUp = new AbortController();
  let isLate = false;
  const timer = platform.scheduler.setTimer(connectTimeoutMs, () => {
    isLate = true;
    givingUp.abort();
  });
  // Avoid AbortSignal.any: Node.js retains such a signal and its listeners until it is aborted.
  const onAbort = (): void => givingUp.abort(signal?.reason);
  signal?.addEventListener('abort', onAbort, { once: true });
  if (signal?.aborted === true) onAbort();
  try {
    if (connectAttemptDelayMs !== undefined) return await raceAttempts(address, options, connectAttemptDelayMs, givingUp.signal);
    return await platform.connect(address, { tls, signal: givingUp.signal });
  } catch (error) {
    if (isLate) {
      throw new ConnectionError(name, `cannot connect to ${name}: timed out after ${connectTimeoutMs} ms`);
    }
    throw connectionError(name, asError(error));
  } finally {
    timer.cancel();
    signal?.removeEventListener('abort', onAbort);
  }
}

/**
 * Starts another attempt whenever the last one is slow, and returns the first socket that opens. Slow attempts continue, so a
 * slow network still works. The delay does not include the DNS lookup, because lookups cannot be cancelled and would pile up.
 */
function raceAttempts(
  address: Address,
  { platform, tls }: ResolvedOptions,
  delayMs: number,
  signal: AbortSignal,
): Promise<BrokerSocket> {
  const losers = new AbortController();
  const onAbort = (): void => losers.abort(signal.reason);
  signal.addEventListener('abort', onAbort, { once: true });
  if (signal.aborted) onAbort();
  const errors: Error[] = [];
  let started = 0;
  let isOpen = false;
  let timer: Timer | undefined;
  return new Promise((resolve, reject) => {
    const onOpen = (socket: BrokerSocket): void => {
      timer?.cancel();
      if (isOpen) socket.destroy();
      isOpen = true;
      resolve(socket);
      losers.abort();
    };
    const onError = (error: unknown): void => {
      timer?.cancel();
      errors.push(asError(error));
      if (errors.length === started) reject(errors[0] ?? asError(error));
    };
    const onResolved = (): void => {
      if (started < maxAttempts && errors.length === 0 && !losers.signal.aborted)
        timer = platform.scheduler.setTimer(delayMs, start);
    };
    const start = (): void => {
      started++;
      platform.connect(address, { tls, signal: losers.signal, onResolved }).then(onOpen, onError);
    };
    start();
  });
}

/** Wraps a system error in a ConnectionError with a readable reason. */
export function connectionError(address: string, error: Error): ConnectionError {
  const code = 'code' in error ? String(error.code) : '';
  return new ConnectionError(address, `cannot connect to ${address}: ${reasons.get(code) ?? reasonOf(error, code)}`, {
    cause: error,
  });
}

const reasons: ReadonlyMap<string, string> = new Map([
  ['ECONNREFUSED', 'connection refused'],
  ['ECONNRESET', 'the connection was reset'],
  ['ENOTFOUND', 'the host name does not resolve'],
  ['EAI_AGAIN', 'temporary failure resolving the host name'],
  ['ETIMEDOUT', 'timed out'],
  ['EHOSTUNREACH', 'no route to the host'],
  ['ENETUNREACH', 'no route to the network'],
  ['EPIPE', 'the connection was closed by the broker'],
]);

/** With several addresses for one name, Node reports an AggregateError without a message of its own. */
function reasonOf(error: Error, code: string): string {
  if ('errors' in error && Array.isArray(error.errors)) {
    const first: unknown = error.errors[0];
    if (isErrorObject(first)) return reasonOf(first, 'code' in first ? String(first.code) : '');
  }
  return reasons.get(code) ?? (error.message === '' ? code : error.message);
}
