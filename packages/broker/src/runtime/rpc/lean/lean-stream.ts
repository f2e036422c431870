/**
 * One end of a bidirectional gRPC stream that has a connection to itself. It replies to control frames, detects a silent peer,
 * and ends the stream exactly once. `lean-calls.ts` opens and accepts such streams. See decision 0031.
 */
import { Buffer } from 'node:buffer';
import type { OnReadOpts } from 'node:net';
import type { Duplex } from 'node:stream';
import { beginWork, endWork } from '@jackdaw/base';
import { keepaliveTimeMs, keepaliveTimeoutMs, maxMessageBytes } from '../channel-options.ts';
import { isConnectionRefused, type RpcHeaders, type RpcStream, type RpcStreamEvents } from '../rpc-network.ts';
import { FrameParser } from './frame-parser.ts';
import { FrameSender } from './frame-sender.ts';
import {
  connectionId,
  decodeSettings,
  FrameFlag,
  frameOf,
  FrameType,
  FramingError,
  streamId,
  windowUpdateFrame,
} from './frames.ts';
import { decodeHeaders } from './header-block.ts';

export interface LeanCodec<Out, In> {
  readonly path: string;
  /** Returns the message in pieces, which are sent without copying. */
  encode(message: Out): readonly Uint8Array[];
  /** The bytes are overwritten once `onMessage` has returned. */
  decode(bytes: Buffer): In;
}

/** What differs between the client's end and the server's. */
export interface StreamSide {
  /** Throws FramingError if the headers are not expected. */
  onHeaders(headers: RpcHeaders, isEndOfStream: boolean): void;
  /** Returns the server's last frame, with the call's status. A client has none. */
  readonly trailers?: (error: Error | null) => Buffer;
}

/** `write` asks the caller to wait once this much is unsent. */
const highWaterBytes = 4 * 1024 * 1024;
/** The peer's flow control windows are refilled each time it has sent this many bytes. */
const windowUpdateBytes = 256 * 1024 * 1024;
/** The limit on unsent replies to PING and SETTINGS, for a peer that sends those without reading (CVE-2019-9512). */
const maxUnsentAcks = 1_000;
/** Silence is counted in ticks instead of elapsed time, so that a pause of this process does not count against the peer. */
const tickMs = 1_000;
/** How long a server waits for the client to close. Closing first could reset the connection and discard the trailers. */
const lingerMs = 1_000;

const pingFrame = frameOf(FrameType.ping, 0, connectionId, Buffer.alloc(8));
const endedByPeer = 'the peer ended the stream';

export class LeanStream<Out, In> implements RpcStream<Out> {
  /** A server sets these once the request's headers have arrived. */
  events: RpcStreamEvents<In> | null = null;
  readonly #codec: LeanCodec<Out, In>;
  readonly #side: StreamSide;
  readonly #parser: FrameParser;
  readonly #sender = new FrameSender();
  #socket: Duplex | null = null;
  #ticker: NodeJS.Timeout | undefined;
  #ticks = 0;
  #silentTicks = 0;
  #unsentAcks = 0;
  #bytesSinceWindowUpdate = 0;
  #needsDrain = false;
  #isWritable = true;
  #isOver = false;

  constructor(codec: LeanCodec<Out, In>, side: StreamSide) {
    this.#codec = codec;
    this.#side = side;
    this.#parser = new FrameParser(
      {
        onMessage: (bytes) => this.#onMessage(bytes),
        onControlFrame: (type, flags, stream, payload) => this.#onControlFrame(type, flags, stream, payload),
        onDataFrameEnd: (payloadBytes, isEndOfStream) => this.#onDataFrameEnd(payloadBytes, isEndOfStream),
      },
      maxMessageBytes,
    );
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  get queuedMessages(): number {
    return this.#sender.waitingMessages;
  }

