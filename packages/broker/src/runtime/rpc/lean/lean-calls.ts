/**
 * Opens and accepts lean streams: gRPC's request headers, response headers and status.
 *
 * The client works with any gRPC server. The server takes only connections that carry the lean transport's setting, and leaves
 * all others to grpc-js. Brokers of different releases therefore need no feature level to replicate.
 */
import { Buffer } from 'node:buffer';
import type { OnReadOpts } from 'node:net';
import type { Duplex } from 'node:stream';
import { status } from '@grpc/grpc-js';
import type { RpcHeaders, RpcStream, RpcStreamEvents } from '../rpc-network.ts';
import {
  clientPreface,
  FrameFlag,
  frameHeaderBytes,
  frameOf,
  FrameType,
  FramingError,
  openingFrames,
  Setting,
  streamId,
} from './frames.ts';
import { encodeHeaders } from './header-block.ts';
import { LeanStream, type LeanCodec } from './lean-stream.ts';

export interface LeanTarget {
  /** `host:port` */
  readonly address: string;
  /** Returns the connected socket, secured if necessary. `onread` may be passed to `net.connect`, or ignored. */
  readonly connect: (onread: OnReadOpts) => Promise<Duplex>;
}

/** The bytes that identify a lean client: the preface, a frame header and the first setting. */
export const greetingBytes = clientPreface.length + frameHeaderBytes + 6;

const contentType = { 'content-type': 'application/grpc' };
const responseHeaders = { ':status': '200', ...contentType };
/** Keeps a status within the size of a control frame, even if every character is percent-encoded. */
const maxStatusCharacters = 1_000;

export function openLeanStream<Out, In>(
  { address, connect }: LeanTarget,
  codec: LeanCodec<Out, In>,
  headers: RpcHeaders,
  events: RpcStreamEvents<In>,
): RpcStream<Out> {
  let isOpen = false;
  const stream = new LeanStream(codec, {
    onHeaders: (received, isEndOfStream) => {
      if (isEndOfStream || received[':status'] !== '200') return stream.abort(reasonOf(received));
      if (isOpen) throw new FramingError('the server has sent its headers twice');
      isOpen = true;
      events.onOpen?.();
    },
  });
  stream.events = events;
  const request = { ':method': 'POST', ':scheme': 'http', ':path': codec.path, ':authority': address };
  const requestFrame = headersFrame({ ...request, ...contentType, te: 'trailers', ...headers }, 0);
  connect(stream.onread).then(
    (socket) => stream.attach(socket, Buffer.concat([clientPreface, openingFrames, requestFrame])),
    (error: Error) => stream.abort(error.message),
  );
  return stream;
}

/** Whether a connection that starts with these bytes is from a lean client. Null if more bytes are needed to decide. */
export function isLeanGreeting(bytes: Buffer): boolean | null {
  const known = Math.min(bytes.length, clientPreface.length);
  if (clientPreface.compare(bytes, 0, known, 0, known) !== 0) return false;
  if (bytes.length < clientPreface.length + frameHeaderBytes) return null;
  const frame = bytes.subarray(clientPreface.length);
  if (frame[3] !== FrameType.settings || frame.readUIntBE(0, 3) < 6) return false;
  if (bytes.length < greetingBytes) return null;
  return frame.readUInt16BE(frameHeaderBytes) === Setting.leanTransport && frame.readUInt32BE(frameHeaderBytes + 2) === 1;
}

/** Serves a connection whose first bytes, `received`, are a lean greeting. */
export function acceptLeanStream<Out, In>(
  socket: Duplex,
  received: Buffer,
  codec: LeanCodec<Out, In>,
  handler: (stream: RpcStream<Out>, headers: RpcHeaders) => RpcStreamEvents<In>,
): RpcStream<Out> {
  let hasResponded = false;
  const respond = (): void => {
    if (!hasResponded) stream.writeFrame(headersFrame(responseHeaders, 0));
    hasResponded = true;
  };
  // The response headers precede the first message. A stream that its handler rejects gets only a status.
  const encode = (message: Out): readonly Uint8Array[] => {
    respond();
    return codec.encode(message);
  };
  const stream: LeanStream<Out, In> = new LeanStream(
    { ...codec, encode },
    {
      onHeaders: (headers, isEndOfStream) => {
        if (stream.events !== null || isEndOfStream) throw new FramingError('the client has sent trailers');
        if (headers[':path'] !== codec.path) throw new FramingError(`the lean transport serves only ${codec.path}`);
        stream.events = handler(stream, headers);
        respond();
      },
      trailers: (error) => headersFrame({ ...(hasResponded ? {} : responseHeaders), ...statusOf(error) }, FrameFlag.endStream),
    },
  );
  stream.attach(socket, openingFrames);
  stream.receive(received.subarray(clientPreface.length));
  return stream;
}

function headersFrame(headers: RpcHeaders, flags: number): Buffer {
  return frameOf(FrameType.headers, flags | FrameFlag.endHeaders, streamId, encodeHeaders(headers));
}

function statusOf(error: Error | null): RpcHeaders {
  if (error === null) return { 'grpc-status': String(status.OK) };
  // The round trip through UTF-8 replaces an unpaired surrogate, for which `encodeURI` would throw.
  const message = Buffer.from(error.message.slice(0, maxStatusCharacters)).toString();
  return { 'grpc-status': String(status.UNKNOWN), 'grpc-message': encodeURI(message) };
}

function reasonOf({ ':status': httpStatus = '200', 'grpc-status': code, 'grpc-message': message = '' }: RpcHeaders): string {
  if (httpStatus !== '200') return `the peer responded with HTTP status ${httpStatus}`;
  if (code === String(status.OK) || message === '') return 'the peer ended the stream';
  try {
    return decodeURIComponent(message);
  } catch {
    return message;
  }
}
