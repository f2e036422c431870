/** Tests that every record that the gateway can write can also be read back through it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StoredSchema } from '@jackdaw/schemas';
import { DataConverter } from '../src/index.ts';

const converter = new DataConverter('full');
const fields = 'bytes image = 1; repeated int32 numbers = 2; M inner = 3; map<int32, M> named = 4; repeated double wide = 5;';
const schema: StoredSchema = { id: 1, type: 'PROTOBUF', text: `syntax = "proto3"; message M { ${fields} }`, references: [] };

const write = (value: object) => converter.convert({ schema, to: 'write', bytes: Buffer.from(JSON.stringify(value)) });
const read = (bytes: Uint8Array) => converter.convert({ schema, to: 'read', bytes });

function field(id: number, content: Buffer): Buffer {
  const { length } = content;
  return Buffer.concat([Buffer.of(id * 8 + 2, (length & 127) | 128, ((length >> 7) & 127) | 128, length >> 14), content]);
}

test('a large Protobuf record with a short list of numbers is written and read', () => {
  const image = Buffer.alloc(1_400_000, 1).toString('base64');
  const { bytes, problem } = read(write({ image, numbers: [1, 2] })?.bytes ?? assert.fail('not written')) ?? assert.fail();
  assert.equal(problem, '');
  assert.deepEqual(JSON.parse(Buffer.from(bytes ?? []).toString()), { image, numbers: [1, 2], named: {}, wide: [] });
});

test('too many packed numbers are rejected, also in nested messages and maps', () => {
  const numbers = field(2, Buffer.alloc(1_400_000, 1));
  for (const message of [numbers, field(3, numbers), field(4, field(2, numbers))]) {
    assert.match(read(Buffer.concat([Buffer.of(0, 0, 0, 0, 1, 0), message]))?.problem ?? '', /more than 1300000 numbers/);
  }
});

test('a record that could not be read is not written', () => {
  assert.match(
    write({ wide: Array.from({ length: 300_000 }, () => 1) })?.problem ?? '',
    /could not be read over HTTP: it has 24/,
  );
});

test('writing a sparse Protobuf record does not spell out its defaults', () => {
  // With their defaults, these messages have more JSON than a quick converter may build.
  const wide = Array.from({ length: 10 }, (_, i) => `string ${'f'.repeat(300)}${i} = ${i + 1};`).join(' ');
  const text = `syntax = "proto3"; message L { repeated M m = 1; } message M { ${wide} }`;
  const task = (count: number) => {
    const bytes = Buffer.from(JSON.stringify({ m: Array.from({ length: count }, () => ({})) }));
    return { schema: { ...schema, id: 2, text }, to: 'write', bytes } as const;
  };
  assert.equal(new DataConverter('quick').convert(task(100))?.problem, '');
  assert.match(converter.convert(task(3_000))?.problem ?? '', /could not be read over HTTP/);
});

function writeWith(effort: 'quick' | 'full', text: string, value: object) {
  const task = { schema: { ...schema, text }, to: 'write', bytes: Buffer.from(JSON.stringify(value)) } as const;
  return new DataConverter(effort).convert(task);
}

test('an ordinary record of a wide Protobuf message is written without a worker thread', () => {
  const wide = Array.from({ length: 100 }, (_, i) => `string f${i} = ${i + 1};`).join(' ');
  assert.equal(writeWith('quick', `syntax = "proto3"; message M { ${wide} }`, { f0: 'x'.repeat(4_000) })?.problem, '');
});

test('a small Protobuf record is not written if its enum names make it too large to read', () => {
  const text = `syntax = "proto3"; message M { repeated E e = 1; } enum E { ${'A'.repeat(1_000)} = 0; }`;
  const problemOf = (count: number) => writeWith('full', text, { e: Array.from({ length: count }, () => 0) })?.problem;
  assert.equal(problemOf(6_000), '');
  assert.match(problemOf(6_300) ?? '', /could not be read over HTTP/);
});

test('data in another encoding is reported as invalid UTF-8', () => {
  const bytes = Buffer.from('{"image":"café"}', 'latin1');
  assert.match(converter.convert({ schema, to: 'write', bytes })?.problem ?? '', /not valid UTF-8/);
});
