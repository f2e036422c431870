/** Tests that request JSON is split into values without losing digits, and that invalid JSON is rejected. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { RestError } from '../src/http/rest-error.ts';
import { JsonCursor, textIn } from '../src/json/json-cursor.ts';
import { JsonOutput } from '../src/json/json-output.ts';
import { JsonStream } from '../src/json/json-stream.ts';
import { JsonCompactor } from '../src/json/json-check.ts';
import { bytesOfBase64 } from '../src/json/json-text.ts';

/** Returns the compacted JSON, or null if it is invalid. */
function compact(bytes: Uint8Array): string | null {
  const compactor = new JsonCompactor(bytes);
  for (;;) {
    const result = compactor.step();
    if (result !== 'unfinished') return result === null ? null : Buffer.from(result).toString();
  }
}

const unlimited = { reserve: () => undefined, release: () => undefined };

test('compaction removes whitespace and preserves all digits', () => {
  const text = '{ "id" : 12345678901234567890, "price": 1.10, "name": "a \\" b\\\\", "list": [ 1 , 2 ] }';
  assert.equal(compact(Buffer.from(text)), '{"id":12345678901234567890,"price":1.10,"name":"a \\" b\\\\","list":[1,2]}');
});

test('the validator accepts exactly what JSON.parse accepts', async () => {
  const pieces = [
    '{',
    '}',
    '[',
    ']',
    ',',
    ':',
    ' ',
    '"',
    '"a"',
    '\\',
    '\\u12',
    'aF',
    '-',
    '0',
    '12',
    '.',
    'e',
    'E+',
    'true',
    'nul',
    'l',
    '\n',
  ];
  const check = (text: string): void => {
    let expected: unknown;
    try {
      expected = JSON.parse(text);
    } catch {
      assert.equal(compact(Buffer.from(text)), null, text);
      return;
    }
    assert.deepEqual(JSON.parse(compact(Buffer.from(text)) ?? ''), expected, text);
  };
  const texts = fc.array(fc.constantFrom(...pieces), { maxLength: 12 }).map((list) => list.join(''));
  await fc.assert(fc.property(texts, check), { numRuns: 3_000 });
  const damaged = fc.tuple(fc.json(), fc.nat(), fc.constantFrom(...pieces)).map(([json, place, piece]) => {
    const at = place % (json.length + 1);
    return `${json.slice(0, at)}${piece}${json.slice(at + 1)}`;
  });
  await fc.assert(fc.property(damaged, check), { numRuns: 3_000 });
  assert.equal(compact(Buffer.from(`${'['.repeat(1_001)}${']'.repeat(1_001)}`)), null);
});

test('a cursor returns the raw values of an object', () => {
  const cursor = new JsonCursor(Buffer.from(' {"a": [1, {"b": "]"}] , "c":null,"d" : 12 , "e":"x,y"}  '));
  const found = Array.from(cursor.members('the body'), (name) => [name, cursor.value().toString()]);
  assert.deepEqual(found, [
    ['a', '[1, {"b": "]"}]'],
    ['c', 'null'],
    ['d', '12'],
    ['e', '"x,y"'],
  ]);
  cursor.expectEnd();
});

test('a cursor reads whatever JSON.stringify writes', async () => {
  await fc.assert(
    fc.property(fc.dictionary(fc.string(), fc.jsonValue()), fc.nat(4), (value, indent) => {
      const cursor = new JsonCursor(Buffer.from(JSON.stringify(value, null, indent)));
      const valueOf = (): unknown => JSON.parse(compact(cursor.value()) ?? '');
      const found = Array.from(cursor.members('the body'), (name) => [name, valueOf()]);
      cursor.expectEnd();
      assert.deepEqual(found, Object.entries(JSON.parse(JSON.stringify(value)) as object));
    }),
  );
});

test('invalid JSON is rejected with status 400', () => {
  for (const text of ['', '[]', '{', '{"a"}', '{"a":}', '{"a":1', '{"a":1,}', '{a:1}', '{"a":1}}', '{"a":1 2}']) {
    const read = (): void => {
      const cursor = new JsonCursor(Buffer.from(text));
      for (const _name of cursor.members('the body')) {
        if (compact(cursor.value()) === null) throw new RestError(400, 'no JSON');
      }
      cursor.expectEnd();
    };
    assert.throws(read, { name: 'RestError', code: 400 }, text);
  }
});

