/**
 * The HTTP/2 frames (RFC 9113) of a connection that carries exactly one gRPC stream.
 */
import { Buffer } from 'node:buffer';

export const FrameType = {
  data: 0,
  headers: 1,
  reset: 3,
  settings: 4,
  ping: 6,
  goAway: 7,
  windowUpdate: 8,
} as const;

export const FrameFlag = { endStream: 0x01, ack: 0x01, endHeaders: 0x04, padded: 0x08, priority: 0x20 } as const;

export const Setting = {
  headerTableSize: 1,
  enablePush: 2,
  initialWindowSize: 4,
  maxFrameSize: 5,
  /** Marks a connection of the lean transport. The id is private, and other HTTP/2 implementations must ignore it. */
  leanTransport: 0xf0da,
} as const;

/** The stream id of the frames that concern the whole connection. */
export const connectionId = 0;
/** The id of a client's first stream. */
export const streamId = 1;

export const frameHeaderBytes = 9;
/** A gRPC message starts with a compression flag and its length. */
export const messagePrefixBytes = 5;

export const defaultWindowBytes = 65_535;
export const maxWindowBytes = 0x7fff_ffff;
export const defaultFrameBytes = 16_384;
export const maxFrameBytes = 0xff_ffff;

/** The peer has violated HTTP/2 or gRPC, or has exceeded a limit. The connection is closed. */
export class FramingError extends Error {
  override readonly name = 'FramingError';
}

export const clientPreface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');

/**
 * The first frames of both ends. The frame size lets a push travel in one frame. The windows are as large as HTTP/2 allows,
 * because replication limits its unacknowledged bytes itself. Without a header table, header blocks have no shared state.
 */
export const openingFrames = Buffer.concat([
  settingsFrame([
    [Setting.leanTransport, 1],
    [Setting.headerTableSize, 0],
    [Setting.enablePush, 0],
    [Setting.initialWindowSize, maxWindowBytes],
    [Setting.maxFrameSize, maxFrameBytes],
  ]),
  windowUpdateFrame(connectionId, maxWindowBytes - defaultWindowBytes),
]);

export function frameOf(type: number, flags: number, stream: number, payload: Uint8Array = new Uint8Array(0)): Buffer {
  const frame = Buffer.allocUnsafe(frameHeaderBytes + payload.length);
  writeFrameHeader(frame, payload.length, type, flags, stream);
  frame.set(payload, frameHeaderBytes);
  return frame;
}

export function writeFrameHeader(target: Buffer, payloadBytes: number, type: number, flags: number, stream: number): void {
  target.writeUInt32BE(payloadBytes * 256 + type, 0);
  target[4] = flags;
  target.writeUInt32BE(stream, 5);
}

export function windowUpdateFrame(stream: number, incrementBytes: number): Buffer {
  const payload = Buffer.allocUnsafe(4);
  payload.writeUInt32BE(incrementBytes);
  return frameOf(FrameType.windowUpdate, 0, stream, payload);
}

export function settingsFrame(settings: readonly (readonly [id: number, value: number])[]): Buffer {
  const payload = Buffer.allocUnsafe(6 * settings.length);
  settings.forEach(([id, value], index) => {
    payload.writeUInt16BE(id, 6 * index);
    payload.writeUInt32BE(value, 6 * index + 2);
  });
  return frameOf(FrameType.settings, 0, connectionId, payload);
}

export function decodeSettings(payload: Buffer): Map<number, number> {
  if (payload.length % 6 !== 0) throw new FramingError(`a SETTINGS frame of ${payload.length} bytes has an incomplete setting`);
  const settings = new Map<number, number>();
  for (let at = 0; at < payload.length; at += 6) settings.set(payload.readUInt16BE(at), payload.readUInt32BE(at + 2));
  return settings;
}
