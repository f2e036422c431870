/**
 * Splits the bytes of an HTTP/2 connection into gRPC messages and control frames, in one reused buffer.
 *
 * A message that arrives in one DATA frame is delivered where it was read. If it spans several, as all large messages from
 * grpc-js do, each payload is moved up to the previous one. The buffer grows only with bytes that have arrived, never with a
 * declared length, and at most to the largest message plus one read.
 */
import { Buffer } from 'node:buffer';
import {
  defaultFrameBytes,
  FrameFlag,
  frameHeaderBytes,
  FrameType,
  FramingError,
  messagePrefixBytes,
  streamId,
} from './frames.ts';

/** The buffers that the parser passes to these methods are overwritten after they return. */
export interface FrameListener {
  onMessage(bytes: Buffer): void;
  /** Called for every frame except DATA. */
  onControlFrame(type: number, flags: number, stream: number, payload: Buffer): void;
  /** Called after the last byte of a DATA frame. `payloadBytes` counts toward the flow control windows. */
  onDataFrameEnd(payloadBytes: number, isEndOfStream: boolean): void;
}

/** The buffer of an idle stream. It holds the largest control frame. */
const minBufferBytes = 64 * 1024;
/** A busy stream reads up to this much at once. */
const maxReadBytes = 1024 * 1024;
/** The largest frame other than DATA. The header blocks of gRPC take a few hundred bytes. */
const maxControlBytes = defaultFrameBytes;

export class FrameParser {
  readonly #listener: FrameListener;
  readonly #maxMessageBytes: number;
  #buffer = Buffer.allocUnsafeSlow(minBufferBytes);
  /** The buffer holds an incomplete message from its start to `#messageEnd`, and then unparsed bytes up to `#end`. */
  #messageEnd = 0;
  #end = 0;
  /** The DATA frame being received, if `#isInData`: its size and flags, and how much of its data and padding is still to come. */
  #isInData = false;
  #dataFrameBytes = 0;
  #dataFlags = 0;
  #dataLeft = 0;
  #paddingLeft = 0;
  /** The most that the buffer has held since `shrinkIfUnderused` was last called. */
  #peakBytes = 0;
  #shouldShrink = false;

  constructor(listener: FrameListener, maxMessageBytes: number) {
    this.#listener = listener;
    this.#maxMessageBytes = maxMessageBytes;
  }

  get bufferBytes(): number {
    return this.#buffer.length;
  }

  /** Returns the buffer's free part, which is never empty. Read into it, and then call `onRead`. */
  space(): Buffer {
    return this.#end === 0 ? this.#buffer : this.#buffer.subarray(this.#end);
  }

