/** Tests the assembly of large frames, which get their own buffer before they are complete. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FrameReader } from '../../../src/core/net/frame-reader.ts';

function frameOf(sizeBytes: number, fill: string): Buffer {
  const frame = Buffer.alloc(4 + sizeBytes, fill);
  frame.writeInt32BE(sizeBytes);
  return frame;
}

test('large frames and the frames around them arrive whole, whatever the size of the reads', () => {
  const stream = Buffer.concat([frameOf(10, 'a'), frameOf(5_000_001, 'bcd'), frameOf(20, 'e'), frameOf(6_000_000, 'fg')]);
  for (const readBytes of [1_001, 65_536, 700_000, 4_500_000]) {
    const reader = new FrameReader(10_000_000);
    const received: Buffer[] = [];
    for (let at = 0; at < stream.length; at += readBytes) received.push(reader.push(stream.subarray(at, at + readBytes)));
    assert.ok(Buffer.concat(received).equals(stream), `reads of ${readBytes} bytes`);
    assert.equal(reader.bufferedBytes, 0);
  }
});

test('a reader frees only the chunks that it owns and has copied', () => {
  const stream = Buffer.concat([frameOf(10, 'a'), frameOf(300_000, 'bcd'), frameOf(20, 'e'), frameOf(200_000, 'fg')]);
  for (const ownsChunks of [true, false]) {
    const reader = new FrameReader(1_000_000, { ownsChunks });
    const chunks = [];
    for (let at = 0; at < stream.length; at += 100_000) chunks.push(Buffer.from(stream.subarray(at, at + 100_000)));
    const received = chunks.map((chunk) => reader.push(chunk));
    assert.ok(Buffer.concat(received).equals(stream));
    const freed = chunks.flatMap((chunk, index) => (chunk.length === 0 ? [index] : []));
    assert.deepEqual(freed, ownsChunks && 'transfer' in ArrayBuffer.prototype ? [1, 2, 3, 4] : []);
  }
});
