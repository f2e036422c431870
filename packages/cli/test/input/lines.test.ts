/**
 * Tests splitting input in various encodings into lines, and that binary data is preserved.
 */
import assert from 'node:assert/strict';
import { PassThrough, Readable } from 'node:stream';
import { test } from 'node:test';
import { eachLine, withoutByteOrderMark } from '../../src/input/lines.ts';
import { lineParser } from '../../src/input/record-reader.ts';
import { formatWriter, joined, jsonWriter, kafkaWriter } from '../../src/output/record-format.ts';

const never = new AbortController().signal;

/** Returns the lines as Latin-1 strings, and asserts that they are the same for different chunk sizes. */
async function linesOf(bytes: Buffer, convert?: typeof withoutByteOrderMark): Promise<string[]> {
  const results: string[][] = [];
  for (const size of [1, 3, Math.max(1, bytes.length)]) {
    const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_unused, i) =>
      bytes.subarray(i * size, (i + 1) * size),
    );
    const lines: string[] = [];
    for await (const line of eachLine(Readable.from(chunks), never, convert)) lines.push(line.toString('latin1'));
    results.push(lines);
  }
  assert.deepEqual(results[0], results[2]);
  assert.deepEqual(results[1], results[2]);
  return results[2] as string[];
}

test('only \\n and \\r\\n end a line', async () => {
  const json = '{"text":"a\u2028b\u2029c\u0085d\u000be"}';
  assert.deepEqual(await linesOf(Buffer.from(`${json}\r\nb\rc\n\nlast`)), [
    Buffer.from(json).toString('latin1'),
    'b\rc',
    '',
    'last',
  ]);
  assert.deepEqual(await linesOf(Buffer.alloc(0)), []);
  assert.deepEqual(await linesOf(Buffer.from('a\n')), ['a']);
});

test('plain lines keep all their bytes, including a byte-order mark', async () => {
  for (const line of ['\xef\xbb\xbfa', '\xff\xfea\0', 'a\0b\0', 'caf\xe9'])
    assert.deepEqual(await linesOf(Buffer.from(`${line}\n`, 'latin1')), [line]);
});

test('for parsed lines, a byte-order mark is dropped, UTF-16 is converted to UTF-8, and other bytes are preserved', async () => {
  const text = 'a é 😀\nb';
  const utf8 = text.split('\n').map((line) => Buffer.from(line).toString('latin1'));
  const utf16 = Buffer.from(`\ufeff${text}`, 'utf16le');
  for (const bytes of [Buffer.from(`\ufeff${text}`), utf16, Buffer.from(utf16).swap16()])
    assert.deepEqual(await linesOf(bytes, withoutByteOrderMark), utf8);
  for (const line of ['a', 'caf\xe9\xff\0'])
    assert.deepEqual(await linesOf(Buffer.from(line, 'latin1'), withoutByteOrderMark), [line]);
  assert.deepEqual(await linesOf(utf16.subarray(0, 2), withoutByteOrderMark), []);
  await assert.rejects(linesOf(utf16.subarray(0, -1), withoutByteOrderMark), /starts as UTF-16, but is cut off/);
});

test('a typed line is yielded immediately, and aborting ends the iteration', async () => {
  const input = new PassThrough();
  const stop = new AbortController();
  const lines = eachLine(input, stop.signal, withoutByteOrderMark);
  for (const line of ['a\n', '\n', 'é\n']) {
    input.write(line);
    assert.equal((await lines.next()).value?.toString(), line.trimEnd());
  }
  const waiting = lines.next();
  input.write('half a line');
  stop.abort();
  assert.equal((await waiting).done, true);
});

test('non-UTF-8 bytes are preserved by line parsing and record formatting', () => {
  const bytes = Buffer.from([0x63, 0xe9, 0x00, 0xff, 0xfe]);
  const { key, value } = lineParser({ keySeparator: ':' })(Buffer.concat([bytes, Buffer.from(':'), bytes]));
  const place = { topic: 't', partition: 0, offset: 0, timestamp: 0, timestampType: 'CreateTime', leaderEpoch: 0 } as const;
  const record = { ...place, key, value, headers: [{ key: 'h', value: bytes }] };
  const latin1 = bytes.toString('latin1');
  assert.equal(joined(kafkaWriter(new Map([['print.key', 'true']]))(record)).toString('latin1'), `${latin1}\t${latin1}\n`);
  assert.equal(joined(formatWriter('%k %v %h')(record)).toString('latin1'), `${latin1} ${latin1} h=${latin1}\n`);
  const marked = { ...record, value: Buffer.from('\ufeffa') };
  assert.equal((JSON.parse(joined(jsonWriter()(marked)).toString()) as { value: string }).value, '\ufeffa');
});