  /** Parses bytes that were read elsewhere. Throws FramingError. */
  feed(chunk: Buffer): void {
    for (let at = 0; at < chunk.length;) {
      const count = chunk.copy(this.#buffer, this.#end, at);
      at += count;
      this.onRead(count);
    }
  }

  /** Parses `count` bytes that were read into `space()`. Throws FramingError, after which the parser must not be used. */
  onRead(count: number): void {
    const buffer = this.#buffer;
    const end = this.#end + count;
    let messageStart = 0;
    let messageEnd = this.#messageEnd;
    let at = messageEnd;
    for (;;) {
      if (!this.#isInData) {
        const next = this.#parseFrame(at, end);
        if (next === at) break;
        at = next;
        continue;
      }
      const dataBytes = Math.min(this.#dataLeft, end - at);
      if (messageStart === messageEnd) messageStart = messageEnd = at;
      else if (messageEnd < at) buffer.copyWithin(messageEnd, at, at + dataBytes);
      messageEnd += dataBytes;
      messageStart = this.#deliverMessages(messageStart, messageEnd);
      const paddingBytes = Math.min(this.#paddingLeft, end - at - dataBytes);
      at += dataBytes + paddingBytes;
      this.#dataLeft -= dataBytes;
      this.#paddingLeft -= paddingBytes;
      if (this.#dataLeft + this.#paddingLeft > 0) break;
      this.#isInData = false;
      this.#listener.onDataFrameEnd(this.#dataFrameBytes, (this.#dataFlags & FrameFlag.endStream) !== 0);
    }
    this.#messageEnd = messageEnd - messageStart;
    this.#end = this.#messageEnd + end - at;
    this.#peakBytes = Math.max(this.#peakBytes, end);
    const target = this.#nextBuffer(end === buffer.length);
    if (messageStart < messageEnd && (messageStart > 0 || target !== buffer)) buffer.copy(target, 0, messageStart, messageEnd);
    if (at < end) buffer.copy(target, this.#messageEnd, at, end);
    this.#buffer = target;
  }

  /** Call this regularly. A buffer that was mostly empty since the last call is replaced after the next read. */
  shrinkIfUnderused(): void {
    this.#shouldShrink = this.#buffer.length > minBufferBytes && this.#peakBytes < this.#buffer.length / 4;
    this.#peakBytes = 0;
  }

  /** Parses a control frame, or the header of a DATA frame. Returns the position after it, or `start` if it is incomplete. */
  #parseFrame(start: number, end: number): number {
    if (end - start < frameHeaderBytes) return start;
    const buffer = this.#buffer;
    const payloadBytes = buffer.readUInt32BE(start) >>> 8;
    const type = buffer[start + 3] as number;
    const flags = buffer[start + 4] as number;
    const stream = buffer.readUInt32BE(start + 5) & 0x7fff_ffff;
    const payloadStart = start + frameHeaderBytes;
    if (type !== FrameType.data) {
      if (payloadBytes > maxControlBytes)
        throw new FramingError(`a frame of type ${type} has ${payloadBytes} bytes, and the limit is ${maxControlBytes}`);
      if (end - payloadStart < payloadBytes) return start;
      this.#listener.onControlFrame(type, flags, stream, buffer.subarray(payloadStart, payloadStart + payloadBytes));
      return payloadStart + payloadBytes;
    }
    if (stream !== streamId) throw new FramingError(`a DATA frame belongs to stream ${stream}, which is not open`);
    const padLengthBytes = (flags & FrameFlag.padded) === 0 ? 0 : 1;
    if (end - payloadStart < padLengthBytes) return start;
    this.#paddingLeft = padLengthBytes === 0 ? 0 : (buffer[payloadStart] as number);
    this.#dataLeft = payloadBytes - padLengthBytes - this.#paddingLeft;
    if (this.#dataLeft < 0) throw new FramingError('the padding of a DATA frame is longer than the frame');
    this.#isInData = true;
    this.#dataFrameBytes = payloadBytes;
    this.#dataFlags = flags;
    return payloadStart + padLengthBytes;
  }

  /** Delivers the complete messages in the range, and returns the start of the rest. */
  #deliverMessages(start: number, end: number): number {
    const buffer = this.#buffer;
    while (end - start >= messagePrefixBytes) {
      if (buffer[start] !== 0) throw new FramingError('a message is compressed, although no compression was offered');
      const sizeBytes = buffer.readUInt32BE(start + 1);
      if (sizeBytes > this.#maxMessageBytes)
        throw new FramingError(`a message has ${sizeBytes} bytes, and the limit is ${this.#maxMessageBytes}`);
      const next = start + messagePrefixBytes + sizeBytes;
      if (next > end) break;
      this.#listener.onMessage(buffer.subarray(start + messagePrefixBytes, next));
      start = next;
    }
    return start;
  }

  /** Returns the buffer for the next read, which must also hold the `#end` bytes that are left from this one. */
  #nextBuffer(wasFull: boolean): Buffer<ArrayBuffer> {
    const { length } = this.#buffer;
    if (wasFull && (length < maxReadBytes || this.#end > length / 2)) {
      const grownBytes = Math.min(2 * length, this.#maxMessageBytes + maxReadBytes);
      if (grownBytes > length) return Buffer.allocUnsafeSlow(grownBytes);
    }
    if (!this.#shouldShrink || this.#end > minBufferBytes / 2) return this.#buffer;
    this.#shouldShrink = false;
    return Buffer.allocUnsafeSlow(minBufferBytes);
  }
}
