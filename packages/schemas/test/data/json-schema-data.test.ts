/** Tests the JSON Schema data codec, which validates on encoding, for every draft and in bounded time. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { dataCodecOf, exactJsonText, InvalidDataError, parseExactJson } from '../../src/index.ts';

const codec = (schema: object, references: readonly { name: string; text: string }[] = []) =>
  dataCodecOf({ id: 3, type: 'JSON', text: JSON.stringify(schema), references });
const invalidData = (message: RegExp) => (error: unknown) => error instanceof InvalidDataError && message.test(error.message);

describe('the JSON Schema data codec', () => {
  const order = codec({
    type: 'object',
    properties: {
      id: { type: 'integer' },
      items: { type: 'array', items: { $ref: '#/definitions/item' } },
      kind: { enum: ['a', { deep: [1] }] },
    },
    required: ['id'],
    additionalProperties: false,
    definitions: { item: { type: 'object', properties: { price: { type: 'number', minimum: 0 } } } },
  });

  it('writes the schema id followed by JSON with exact integers', () => {
    const bytes = order.encode({ id: 2n ** 60n + 1n, kind: { deep: [1] } });
    assert.equal(Buffer.from(bytes).toString('latin1'), '\0\0\0\0\u0003{"id":1152921504606846977,"kind":{"deep":[1]}}');
    assert.deepEqual(order.decode(bytes), { id: 2n ** 60n + 1n, kind: { deep: [1] } });
  });

  it('names the invalid field', () => {
    assert.throws(() => order.encode({ id: 1, items: [{}, { price: -1 }] }), invalidData(/^items\[1\]\.price: must be >= 0$/));
    assert.throws(() => order.encode({}), invalidData(/^the value: must have required property 'id'$/));
    assert.throws(() => order.encode({ id: 1, kind: { deep: [2] } }), invalidData(/^kind: must be one of the values/));
    assert.throws(() => order.encode({ id: 1, x: 1 }), invalidData(/additional properties/));
  });

  it('validates by the rules of the draft that the schema declares', () => {
    const draft4 = codec({ $schema: 'http://json-schema.org/draft-04/schema#', id: 'a', maximum: 5, exclusiveMaximum: true });
    assert.throws(() => draft4.encode(5), invalidData(/must be < 5/));
    const draft7 = codec({
      $schema: 'http://json-schema.org/draft-07/schema#',
      $ref: '#/definitions/a',
      type: 'string',
      definitions: { a: {} },
    });
    assert.deepEqual(draft7.decode(draft7.encode(5)), 5);
    const modern = codec({
      $schema: 'https://json-schema.org/draft/2020-12/schema',
      prefixItems: [{ type: 'string' }],
      items: { $anchor: 'n', type: 'integer' },
      $defs: { unused: { $ref: '#n' } },
    });
    modern.encode(['a', 1]);
    assert.throws(() => modern.encode(['a', 'b']), invalidData(/^\[1\]: must be integer/));
  });

  it('validates against referenced schemas', () => {
    const item = { name: 'item.json', text: '{"type":"object","required":["price"]}' };
    const user = codec({ properties: { item: { $ref: 'item.json' }, next: { $ref: '#' } } }, [item]);
    user.encode({ next: { next: { item: { price: 1 } } } });
    assert.throws(() => user.encode({ next: { item: {} } }), invalidData(/^next\.item: must have required property 'price'/));
  });

  it('bounds the validation time', () => {
    const deep = { properties: { a: { anyOf: [{ $ref: '#' }, { $ref: '#' }] } }, required: ['b'] };
    let value: object = {};
    for (let level = 0; level < 100; level++) value = { a: value, b: 1 };
    assert.throws(() => codec(deep).encode(value), invalidData(/takes more than \d+ steps/));
    const words = codec({ pattern: '^(a+)+$' });
    assert.throws(() => words.encode(`${'a'.repeat(100_000)}b`), invalidData(/must match pattern/));
  });

  it('checks patterns with Unicode escapes', () => {
    const cases = [
      [String.raw`^[\u0041-\u005A]+$`, 'AZ'],
      [String.raw`^\u{1F600}$`, '\u{1F600}'],
      [String.raw`^[\uD83D\uDE00-\uD83D\uDE02]$`, '\u{1F601}'],
      [String.raw`^\\u0041$`, String.raw`\u0041`],
    ];
    for (const [pattern, valid] of cases) {
      codec({ pattern }).encode(valid);
      assert.throws(() => codec({ pattern }).encode('!!'), invalidData(/must match pattern/), pattern);
    }
  });

  it('skips the patterns that the manual exempts', () => {
    const patterns = ['^(?=a)', '(?<=a)b', String.raw`^(a)\1$`, '^a{1,1001}$', '^(a{1,63}b){1,16}$', 'a'.repeat(1_001)];
    const others = [String.raw`\cA`, String.raw`[\b]`, '^[^]$', String.raw`\p{Letter}`, String.raw`\p{Script=Greek}`];
    for (const pattern of [...patterns, ...others]) assert.doesNotThrow(() => codec({ pattern }).encode('!!'), pattern);
    for (const pattern of ['^a{1,1000}$', '^(a{1,63}b){1,15}$', String.raw`\p{L}`, '(?<name>a)']) {
      assert.throws(() => codec({ pattern }).encode('!!'), invalidData(/must match pattern/), pattern);
    }
  });

  it('throws InvalidDataError for corrupt bytes', () => {
    const bytes = (text: string) => Buffer.from(`\0\0\0\0\u0003${text}`, 'latin1');
    for (const text of ['', '{', '{"a":1', '\u00ff', '['.repeat(100_000), `${'['.repeat(100_000)}${']'.repeat(100_000)}`]) {
      assert.throws(() => order.decode(bytes(text)), invalidData(/./));
    }
  });
});

describe('exact JSON', () => {
  it('preserves all numbers and keys such as __proto__', () => {
    const text = '{"a":[9007199254740993,1.5,1e999,-1e999,"9007199254740993"],"__proto__":{"x":null},"b":12345678901234567890}';
    assert.equal(exactJsonText(parseExactJson(text)), text);
    assert.equal(exactJsonText(parseExactJson('[-1,1e17,9071992547409931.5]')), '[-1,1e+17,9.071992547409932e+15]');
  });

  it('rejects invalid JSON', () => {
    for (const text of ['', '{a:1}', '/* x */ 1234567890123456789', '[1,]']) {
      assert.throws(() => parseExactJson(text), invalidData(/^not JSON: /));
    }
  });
});
