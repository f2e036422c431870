/**
 * Writes one stream's gRPC messages to a socket as DATA frames, within the peer's flow control windows and frame size.
 */
import { Buffer } from 'node:buffer';
import type { Writable } from 'node:stream';
import {
  connectionId,
  defaultFrameBytes,
  defaultWindowBytes,
  FrameFlag,
  frameHeaderBytes,
  frameOf,
  FrameType,
  FramingError,
  maxFrameBytes,
  maxWindowBytes,
  messagePrefixBytes,
  Setting,
  streamId,
  writeFrameHeader,
} from './frames.ts';

const headBytes = frameHeaderBytes + messagePrefixBytes;
/** A message up to this size is copied into one buffer with its frame headers, which is cheaper than writing several buffers. */
const maxCopiedBytes = 2_048;

export class FrameSender {
  /** Null while the client is connecting. */
  #socket: Writable | null = null;
  #connectionWindow = defaultWindowBytes;
  #streamWindow = defaultWindowBytes;
  #initialWindow = defaultWindowBytes;
  #frameBytes = defaultFrameBytes;
  /** The messages, with their prefixes, that wait for the connection or for a window. The first may be partly sent. */
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  /** The frame that ends the stream, until the waiting messages have been sent. */
  #lastFrame: Buffer | null = null;

  get waitingMessages(): number {
    return this.#waiting.length;
  }

  /** The bytes that the operating system has not accepted yet. */
  get unsentBytes(): number {
    return this.#waitingBytes + (this.#socket?.writableLength ?? 0);
  }

  attach(socket: Writable): void {
    this.#socket = socket;
    this.#sendWaiting();
  }

  /** Sends a message of `sizeBytes` that is given in pieces. They must not be modified afterwards. */
  send(pieces: readonly Uint8Array[], sizeBytes: number): void {
    const socket = this.#socket;
    const payloadBytes = messagePrefixBytes + sizeBytes;
    const isCopied = sizeBytes <= maxCopiedBytes;
    const head = Buffer.allocUnsafe(isCopied ? headBytes + sizeBytes : headBytes);
    head[frameHeaderBytes] = 0;
    head.writeUInt32BE(sizeBytes, frameHeaderBytes + 1);
    if (socket === null || this.#waiting.length > 0 || payloadBytes > this.#roomBytes()) {
      this.#waiting.push(Buffer.concat([head.subarray(frameHeaderBytes, headBytes), ...pieces]));
      this.#waitingBytes += payloadBytes;
      return this.#sendWaiting();
    }
    this.#beginFrame(head, payloadBytes);
    if (!isCopied) return writeTogether(socket, head, pieces);
    let at = headBytes;
    for (const piece of pieces) {
      head.set(piece, at);
      at += piece.length;
    }
    socket.write(head);
  }

  /** Ends the stream after the waiting messages. A server passes its trailers. */
  end(lastFrame: Buffer = frameOf(FrameType.data, FrameFlag.endStream, streamId)): void {
    this.#lastFrame = lastFrame;
    this.#sendWaiting();
  }

  dropWaiting(): void {
    this.#waiting = [];
    this.#waitingBytes = 0;
  }

  /** Throws FramingError. */
  onSettings(settings: ReadonlyMap<number, number>): void {
    const frameBytes = settings.get(Setting.maxFrameSize) ?? this.#frameBytes;
    if (frameBytes < defaultFrameBytes || frameBytes > maxFrameBytes) throw new FramingError(`invalid frame size ${frameBytes}`);
    this.#frameBytes = frameBytes;
    const initialWindow = settings.get(Setting.initialWindowSize) ?? this.#initialWindow;
    const changeBytes = initialWindow - this.#initialWindow;
    this.#initialWindow = initialWindow;
    this.onWindowUpdate(streamId, changeBytes);
  }

  /** Throws FramingError. */
  onWindowUpdate(stream: number, incrementBytes: number): void {
    if (stream === connectionId) this.#connectionWindow += incrementBytes;
    else this.#streamWindow += incrementBytes;
    if (Math.max(this.#connectionWindow, this.#streamWindow) > maxWindowBytes)
      throw new FramingError(`a flow control window exceeds ${maxWindowBytes} bytes`);
    this.#sendWaiting();
  }

  #roomBytes(): number {
    return Math.min(this.#connectionWindow, this.#streamWindow, this.#frameBytes);
  }

  #beginFrame(head: Buffer, payloadBytes: number): void {
    writeFrameHeader(head, payloadBytes, FrameType.data, 0, streamId);
    this.#connectionWindow -= payloadBytes;
    this.#streamWindow -= payloadBytes;
  }

  #sendWaiting(): void {
    const socket = this.#socket;
    if (socket === null) return;
    for (let next = this.#waiting[0]; next !== undefined && this.#roomBytes() > 0; next = this.#waiting[0]) {
      const payload = next.subarray(0, this.#roomBytes());
      if (payload.length === next.length) this.#waiting.shift();
      else this.#waiting[0] = next.subarray(payload.length);
      this.#waitingBytes -= payload.length;
      const head = Buffer.allocUnsafe(frameHeaderBytes);
      this.#beginFrame(head, payload.length);
      writeTogether(socket, head, [payload]);
    }
    if (this.#lastFrame === null || this.#waiting.length > 0) return;
    socket.write(this.#lastFrame);
    this.#lastFrame = null;
  }
}

/** Writes the buffers with one system call. */
function writeTogether(socket: Writable, head: Buffer, pieces: readonly Uint8Array[]): void {
  socket.cork();
  socket.write(head);
  for (const piece of pieces) socket.write(piece);
  socket.uncork();
}
