/**
 * Feeds a connection's input to Node's HTTP parser only while the event-loop turn has time left.
 *
 * Parsing costs about a microsecond for each header, chunk or pipelined request, and Node parses everything that has arrived on
 * all connections before it runs anything else. Each of those items ends a line, so the input is split by lines.
 */
import type { Socket } from 'node:net';
import { systemClock } from '../../runtime/time/system-clock.ts';
import { systemTurns } from '../../runtime/time/system-scheduler.ts';
import { addressOf } from './http-connections.ts';

/**
 * The most input lines that the HTTP parser gets at once. It cannot be interrupted within them, not even by destroying the
 * socket.
 */
const linesPerSlice = 128;
/**
 * A request buffers this many bytes of a body that its handler is not reading. The limit is low because each chunk is an object,
 * and may hold only one byte.
 */
const unreadBodyBytes = 256;
const lineFeed = 0x0a;

/** Takes over a socket's input. The HTTP server must already have attached its parser. */
export function paceReads(socket: Socket): void {
  const parsers = socket.listeners('data') as ((slice: Buffer) => void)[];
  const owner = `input from ${addressOf(socket)}`;
  /**
   * `resumed` means that the connection has just waited for the event loop. It then parses one slice even if the turn's deadline
   * has passed.
   */
  let state: 'reading' | 'waiting' | 'resumed' = 'reading';
  const resume = (): void => {
    state = 'resumed';
    socket.resume();
  };
  socket.removeAllListeners('data');
  // A request takes its high-water mark from this property. The socket's own buffering does not use it.
  Object.defineProperty(socket, 'readableHighWaterMark', { value: unreadBodyBytes });
  socket.on('data', (data: Buffer) => {
    let rest = data;
    // Check `state` as well as `isPaused()`, because the HTTP server resumes a socket whenever a handler reads, even while it is
    // waiting for the event loop.
    while (rest.length > 0 && state !== 'waiting' && !socket.isPaused() && !socket.destroyed) {
      const nowMs = systemClock.monotonicMs();
      if (state === 'reading' && nowMs >= systemTurns.deadlineAt(nowMs)) {
        state = 'waiting';
        systemTurns.enqueue('step', { owner, run: resume });
        break;
      }
      state = 'reading';
      const slice = rest.subarray(0, sliceBytesOf(rest));
      rest = rest.subarray(slice.length);
      for (const parse of parsers) parse(slice);
    }
    // If the HTTP server paused the socket for backpressure, it will also resume it.
    if (rest.length > 0 && !socket.destroyed) socket.pause().unshift(rest);
  });
}

function sliceBytesOf(data: Buffer): number {
  let bytes = 0;
  for (let lines = 0; lines < linesPerSlice; lines++) {
    bytes = data.indexOf(lineFeed, bytes) + 1;
    if (bytes === 0) return data.length;
  }
  return bytes;
}
