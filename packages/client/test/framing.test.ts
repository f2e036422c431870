/**
 * Tests decoding frames from a stream that is split at arbitrary positions.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { FrameDecoder, maxFrameBytes } from '../src/framing.ts';

function frameOf(body: Uint8Array): Buffer {
  const frame = Buffer.alloc(4 + body.length);
  frame.writeInt32BE(body.length);
  frame.set(body, 4);
  return frame;
}

test('the same frames are decoded regardless of how the stream is split', async () => {
  const bodies = fc.array(fc.uint8Array({ maxLength: 40 }), { maxLength: 8 });
  await fc.assert(
    fc.property(bodies, fc.array(fc.integer({ min: 1, max: 30 }), { minLength: 1, maxLength: 20 }), (frames, cuts) => {
      const stream = Buffer.concat(frames.map(frameOf));
      const decoder = new FrameDecoder('test');
      const out: Buffer[] = [];
      for (let at = 0, i = 0; at < stream.length; i++) {
        const end = at + (cuts[i % cuts.length] as number);
        out.push(...decoder.push(stream.subarray(at, end)));
        at = end;
      }
      assert.deepEqual(
        out.map((frame) => frame.toString('hex')),
        frames.map((body) => Buffer.from(body).toString('hex')),
      );
    }),
  );
});

test('a frame within a single chunk is not copied', () => {
  const chunk = frameOf(Buffer.from('hello'));
  const [frame] = new FrameDecoder('test').push(chunk);
  assert.equal(frame?.buffer, chunk.buffer);
});

test('an oversized frame length is rejected before anything is buffered', () => {
  const tooLong = Buffer.alloc(4);
  tooLong.writeInt32BE(maxFrameBytes + 1);
  assert.throws(() => new FrameDecoder('h:1').push(tooLong), /h:1 sent a frame/);
  assert.throws(() => new FrameDecoder('h:1').push(Buffer.from('HTTP/1.1 400')), /does not speak Kafka/);
});

test('the buffer of a large frame grows with the bytes that arrive', () => {
  const body = Buffer.alloc(70 << 20, 'a pattern of 23 letters');
  const stream = frameOf(body);
  const decoder = new FrameDecoder('test');
  const before = process.memoryUsage().arrayBuffers;
  assert.deepEqual([...decoder.push(stream.subarray(0, 5)), ...decoder.push(stream.subarray(5, 6))], []);
  const allocated = process.memoryUsage().arrayBuffers - before;
  assert.ok(allocated < 5 << 20, `${allocated} bytes`);
  const frames: Buffer[] = [];
  for (let at = 6; at < stream.length; at += 65_536) frames.push(...decoder.push(stream.subarray(at, at + 65_536)));
  assert.equal(frames.length, 1);
  assert.ok(frames[0]?.equals(body));
});
