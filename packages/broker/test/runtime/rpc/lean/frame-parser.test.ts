/** Tests that the frame parser restores messages however they are framed and read, within bounded memory. */
import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { FrameParser } from '../../../../src/runtime/rpc/lean/frame-parser.ts';
import { FrameFlag, frameOf, FrameType, FramingError } from '../../../../src/runtime/rpc/lean/frames.ts';

const mib = 1024 * 1024;

function newParser(maxMessageBytes = 8 * mib) {
  const seen = { messages: [] as Buffer[], pings: 0, dataBytes: 0 };
  const parser = new FrameParser(
    {
      onMessage: (bytes) => void seen.messages.push(Buffer.from(bytes)),
      onControlFrame: () => {
        seen.pings++;
      },
      onDataFrameEnd: (payloadBytes) => void (seen.dataBytes += payloadBytes),
    },
    maxMessageBytes,
  );
  return { parser, seen };
}

function prefixOf(sizeBytes: number): Buffer {
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(sizeBytes, 1);
  return prefix;
}

const dataFrame = (...parts: Buffer[]): Buffer => frameOf(FrameType.data, 0, 1, Buffer.concat(parts));
const ping = frameOf(FrameType.ping, 0, 0, Buffer.alloc(8));

test('messages survive any division into frames and reads, with padding and control frames in between', () => {
  for (let seed = 1; seed <= 60; seed++) {
    const prng = new Prng(seed);
    const upTo = (limit: number): number => Math.floor(prng.float() * limit);
    const scale = [40, 3_000, 400_000][seed % 3] as number;
    const messages = Array.from({ length: 12 }, (_, i) => Buffer.alloc(upTo(scale), `message ${i} of seed ${seed};`));
    const content = Buffer.concat(messages.flatMap((message) => [prefixOf(message.length), message]));
    const frames: Buffer[] = [];
    const expected = { messages, pings: 0, dataBytes: 0 };
    for (let at = 0; at < content.length;) {
      const data = content.subarray(at, (at += upTo(seed % 2 === 0 ? 3 * scale : scale / 8)));
      const padding = upTo(256);
      const padded = Buffer.concat([Buffer.of(padding), data, Buffer.alloc(padding)]);
      const frame = prng.chance(0.3) ? frameOf(FrameType.data, FrameFlag.padded, 1, padded) : dataFrame(data);
      expected.dataBytes += frame.length - 9;
      frames.push(frame);
      if (prng.chance(0.2)) expected.pings += Math.sign(frames.push(ping));
    }
    const wire = Buffer.concat(frames);
    const { parser, seen } = newParser();
    for (let at = 0; at < wire.length;) {
      const count = wire.copy(parser.space(), 0, at, Math.min(wire.length, at + 1 + upTo(prng.chance(0.5) ? 12 : scale)));
      assert.ok(count > 0, 'the parser always has room for a read');
      parser.onRead(count);
      at += count;
      if (prng.chance(0.3)) parser.shrinkIfUnderused();
    }
    assert.deepEqual(seen, expected, `seed ${seed}`);
  }
});

test('a message of the maximum size is accepted, and the buffer shrinks again afterwards', () => {
  const { parser, seen } = newParser(8 * mib);
  const idleBytes = parser.bufferBytes;
  parser.feed(dataFrame(prefixOf(8 * mib), Buffer.alloc(8 * mib)));
  assert.equal(seen.messages[0]?.length, 8 * mib);
  assert.ok(parser.bufferBytes <= 9 * mib);
  for (let i = 0; i < 2; i++) {
    parser.shrinkIfUnderused();
    parser.feed(ping);
  }
  assert.equal(parser.bufferBytes, idleBytes);
});

test('a declared length allocates nothing before its bytes arrive', () => {
  const { parser } = newParser(8 * mib);
  const idleBytes = parser.bufferBytes;
  parser.feed(Buffer.concat([Buffer.of(0xff, 0xff, 0xff, 0, 0, 0, 0, 0, 1), prefixOf(8 * mib)]));
  assert.equal(parser.bufferBytes, idleBytes);
});

for (const [what, bytes, reason] of [
  ['a message above the limit', dataFrame(prefixOf(8 * mib + 1)), /8388609 bytes, and the limit is 8388608/],
  ['a compressed message', dataFrame(Buffer.of(1, 0, 0, 0, 0)), /compressed/],
  ['a control frame above 16 KiB', Buffer.of(0, 0x40, 1, FrameType.headers, 0, 0, 0, 0, 1), /16385 bytes/],
  ['data of another stream', frameOf(FrameType.data, 0, 3), /stream 3/],
  ['padding beyond its frame', frameOf(FrameType.data, FrameFlag.padded, 1, Buffer.of(1)), /padding/],
] as const) {
  test(`${what} is rejected`, () => {
    assert.throws(
      () => newParser().parser.feed(bytes),
      (error) => error instanceof FramingError && reason.test(error.message),
    );
  });
}