  /** The `onread` option for a plaintext socket, which then reads straight into the parser's buffer. */
  get onread(): OnReadOpts {
    return {
      buffer: () => this.#parser.space(),
      callback: (count, space) => {
        this.receive(count);
        if (count < space.length) return true;
        // The read filled the buffer, so Node would read again, up to 32 times in this event-loop turn. Pause the socket until
        // the next turn to let other work run.
        setImmediate(() => this.#socket?.resume());
        return false;
      },
    };
  }

  /** Takes over a connected socket, and sends `firstFrames` ahead of any message. */
  attach(socket: Duplex, firstFrames: Buffer): void {
    socket.on('error', (error) => this.abort(error.message));
    if (this.#isOver) return void socket.destroy();
    if (socket.destroyed) return this.abort('the connection was closed');
    this.#socket = socket;
    socket.on('data', (chunk: Buffer) => this.receive(chunk));
    socket.on('drain', () => this.#checkDrained());
    for (const event of ['end', 'close']) socket.on(event, () => this.abort('the peer or its connection is gone'));
    socket.write(firstFrames);
    this.#sender.attach(socket);
    this.#ticker = setInterval(() => this.#tick(), tickMs).unref();
  }

  /** Parses a chunk, or a number of bytes that were read into the parser's buffer. */
  receive(input: Buffer | number): void {
    if (this.#isOver) return;
    this.#silentTicks = 0;
    const outer = beginWork(this.#codec.path);
    try {
      if (typeof input === 'number') this.#parser.onRead(input);
      else this.#parser.feed(input);
    } catch (error) {
      if (!(error instanceof FramingError)) throw error;
      this.cancel(error);
    } finally {
      endWork(outer);
    }
  }

  write(message: Out): boolean {
    if (!this.#isWritable) return false;
    const pieces = this.#codec.encode(message);
    let sizeBytes = 0;
    for (const piece of pieces) sizeBytes += piece.length;
    this.#sender.send(pieces, sizeBytes);
    this.#needsDrain ||= this.#sender.unsentBytes >= highWaterBytes;
    return !this.#needsDrain;
  }

  /** Sends a frame that is not subject to flow control. */
  writeFrame(frame: Buffer): void {
    if (!this.#isOver) this.#socket?.write(frame);
  }

  end(): void {
    if (this.#side.trailers !== undefined) return this.#finish('the stream was ended', this.#side.trailers(null));
    if (this.#isWritable) this.#sender.end();
    this.#isWritable = false;
  }

  cancel(error: Error = new Error('the stream was cancelled')): void {
    this.#finish(error.message, this.#side.trailers?.(error) ?? null);
  }

  /** Ends the stream without notifying the peer, which has failed or has ended it already. */
  abort(reason: string): void {
    this.#finish(reason, null);
  }

  #finish(reason: string, trailers: Buffer | null): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#isWritable = false;
    this.#sender.dropWaiting();
    clearInterval(this.#ticker);
    const socket = this.#socket;
    if (socket !== null && trailers !== null) {
      socket.end(trailers);
      const timer = setTimeout(() => socket.destroy(), lingerMs).unref();
      socket.once('close', () => clearTimeout(timer));
    } else socket?.destroy();
    process.nextTick(() => this.events?.onEnd({ reason, isRefused: isConnectionRefused(reason) }));
  }

  /**
   * Aborts the stream if the peer has been silent for too long, and sends keepalive pings. It pings even while data arrives,
   * because a peer that is sending a large message hears nothing else from this end (F2).
   */
  #tick(): void {
    const silenceMs = ++this.#silentTicks * tickMs;
    if (silenceMs >= keepaliveTimeMs + keepaliveTimeoutMs) return this.abort(`the peer has sent nothing for ${silenceMs} ms`);
    if ((++this.#ticks * tickMs) % keepaliveTimeMs !== 0) return;
    this.writeFrame(pingFrame);
    this.#parser.shrinkIfUnderused();
  }

  #checkDrained(): void {
    if (!this.#needsDrain || !this.#isWritable || this.#sender.unsentBytes >= highWaterBytes) return;
    this.#needsDrain = false;
    this.events?.onDrain?.();
  }

  #onMessage(bytes: Buffer): void {
    if (this.#isOver) return;
    if (this.events === null) throw new FramingError('a message has arrived before the headers');
    let message: In;
    try {
      message = this.#codec.decode(bytes);
    } catch (cause) {
      throw new FramingError(`a message cannot be decoded: ${cause instanceof Error ? cause.message : String(cause)}`, { cause });
    }
    this.events.onMessage(message);
  }

  #onDataFrameEnd(payloadBytes: number, isEndOfStream: boolean): void {
    if (isEndOfStream) return this.#finish(endedByPeer, this.#side.trailers?.(null) ?? null);
    this.#bytesSinceWindowUpdate += payloadBytes;
    if (this.#bytesSinceWindowUpdate < windowUpdateBytes) return;
    for (const stream of [connectionId, streamId]) this.writeFrame(windowUpdateFrame(stream, this.#bytesSinceWindowUpdate));
    this.#bytesSinceWindowUpdate = 0;
  }

  #onControlFrame(type: number, flags: number, stream: number, payload: Buffer): void {
    if (this.#isOver) return;
    if (stream > streamId) throw new FramingError(`a frame belongs to stream ${stream}, but this connection carries only one`);
    const isAck = (flags & FrameFlag.ack) !== 0;
    if (type === FrameType.headers)
      this.#side.onHeaders(decodeHeaders(headerBlockOf(flags, payload)), (flags & FrameFlag.endStream) !== 0);
    else if (type === FrameType.ping && !isAck) this.#acknowledge(type, payload);
    else if (type === FrameType.settings && !isAck) {
      this.#sender.onSettings(decodeSettings(payload));
      this.#acknowledge(type);
    } else if (type === FrameType.windowUpdate) this.#sender.onWindowUpdate(stream, fieldOf(payload, 0));
    else if (type === FrameType.reset) this.abort(`the peer reset the stream with HTTP/2 error ${fieldOf(payload, 0)}`);
    else if (type === FrameType.goAway) {
      // A graceful GOAWAY lets the streams that the peer has accepted run to their end.
      const [lastAcceptedStream, errorCode] = [fieldOf(payload, 0), fieldOf(payload, 4)];
      if (errorCode !== 0 || lastAcceptedStream < streamId) this.abort(`the peer is closing with HTTP/2 error ${errorCode}`);
    }
    this.#checkDrained();
  }

  #acknowledge(type: number, payload?: Buffer): void {
    if (++this.#unsentAcks > maxUnsentAcks) throw new FramingError(`the peer has not read ${maxUnsentAcks} acknowledgements`);
    this.#socket?.write(frameOf(type, FrameFlag.ack, connectionId, payload), () => this.#unsentAcks--);
  }
}

/** Reads a 31-bit field of a control frame. */
function fieldOf(payload: Buffer, start: number): number {
  if (payload.length < start + 4) throw new FramingError('a control frame is truncated');
  return payload.readUInt32BE(start) & 0x7fff_ffff;
}

/** Returns the payload of a HEADERS frame without its padding and priority. */
function headerBlockOf(flags: number, payload: Buffer): Buffer {
  if ((flags & FrameFlag.endHeaders) === 0) throw new FramingError('a header block does not fit in one frame');
  const isPadded = (flags & FrameFlag.padded) !== 0;
  const start = (isPadded ? 1 : 0) + ((flags & FrameFlag.priority) === 0 ? 0 : 5);
  const end = payload.length - (isPadded ? (payload[0] ?? 0) : 0);
  if (end < start) throw new FramingError('the padding of a HEADERS frame is longer than the frame');
  return payload.subarray(start, end);
}