test('a stream yields the same objects for any chunk size', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.dictionary(fc.string(), fc.jsonValue()), { maxLength: 5 }),
      fc.integer({ min: 1, max: 9 }),
      (list, size) => {
        const texts = list.map((value) => JSON.stringify(value));
        const bytes = Buffer.from(texts.join(' \n'));
        const stream = new JsonStream(1_000_000, unlimited);
        const found: string[] = [];
        for (let at = 0; at < bytes.length; at += size) {
          for (const object of stream.push(bytes.subarray(at, at + size))) found.push(object.toString());
        }
        stream.expectEnd();
        assert.deepEqual(found, texts);
      },
    ),
  );
});

test('the end of a long string is found after any escapes, wherever a chunk ends', async () => {
  const text = fc.array(fc.constantFrom('"', '\\', '}', 'é', 'x'.repeat(11), 'x'.repeat(50))).map((parts) => parts.join(''));
  const check = (value: string, size: number): void => {
    const json = JSON.stringify({ value });
    const cursor = new JsonCursor(Buffer.from(json));
    assert.deepEqual(
      Array.from(cursor.members('the body'), () => textIn(cursor.value())),
      [value],
    );
    const bytes = Buffer.from(json + json);
    const stream = new JsonStream(1_000_000, unlimited);
    const found: Buffer[] = [];
    for (let at = 0; at < bytes.length; at += size) found.push(...stream.push(bytes.subarray(at, at + size)));
    assert.deepEqual(found.map(String), [json, json]);
  };
  await fc.assert(fc.property(text, fc.integer({ min: 1, max: 200 }), check), { numRuns: 2_000, seed: 1 });
});

test('a value that takes many steps is compacted like a small one', () => {
  const value = Array.from({ length: 5_000 }, (_, id) => ({ id, tags: ['a b', 'x'.repeat(id % 100)] }));
  const json = JSON.stringify(value);
  assert.equal(compact(Buffer.from(JSON.stringify(value, null, 2))), json);
  assert.equal(compact(Buffer.from(json)), json);
  assert.equal(compact(Buffer.from(json.slice(0, -1))), null);
});

test('an output holds strings and bytes of any size, and can end after any of them', async () => {
  const part = fc.tuple(fc.constantFrom('a', 'é', '€', '😀'), fc.constantFrom(0, 1, 340, 1_023, 70_000), fc.boolean());
  const check = (parts: readonly [string, number, boolean][], keptCount: number): void => {
    const output = new JsonOutput();
    let kept = '';
    for (const [i, [character, count, isBytes]] of parts.entries()) {
      const text = character.repeat(count);
      output.write(isBytes ? Buffer.from(text) : text);
      if (i < keptCount) kept += text;
    }
    if (keptCount >= parts.length) assert.equal(output.sizeBytes, Buffer.byteLength(kept));
    assert.equal(output.toBytes(Buffer.byteLength(kept), ']').toString(), `${kept}]`);
  };
  await fc.assert(fc.property(fc.array(part), fc.nat(12), check), { seed: 1 });
});

test('a stream rejects non-objects, oversized objects and truncated input', () => {
  assert.throws(() => [...new JsonStream(100, unlimited).push(Buffer.from('[{}]'))], { code: 400 });
  assert.throws(() => [...new JsonStream(10, unlimited).push(Buffer.from('{"a":"0123456789"}'))], { code: 413 });
  const kept = new JsonStream(10, unlimited);
  assert.throws(
    () => {
      for (let i = 0; i < 20; i++) for (const _object of kept.push(Buffer.from('{"'))) assert.fail('nothing has ended');
    },
    { code: 413 },
  );
  const cut = new JsonStream(100, unlimited);
  assert.deepEqual([...cut.push(Buffer.from('{"a":'))], []);
  assert.throws(() => cut.expectEnd(), { code: 400 });
});

test('base64 is accepted with or without padding, and invalid base64 is rejected', () => {
  assert.equal(bytesOfBase64('aGk=').toString(), 'hi');
  assert.equal(bytesOfBase64('aGk').toString(), 'hi');
  for (const text of ['aGk*', 'a b', 'a', '====']) assert.throws(() => bytesOfBase64(text), { code: 400 }, text);
});
