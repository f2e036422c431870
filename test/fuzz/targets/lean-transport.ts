/**
 * Fuzzes the lean transport of the replication stream: its frame parser alone, and both ends of a connection (F14).
 */
import { Duplex } from 'node:stream';
import type * as FrameParserModule from '../../../packages/broker/src/runtime/rpc/lean/frame-parser.ts';
import type * as FramesModule from '../../../packages/broker/src/runtime/rpc/lean/frames.ts';
import type * as HeaderBlockModule from '../../../packages/broker/src/runtime/rpc/lean/header-block.ts';
import type * as LeanCallsModule from '../../../packages/broker/src/runtime/rpc/lean/lean-calls.ts';
import { expect, type Outcome, type Target } from '../engine/target.ts';
import { internal } from '../internals.ts';

const { FrameParser } = await internal<typeof FrameParserModule>('broker/runtime/rpc/lean/frame-parser');
const { clientPreface, FrameFlag, frameOf, FrameType, FramingError, openingFrames, windowUpdateFrame } =
  await internal<typeof FramesModule>('broker/runtime/rpc/lean/frames');
const { encodeHeaders } = await internal<typeof HeaderBlockModule>('broker/runtime/rpc/lean/header-block');
const { acceptLeanStream, openLeanStream } = await internal<typeof LeanCallsModule>('broker/runtime/rpc/lean/lean-calls');

const maxMessageBytes = 1_000;
const codec = {
  path: '/fuzz',
  encode: (message: Buffer): Buffer[] => [message],
  decode: (bytes: Buffer): Buffer => Buffer.from(bytes),
};

/** Returns everything that the parser reports when it gets the input in reads of `readBytes`. */
function parse(input: Buffer, readBytes: number): string[] {
  const reports: string[] = [];
  const parser = new FrameParser(
    {
      onMessage: (bytes) => void reports.push(`message ${bytes.toString('hex')}`),
      onControlFrame: (type, flags, stream, payload) =>
        void reports.push(`${type} ${flags} ${stream} ${payload.toString('hex')}`),
      onDataFrameEnd: (payloadBytes, isEndOfStream) => void reports.push(`data ${payloadBytes} ${isEndOfStream}`),
    },
    maxMessageBytes,
  );
  try {
    for (let at = 0; at < input.length; at += readBytes) parser.feed(input.subarray(at, at + readBytes));
  } catch (error) {
    if (!(error instanceof FramingError)) throw error;
    reports.push(`error ${error.message}`);
  }
  return reports;
}

function parseInAnyReads(input: Uint8Array): Outcome {
  const bytes = Buffer.from(input);
  const whole = parse(bytes, bytes.length);
  for (const readBytes of [1, 23]) {
    expect(parse(bytes, readBytes).join() === whole.join(), `reads of ${readBytes} bytes give another result than one read`);
  }
  return whole.at(-1)?.startsWith('error') === true ? 'refused' : 'accepted';
}

/** Sends the input to a server and to a client, which both echo its messages. */
async function converse(input: Uint8Array): Promise<Outcome> {
  let outcome: Outcome = 'refused';
  for (const isServer of [true, false]) {
    const socket = new Duplex({ read: () => undefined, write: (_chunk, _encoding, done) => done() });
    let [streams, ends] = [isServer ? 0 : 1, 0];
    let stream: { write(message: Buffer): boolean; cancel(): void };
    const events = {
      onMessage: (message: Buffer): void => {
        expect(ends === 0, 'a message was delivered after the end');
        outcome = 'accepted';
        stream.write(message);
      },
      onEnd: (): void => {
        ends++;
      },
    };
    if (isServer) stream = acceptLeanStream(socket, clientPreface, codec, () => (streams++, events));
    else stream = openLeanStream({ address: 'leader:1', connect: () => Promise.resolve(socket) }, codec, {}, events);
    await Promise.resolve();
    socket.emit('data', Buffer.from(input));
    stream.cancel();
    socket.destroy();
    await new Promise((resolve) => process.nextTick(resolve));
    expect(streams <= 1 && ends === streams, `${streams} streams got ${ends} end events`);
  }
  return outcome;
}

function seeds(): Buffer[] {
  const headers = (block: Uint8Array, flags = 0): Buffer => frameOf(FrameType.headers, FrameFlag.endHeaders | flags, 1, block);
  const opening = [openingFrames, headers(encodeHeaders({ ':path': codec.path, ':status': '200' }))];
  const message = Buffer.of(0, 0, 0, 0, 4, 1, 2, 3, 4);
  const data = (payload: Uint8Array, flags = 0): Buffer => frameOf(FrameType.data, flags, 1, payload);
  const ping = frameOf(FrameType.ping, 0, 0, Buffer.alloc(8));
  // A table size update, an indexed field, and a field with a Huffman-coded value.
  const compressed = Buffer.of(0x20, 0x88, 0x5f, 0x83, 0x1d, 0x75, 0xd0);
  return [
    [data(Buffer.concat([message, message])), data(Buffer.alloc(0), FrameFlag.endStream)],
    [data(message.subarray(0, 3)), ping, data(Buffer.of(2, ...message.subarray(3), 0, 0), FrameFlag.padded)],
    [windowUpdateFrame(1, 0), data(message), headers(encodeHeaders({ 'grpc-message': 'a%20b' }), FrameFlag.endStream)],
    [data(message), headers(compressed, FrameFlag.endStream)],
    [frameOf(FrameType.goAway, 0, 0, Buffer.of(0, 0, 0, 1, 0, 0, 0, 0)), frameOf(FrameType.reset, 0, 1, Buffer.alloc(4))],
  ].map((frames) => Buffer.concat([...opening, ...frames]));
}

const allocation = { fixedBytes: 4 * 1_048_576, bytesPerInputByte: 2_048 };

export const leanTransportTargets: readonly Target[] = [
  {
    name: 'lean-frames',
    what: 'HTTP/2 frames, through FrameParser in reads of several sizes',
    seeds,
    run: parseInAnyReads,
    allocation,
  },
  { name: 'lean-connection', what: "a peer's frames, through both ends of a lean stream", seeds, run: converse, allocation },
];
