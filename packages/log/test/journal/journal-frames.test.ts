/** Tests the journal's frame format: round trips, corrupt frames and forged frames. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import {
  encodeFrame,
  encodeHeader,
  firstFramePosition,
  readFrames,
  secretOf,
  type JournalEntry,
} from '../../src/journal/journal-frames.ts';

const secret = 'AbCdEfGhIjKlMnOpQrStUv';
const topicId = 'AAAAAAAAAAAAAAAAAAAAAA';

const entry: fc.Arbitrary<JournalEntry> = fc.record({
  name: fc.stringMatching(/^[\w.-]{1,20}-\d$/),
  topicId: fc.constantFrom(topicId, ''),
  from: fc.maxSafeNat(),
  to: fc.maxSafeNat(),
  batches: fc.uint8Array({ maxLength: 200 }),
});
const frames = fc.array(fc.array(entry, { maxLength: 5 }), { minLength: 1, maxLength: 6 });

function frameOf(entries: readonly JournalEntry[], number: number, of = secret): Uint8Array {
  const toWrite = entries.map(({ batches, ...rest }) => {
    return { ...rest, sizeBytes: batches.length, copyTo: (target: Uint8Array) => target.set(batches) };
  });
  return encodeFrame(of, { generation: 3, number, entries: toWrite });
}

function read(file: Buffer) {
  return readFrames(file, secret).map(({ number, entries }) => ({
    number,
    entries: entries.map(({ batches, ...rest }) => ({ ...rest, batches: [...batches] })),
  }));
}

test('frames round-trip, and a flipped bit loses only the frame that contains it', () => {
  fc.assert(
    fc.property(frames, fc.nat(), (written, anywhere) => {
      const parts = written.map((entries, number) => frameOf(entries, number));
      const file = Buffer.concat([encodeHeader(secret), ...parts]);
      assert.equal(secretOf(file), secret);
      const expected = written.map((entries, number) => {
        return { number, entries: entries.map(({ batches, ...rest }) => ({ ...rest, batches: [...batches] })) };
      });
      assert.deepEqual(read(file), expected);
      const position = firstFramePosition + (anywhere % (file.length - firstFramePosition));
      file[position] = (file[position] ?? 0) ^ 0x10;
      let end = firstFramePosition;
      const damaged = parts.findIndex((part) => (end += part.length) > position);
      assert.deepEqual(
        read(file),
        expected.filter(({ number }) => number !== damaged),
      );
    }),
  );
});

test('a frame forged inside a record is ignored, even if the enclosing frame is corrupt', () => {
  const forged = frameOf([{ name: 'orders-0', topicId, from: 0, to: 9, batches: Buffer.from('forged') }], 7, 'x'.repeat(22));
  const part = frameOf([{ name: 'mine-0', topicId, from: 0, to: 1, batches: forged }], 1);
  const file = Buffer.concat([encodeHeader(secret), part]);
  file[firstFramePosition + 4] = 0xff;
  assert.deepEqual(readFrames(file, secret), []);
});

test('arbitrary bytes are parsed without error and yield no frames', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 5_000 }), (bytes) => assert.deepEqual(readFrames(Buffer.from(bytes), secret), [])),
  );
  assert.equal(secretOf(new Uint8Array(0)), null);
});
