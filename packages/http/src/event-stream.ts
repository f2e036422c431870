/**
 * Server-sent events. If the browser falls behind, events are dropped instead of being queued without bound.
 */
import { setRepeating } from '@jackdaw/base';
import type { RequestScope } from './request-scope.ts';

export interface EventStream {
  /** Returns false if the event was dropped because the browser is behind. */
  send(event: string, data: unknown): boolean;
  /** Like `send`, for data that is already serialized. */
  sendText(event: string, json: string): boolean;
  end(): void;
}

/** The heartbeat interval. Many proxies close connections that are idle for a minute. */
const keepAliveMs = 20_000;
const maxQueuedBytes = 4 * 1024 * 1024;
/** The memory that Node allocates for each pending socket write. */
const writeOverheadBytes = 256;

/** Starts a stream that ends when the scope is aborted. A response to HEAD ends immediately. */
export function openEventStream(scope: RequestScope): EventStream {
  const { request, response, timers } = scope;
  response.writeHead(200, {
    'content-type': 'text/event-stream; charset=utf-8',
    'cache-control': 'no-store',
    'x-accel-buffering': 'no',
  });
  response.write('retry: 1000\n\n');
  const timer = setRepeating(timers, keepAliveMs, () => void response.write(':\n\n'));
  const end = (): void => {
    timer.cancel();
    response.end();
  };
  scope.onAbort(end);
  if (request.method === 'HEAD') end();
  const sendText = (event: string, json: string): boolean => {
    // Writing after the response has ended would raise an uncaught error.
    if (response.writableLength > maxQueuedBytes || response.writableEnded || response.destroyed) return false;
    const bytes = Buffer.from(`event: ${event}\ndata: ${json}\n\n`);
    const cost = bytes.length + writeOverheadBytes;
    if (!scope.tryReserve(cost)) return false;
    response.write(bytes, () => scope.release(cost));
    return true;
  };
  return { sendText, send: (event, data) => sendText(event, JSON.stringify(data)), end };
}

/**
 * Returns the memory that writing this text takes. A string counts in addition to its encoded bytes, because it stays in
 * memory until the bytes are flushed.
 */
export function writeCostOf(text: string | Buffer): number {
  return typeof text === 'string' ? text.length + Buffer.byteLength(text) : text.length;
}

/**
 * Writes the text and resolves once the socket can accept more. Rejects if there is no memory for the text, or the scope is
 * aborted.
 */
export async function writeAndDrain(scope: RequestScope, text: string | Buffer): Promise<void> {
  const { response, signal } = scope;
  const size = writeCostOf(text);
  await scope.reserveSoon(size);
  signal.throwIfAborted();
  if (!response.writableEnded && !response.write(typeof text === 'string' ? Buffer.from(text) : text)) {
    const onRead = scope.watchUnread();
    await new Promise<void>((resolve) => {
      const settle = (): void => {
        response.off('drain', settle);
        signal.removeEventListener('abort', settle);
        onRead();
        resolve();
      };
      response.on('drain', settle);
      signal.addEventListener('abort', settle);
    });
  }
  scope.release(size);
  signal.throwIfAborted();
}
