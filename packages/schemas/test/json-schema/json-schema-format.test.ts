/** Tests JSON Schema parsing in all drafts, reference resolution, and the bounds on comparison time. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { InvalidSchemaError, jsonSchemaFormat, storedJsonSchemaFormat, type ParsedSchema } from '../../src/index.ts';

const parse = (schema: unknown, imports: Record<string, unknown> = {}): ParsedSchema =>
  jsonSchemaFormat.parse(
    typeof schema === 'string' ? schema : JSON.stringify(schema),
    new Map(Object.entries(imports).map(([name, imported]) => [name, JSON.stringify(imported)])),
  );
const problems = (older: ParsedSchema, newer: ParsedSchema): readonly string[] => newer.problemsReading(older);
const draft = (name: string): string => `http${name.startsWith('draft-') ? '' : 's'}://json-schema.org/${name}/schema`;

describe('numbers in a compatibility check', () => {
  const templates = [
    '{"enum":[N]}',
    '{"const":[{"a":N}]}',
    '{"maximum":N}',
    '{"exclusiveMaximum":N,"default":N}',
    '{"multipleOf":N}',
  ];
  const isCompatible = (template: string, older: string, newer: string): boolean =>
    problems(parse(template.replaceAll('N', older)), parse(template.replaceAll('N', newer))).length === 0;

  it('differ even if a double cannot tell them apart', () => {
    for (const template of templates) {
      assert.equal(isCompatible(template, '9007199254740993', '9007199254740992'), false, template);
      assert.equal(isCompatible(template, '0.30000000000000000001', '0.3'), false, template);
    }
  });

  it('are equal in any spelling', () => {
    for (const template of templates) assert.equal(isCompatible(template, '10', '1.00e1'), true, template);
  });

  it('are exact in a referenced schema too', () => {
    const withMaximum = (maximum: string) => jsonSchemaFormat.parse('{"$ref":"id"}', new Map([['id', `{"maximum":${maximum}}`]]));
    assert.equal(problems(withMaximum('9007199254740993'), withMaximum('9007199254740992')).length, 1);
  });
});

describe('the text of a JSON schema', () => {
  it('is stored without whitespace but otherwise unchanged', () => {
    const text = '{\n "type" : "number", "maximum": 1.0, "description": "a \\u0041\\/ \\" b" , "enum":[ ] }'.replace(
      ', "enum":[ ]',
      '',
    );
    assert.equal(parse(text).text, '{"type":"number","maximum":1.0,"description":"a A/ \\" b"}');
  });

  it('has its properties sorted when it is normalized', () => {
    const one = parse(
      '{"type": "object", "properties": {"b": {"maximum": 10, "type": "number"}, "a": true}, "required": ["b", "a"]}',
    );
    assert.equal(
      one.normalized(),
      '{"properties":{"a":true,"b":{"maximum":10,"type":"number"}},"required":["b","a"],"type":"object"}',
    );
  });

  it('may be almost a megabyte long', () => {
    const description = 'long \\" '.repeat(120_000);
    assert.equal(parse(`{"description": "${description}"}`).normalized(), `{"description":"${description}"}`);
  });
});

describe('a JSON schema is rejected', () => {
  const assertRejected = (schema: unknown, message: RegExp): void => {
    assert.throws(
      () => parse(schema),
      (error: Error) => error instanceof InvalidSchemaError && message.test(error.message),
    );
  };

  it('if it is not JSON or not an object', () => {
    assertRejected('{"type": ', /not valid JSON/);
    assertRejected('"string"', /not valid/);
    assertRejected('[]', /not valid/);
  });

  it('if a keyword has an invalid value for its draft', () => {
    assertRejected({ type: 'text' }, /#\/type must be equal to one of the allowed values/);
    assertRejected({ exclusiveMaximum: true, maximum: 5 }, /#\/exclusiveMaximum/);
    parse({ $schema: `${draft('draft-04')}#`, exclusiveMaximum: true, maximum: 5 });
    assertRejected({ $schema: draft('draft-04'), exclusiveMaximum: 5 }, /exclusiveMaximum/);
    assertRejected({ $schema: draft('draft/2020-12'), prefixItems: {} }, /prefixItems/);
    assertRejected({ $schema: draft('draft/2019-09'), dependentRequired: [] }, /dependentRequired/);
  });

  it('if it is nested too deeply', () => {
    assertRejected(`${'{"not":'.repeat(50_000)}{}${'}'.repeat(50_000)}`, /nested more than/);
  });

  it('if a reference cannot be resolved', () => {
    assertRejected({ $ref: 'address.json' }, /refers to address\.json/);
    assertRejected({ properties: { a: { $ref: '#/definitions/a' } } }, /refers to #\/definitions\/a/);
    assertRejected({ $ref: '#/definitions/a', definitions: { a: { items: { $ref: '#/definitions/b' } } } }, /definitions\/b/);
  });
});

describe('a stored JSON schema', () => {
  const stored = (schema: object): ParsedSchema => storedJsonSchemaFormat.parse(JSON.stringify(schema), new Map());

  it('need not be valid for its draft', () => {
    const loose = { type: 'object', properties: { a: { type: 'string', maxLength: 'no number' } }, required: true };
    assertAcceptedOnlyAsStored(loose);
  });

  it('may have unresolved references, which accept any value', () => {
    assertAcceptedOnlyAsStored({ properties: { a: { $ref: 'http://a.example/a' } } });
    const older = parse({ properties: { a: { type: 'string' } } });
    assert.deepEqual(problems(older, stored({ properties: { a: { $ref: 'http://a.example/a' } } })), []);
  });

  function assertAcceptedOnlyAsStored(schema: object): void {
    assert.throws(() => parse(schema), InvalidSchemaError);
    assert.deepEqual(problems(stored(schema), stored(schema)), []);
  }
});

describe('a reference in a JSON schema', () => {
  const number = parse({ properties: { a: { type: 'number' } } });
  const isNumber = (schema: ParsedSchema): void => {
    assert.deepEqual(problems(number, schema), []);
    assert.deepEqual(problems(schema, number), []);
    assert.equal(problems(parse({ properties: { a: { type: 'null' } } }), schema).length, 1);
  };
  const properties = (reference: string): object => ({ properties: { a: { $ref: reference } } });
  const definitions = { b: { type: 'number' } };

  it('resolves a local definition under definitions or $defs', () => {
    isNumber(parse({ ...properties('#/definitions/b'), definitions }));
    isNumber(parse({ ...properties('#/$defs/b'), $defs: definitions }));
    isNumber(parse({ ...properties('#/$defs/b'), definitions }));
  });

  it('resolves an id or anchor in every draft', () => {
    isNumber(parse({ ...properties('#b'), definitions: { b: { $id: '#b', type: 'number' } } }));
    isNumber(parse({ $schema: draft('draft-04'), ...properties('#b'), definitions: { b: { id: '#b', type: 'number' } } }));
    isNumber(parse({ $schema: draft('draft/2020-12'), ...properties('#b'), $defs: { b: { $anchor: 'b', type: 'number' } } }));
    isNumber(parse({ $id: 'http://a.example/x/y', ...properties('../b'), definitions: { b: { $id: '/b', type: 'number' } } }));
  });

  it('resolves a registered reference by name', () => {
    isNumber(parse(properties('b.json'), { 'b.json': { type: 'number' } }));
    isNumber(parse({ $id: 'http://a.example/x/y.json', ...properties('b.json') }, { 'b.json': { type: 'number' } }));
    isNumber(parse(properties('b.json#/definitions/b'), { 'b.json': { definitions } }));
    isNumber(parse(properties('http://a.example/b.json'), { 'http://a.example/b.json': { type: 'number' } }));
    isNumber(parse(properties('c.json'), { 'b.json': { type: 'number' }, 'c.json': { $ref: 'b.json' } }));
    isNumber(parse(properties('http://a.example/b'), { 'b.json': { $id: 'http://a.example/b', type: 'number' } }));
  });

  it('resolves the meta-schema of every draft', () => {
    for (const name of ['draft-04', 'draft-06', 'draft-07', 'draft/2019-09', 'draft/2020-12']) parse(properties(draft(name)));
  });

  it('accepts any value if it refers to itself', () => {
    const circle = parse(properties('#/properties/a'));
    assert.deepEqual(problems(number, circle), []);
  });
});

describe('comparing recursive JSON schemas', () => {
  const tree = (leaf: object): ParsedSchema =>
    parse({
      $ref: '#/definitions/node',
      definitions: {
        node: { properties: { children: { items: { $ref: '#/definitions/node' } }, leaf: { $ref: '#/definitions/leaf' } } },
        leaf,
      },
    });

  it('finds identical schemas compatible and changed ones incompatible', () => {
    assert.deepEqual(problems(tree({ type: 'string' }), tree({ type: 'string' })), []);
    assert.deepEqual(problems(tree({ type: 'string' }), tree({ type: 'number' })).length > 0, true);
  });

  it('does not hide an incompatibility behind a cycle', () => {
    const expression = (literal: string): ParsedSchema =>
      parse({
        oneOf: [{ $ref: '#/definitions/list' }, { $ref: '#/definitions/literal' }],
        definitions: {
          list: { type: 'array', items: { $ref: '#' } },
          literal: { type: literal },
        },
      });
    assert.deepEqual(problems(expression('string'), expression('string')), []);
    assert.ok(problems(expression('string'), expression('number')).length > 0);
  });

  it('gives up when the schemas are too complex', () => {
    const names = Array.from({ length: 180 }, (_, i) => `d${i}`);
    const choices = names.map((name) => ({ $ref: `#/definitions/${name}` }));
    const all = (type: string): ParsedSchema =>
      parse({
        oneOf: choices,
        definitions: Object.fromEntries(
          names.map((name) => [name, { properties: { [name]: { type }, next: { oneOf: choices } } }]),
        ),
      });
    const [problem, ...others] = problems(all('string'), all('number'));
    assert.match(problem ?? '', /cannot be compared/);
    assert.deepEqual(others, []);
  });

  it('limits the number of differences when they double at each level', () => {
    const level = (i: number): object => ({
      properties: { a: { $ref: `#/definitions/d${i + 1}` }, b: { $ref: `#/definitions/d${i + 1}` } },
    });
    const levels = Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`d${i}`, level(i)]));
    const all = (type: string): ParsedSchema => parse({ $ref: '#/definitions/d0', definitions: { ...levels, d40: { type } } });
    assert.equal(problems(all('string'), all('number')).length, 20);
  });
});

describe('patternProperties', () => {
  it('are matched in linear time for any pattern', () => {
    const older = (pattern: string): ParsedSchema =>
      parse({ patternProperties: { [pattern]: { type: 'number' } }, additionalProperties: false });
    const newer = parse({ properties: { [`${'a'.repeat(5000)}b`]: { type: 'string' } } });
    assert.deepEqual(problems(older('^(a+)+$'), newer), []);
    assert.deepEqual(problems(older('(?=a)a'), newer), problems(older('a'), newer));
    assert.notDeepEqual(problems(older('a'), newer), []);
    for (const pattern of ['((a{1000}){1000}){1000}', '(']) {
      assert.match(problems(older(pattern), newer).join(), /cannot be compared: a pattern in patternProperties/);
    }
  });
});
