/**
 * Limits how much input Node's HTTP parser handles in one event-loop turn.
 *
 * Parsing costs about a microsecond for each header, chunk or pipelined request, and Node parses everything that has arrived on
 * all connections before it runs anything else. Each of those items ends a line, so the input is metered in lines. A connection
 * that sends more than an ordinary request's lines in one turn is paused, and such connections share a budget round-robin.
 */
import type { Socket } from 'node:net';

/** Enough for the headers and the small body of an ordinary request, which therefore never waits. */
const freeLinesPerTurn = 64;
const sharedLinesPerTurn = 4_096;
/** The parser cannot be stopped within a slice, not even by destroying the socket. */
const linesPerSlice = 128;
/** A request buffers this much of a body that its handler is not reading. Each chunk is an object, and may hold only one byte. */
const unreadBodyBytes = 256;
const lineFeed = 0x0a;

export class HttpReadPacing {
  /** The lines that each connection may still parse in this turn. One that is not listed has `freeLinesPerTurn`. */
  readonly #allowances = new Map<Socket, number>();
  /** The paused connections, in round-robin order. */
  readonly #waiting = new Set<Socket>();
  #isTurnScheduled = false;

  /** Takes over a socket's input. The HTTP server must already have attached its parser. */
  add(socket: Socket): void {
    const parsers = socket.listeners('data') as ((slice: Buffer) => void)[];
    socket.removeAllListeners('data');
    // A request takes its high-water mark from this property. The socket's own buffering does not use it.
    Object.defineProperty(socket, 'readableHighWaterMark', { value: unreadBodyBytes });
    socket.on('data', (data: Buffer) => this.#onData(socket, data, (slice) => parsers.forEach((parse) => parse(slice))));
    socket.once('close', () => this.#waiting.delete(socket));
  }

  #onData(socket: Socket, data: Buffer, parse: (slice: Buffer) => void): void {
    let allowance = this.#allowances.get(socket) ?? freeLinesPerTurn;
    // The HTTP server resumes a socket whenever a handler reads, even if the socket is waiting here.
    if (this.#waiting.has(socket)) allowance = 0;
    let rest = data;
    while (rest.length > 0 && allowance > 0 && !socket.isPaused() && !socket.destroyed) {
      const { bytes, lines } = measureLines(rest, Math.min(allowance, linesPerSlice));
      allowance -= lines;
      parse(rest.subarray(0, bytes));
      rest = rest.subarray(bytes);
    }
    this.#allowances.set(socket, allowance);
    this.#scheduleTurn();
    if (rest.length === 0 || socket.destroyed) return;
    // If the HTTP server paused the socket for backpressure, it will also resume it.
    if (!socket.isPaused()) this.#waiting.add(socket.pause());
    socket.unshift(rest);
  }

  #scheduleTurn(): void {
    if (this.#isTurnScheduled) return;
    this.#isTurnScheduled = true;
    setImmediate(() => this.#startTurn());
  }

  #startTurn(): void {
    this.#isTurnScheduled = false;
    this.#allowances.clear();
    if (this.#waiting.size === 0) return;
    const share = Math.max(linesPerSlice, Math.floor(sharedLinesPerTurn / this.#waiting.size));
    let linesLeft = sharedLinesPerTurn;
    for (const socket of this.#waiting) {
      if (linesLeft < share) break;
      linesLeft -= share;
      this.#waiting.delete(socket);
      this.#allowances.set(socket, share);
      socket.resume();
    }
    this.#scheduleTurn();
  }
}

/** Measures the first `maxLines` lines of `data`, or all of it if it has fewer. */
function measureLines(data: Buffer, maxLines: number): { readonly bytes: number; readonly lines: number } {
  let bytes = 0;
  for (let lines = 0; lines < maxLines; lines++) {
    bytes = data.indexOf(lineFeed, bytes) + 1;
    if (bytes === 0) return { bytes: data.length, lines };
  }
  return { bytes, lines: maxLines };
}
