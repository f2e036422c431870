/** Tests the plain JSON form of Avro data: logical types, unions, defaults, and input in Avro's JSON encoding. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { dataCodecOf, exactJsonText, InvalidDataError, NotQuickError, parseExactJson } from '../../src/index.ts';
import { logicalTypes } from './avro-logical-values.ts';

const withField = (type: unknown, rest = {}) => ({ type: 'record', name: 'R', fields: [{ name: 'f', type, ...rest }] });
const stored = (schema: unknown) => ({ id: 7, type: 'AVRO', text: JSON.stringify(schema), references: [] }) as const;
const plain = (schema: unknown) => dataCodecOf(stored(schema));
const encoding = (schema: unknown) => dataCodecOf({ ...stored(schema), usesAvroJsonEncoding: true });
const logical = (type: string, logicalType: string) => ({ type, logicalType });
const money = { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 };
const micros = logical('long', 'timestamp-micros');
const uuid = '123e4567-e89b-12d3-a456-426614174000';

/** Writes a field's plain JSON, and returns what is stored, in Avro's JSON encoding, and what is printed. */
function written(type: unknown, json: string): [underlying: unknown, printed: string] {
  const schema = withField(type);
  const record = plain(schema).encode(parseExactJson(`{"f":${json}}`));
  const printed = exactJsonText(plain(schema).decode(record, assert.fail));
  return [(encoding(schema).decode(record) as { f: unknown }).f, printed.slice('{"f":'.length, -1)];
}

test('a logical type is stored as the specification says, and printed at its full precision', () => {
  const cases: readonly [type: unknown, input: string, underlying: unknown, printed?: string][] = [
    [money, '12.50', '\u0004\u00e2'],
    [money, '12.5', '\u0004\u00e2', '12.50'],
    [money, '1.25000e1', '\u0004\u00e2', '12.50'],
    [money, '-1.28', '\u0080'],
    [money, '1.28', '\u0000\u0080'],
    [money, '-0', '\u0000', '0.00'],
    [{ ...money, type: 'fixed', name: 'F', size: 4 }, '-0.01', '\u00ff\u00ff\u00ff\u00ff'],
    [{ ...money, precision: 2 ** 31 - 1, scale: 2 ** 30 }, '5E-1073741824', '\u0005'],
    [logical('bytes', 'big-decimal'), '1.50', '\u0004\u0000\u0096\u0004'],
    [logical('int', 'date'), '"2027-01-02"', 20_820],
    [logical('int', 'date'), '20820', 20_820, '"2027-01-02"'],
    [logical('int', 'date'), '"0000-02-29"', -719_469],
    [logical('int', 'time-millis'), '"23:59"', 86_340_000, '"23:59:00.000"'],
    [logical('long', 'time-micros'), '"00:00:01.5"', 1_500_000, '"00:00:01.500000"'],
    [micros, '"1969-12-31T23:59:59.999999Z"', -1],
    [micros, '"2020-01-01 13:30:00.0000010+01:30"', 1_577_880_000_000_001, '"2020-01-01T12:00:00.000001Z"'],
    [micros, '"1970-01-01T00:00-01"', 3_600_000_000, '"1970-01-01T01:00:00.000000Z"'],
    [logical('long', 'timestamp-millis'), '"+292278994-08-17T07:12:55.807Z"', 2n ** 63n - 1n],
    [logical('long', 'timestamp-nanos'), '"1677-09-21T00:12:43.145224192Z"', -(2n ** 63n)],
    [logical('long', 'local-timestamp-millis'), '"1970-01-02T00:00:00.000"', 86_400_000],
    [logical('string', 'uuid'), `"${uuid}"`, uuid],
    [
      { ...logical('fixed', 'uuid'), name: 'F', size: 16 },
      `"${'00000000-0000-0000-0000-0000000000ff'}"`,
      `${'\0'.repeat(15)}\u00ff`,
    ],
    [
      { ...logical('fixed', 'duration'), name: 'F', size: 12 },
      '{"months":1,"days":2,"milliseconds":3}',
      '\u0001\0\0\0\u0002\0\0\0\u0003\0\0\0',
    ],
    [{ ...money, 'java-class': 'java.math.BigDecimal' }, '0.01', '\u0001'],
    [logical('long', 'date'), '5', 5],
  ];
  for (const [type, input, underlying, printed = input] of cases) assert.deepEqual(written(type, input), [underlying, printed]);
});

test('a value that does not fit its logical type is rejected with the path of its field', () => {
  const cases: readonly [type: unknown, ...inputs: string[]][] = [
    [money, '"12.50"', '"\\u0004\\u00e2"', '12.505', '10000000', '1e999999999', '1e-999999999', 'null'],
    [{ ...money, precision: 2 ** 31 - 1 }, '1e999999999'],
    [logical('bytes', 'big-decimal'), '"1.5"', '1e9999999999'],
    [
      logical('int', 'date'),
      '"2027-02-29"',
      '"2027-13-01"',
      '"2027-1-2"',
      '"2027-01-02T00:00Z"',
      '"+5881580-07-12"',
      '""',
      '1.5',
    ],
    [logical('int', 'time-millis'), '"24:00"', '"12:00:60"', '"12:00:00.0001"', '"12:00:00."', '"12:00Z"', '86400000', '-1'],
    [micros, '"2020-01-01T12:00:00"', '"2020-01-01"', '"2020-01-01T12:00:00.0000001Z"', '"2020-01-01T12:00+01:"', '"1577880000"'],
    [logical('long', 'timestamp-nanos'), '"2262-04-11T23:47:16.854775808Z"'],
    [logical('long', 'local-timestamp-micros'), '"2020-01-01T12:00:00Z"'],
    [logical('string', 'uuid'), '"anna"', `"${uuid.replace('e', 'g')}"`, `"${uuid.replaceAll('-', '0')}"`],
    [{ ...logical('fixed', 'uuid'), name: 'F', size: 16 }, '"0123456789abcdef"'],
    [
      { ...logical('fixed', 'duration'), name: 'F', size: 12 },
      '"P1M2DT3.004S"',
      '{"months":1}',
      '{"months":-1,"days":0,"milliseconds":0}',
    ],
  ];
  for (const [type, ...inputs] of cases) {
    for (const input of inputs) assert.throws(() => written(type, input), /^InvalidDataError: f: expected a /, input);
  }
  assert.throws(() => written(['null', money], '"12.50"'), {
    message: 'f: expected a number with at most 7 digits before the point and 2 after it, without quotes, not "12.50"',
  });
});

test('a stored value that violates its logical type is printed as its underlying type, and reported', () => {
  const cases: readonly [type: unknown, underlying: unknown][] = [
    [money, '12.50'],
    [money, ''],
    [logical('bytes', 'big-decimal'), '\u0008'],
    [logical('string', 'uuid'), 'anna'],
    [logical('int', 'time-millis'), 86_400_000],
  ];
  for (const [type, f] of cases) {
    const violations: string[] = [];
    const schema = { type: 'array', items: withField(type) };
    const json = plain(schema).decode(encoding(schema).encode([{ f }, { f }]), (text) => violations.push(text));
    assert.deepEqual(json, [{ f }, { f }]);
    assert.match(violations.join('\n'), /^\[0\]\.f: the stored \w+ \S+ is not a .*$/);
    assert.throws(() => plain(schema).encode(json), InvalidDataError);
  }
});

test('a top-level decimal has no length, like other top-level bytes', () => {
  assert.equal(plain(money).encode(12.5).toHex(), '000000000704e2');
  assert.equal(exactJsonText(plain(money).decode(Uint8Array.fromHex('000000000704e2'))), '12.50');
});

test('a union is its bare value unless that would be ambiguous', () => {
  const named = (name: string) => ({ type: 'record', name, fields: [{ name: 'x', type: 'int' }] });
  const map = { type: 'map', values: 'string' };
  const cases: readonly [type: unknown, input: string, underlying: unknown, printed?: string][] = [
    [['null', 'string'], '"a"', { string: 'a' }],
    [['null', 'string'], '{"string":"a"}', { string: 'a' }, '"a"'],
    [['null', 'string'], 'null', null],
    [['int', 'string', named('A')], '{"x":1}', { A: { x: 1 } }],
    [['null', micros], '5', { long: 5 }, '"1970-01-01T00:00:00.000005Z"'],
    [['string', money], '0.01', { bytes: '\u0001' }],
    [['int', 'long'], '{"long":5}', { long: 5 }],
    [[named('A'), named('B')], '{"B":{"x":1}}', { B: { x: 1 } }],
    [['null', 'double'], '"NaN"', { double: 'NaN' }],
    [['string', 'double'], '"NaN"', { string: 'NaN' }],
    [['string', 'double'], '{"double":"NaN"}', { double: 'NaN' }],
    [['string', map], '{"a":"b"}', { map: { a: 'b' } }],
    [['string', map], '{"map":{"string":"b"}}', { map: { string: 'b' } }],
  ];
  for (const [type, input, underlying, printed = input] of cases) assert.deepEqual(written(type, input), [underlying, printed]);
  assert.throws(() => written(['null', 'int', 'long'], '5'), /f: expected .* null or \{"int": …\} or \{"long": …\}, not 5$/);
  assert.throws(() => written(['string', micros], '"2020-01-01T12:00Z"'), /wrapped in its type/);
});

test('a missing field takes its default', () => {
  const inner = { type: 'record', name: 'I', fields: [{ name: 'n', type: ['null', 'long'], default: 4 }] };
  const cases: readonly [type: unknown, defaultValue: unknown, printed: string][] = [
    [['null', 'string'], null, 'null'],
    [['string', 'bytes'], 'a', '{"string":"a"}'],
    [money, '\u0004\u00e2', '12.50'],
    [logical('int', 'date'), 0, '"1970-01-01"'],
    ['double', 'NaN', '"NaN"'],
    ['float', 1, '1'],
    [{ type: 'map', values: { type: 'array', items: inner } }, { a: [{}, { n: null }] }, '{"a":[{"n":4},{"n":null}]}'],
  ];
  for (const [type, defaultValue, printed] of cases) {
    const schema = withField(type, { default: defaultValue });
    assert.equal(exactJsonText(plain(schema).decode(plain(schema).encode({}))), `{"f":${printed}}`);
    assert.throws(() => encoding(schema).encode({}), /f: the field is missing$/);
  }
  assert.throws(() => plain(withField(['null', 'int'])).encode({}), /f: the field is missing$/);
  assert.throws(() => plain(withField('int', { default: 1 })).encode({ g: 2 }), /g: R has no such field$/);
});

test('a default that is invalid, recursive or too large is rejected only if it is needed', () => {
  for (const [type, defaultValue, given] of [
    [logical('string', 'uuid'), '', uuid],
    ['int', null, 1],
    [['null', 'R'], {}, null],
  ]) {
    const codec = plain(withField(type, { default: defaultValue }));
    assert.throws(() => codec.encode({}), /^InvalidDataError: f: the field is missing, and its default cannot be used/);
    assert.deepEqual(codec.decode(codec.encode({ f: given })), { f: given });
  }
  const list = { type: 'array', items: withField('string', { default: 'x'.repeat(1_000) }) };
  const empties = (length: number) => Array.from({ length }, () => ({}));
  assert.throws(() => dataCodecOf(stored(list), 'quick').encode(empties(100)), NotQuickError);
  assert.ok(plain(list).encode(empties(100)).length > 100_000);
  assert.throws(() => plain(list).encode(empties(100_000)), /filling in defaults takes more than/);
});

test('versions of a reference that differ in a logical type can be converted only in Avro’s JSON encoding', () => {
  const competingVersions = [2, 4].map((scale) => {
    return { name: 'R', subject: 'r', version: scale, text: JSON.stringify(withField({ ...money, scale })) };
  });
  const schema = { ...stored(['null', 'R']), references: competingVersions.slice(0, 1), competingVersions };
  assert.throws(() => dataCodecOf(schema), /InvalidSchemaError/);
  assert.equal(dataCodecOf({ ...schema, usesAvroJsonEncoding: true }).encode(null).length, 6);
});

test('printed data is written back to the same bytes, and Avro’s JSON encoding is never misread', () => {
  const random = new Prng(156);
  const counts = { same: 0, violations: 0, oldAccepted: 0, oldRejected: 0 };
  for (let round = 0; round < 1_500; round++) {
    const type = randomType(random, new Set(), 0);
    const [plainCodec, encodingCodec] = [plain(withField(type.schema)), encoding(withField(type.schema))];
    const rewritten = (json: unknown): string | null => {
      try {
        return plainCodec.encode(parseExactJson(exactJsonText(json))).toHex();
      } catch (error) {
        assert.ok(error instanceof InvalidDataError, String(error));
        return null;
      }
    };
    for (let i = 0; i < 4; i++) {
      const old = { f: type.value() };
      const record = encodingCodec.encode(old);
      const context = `${JSON.stringify(type.schema)} ${exactJsonText(old)}`;
      let isViolation = false;
      const printed = plainCodec.decode(record, () => (isViolation = true));
      assert.equal(rewritten(printed), isViolation ? null : record.toHex(), context);
      counts[isViolation ? 'violations' : 'same']++;
      const fromOld = rewritten(old);
      if (fromOld !== null) assert.equal(fromOld, record.toHex(), context);
      counts[fromOld === null ? 'oldRejected' : 'oldAccepted']++;
    }
  }
  assert.ok(Math.min(...Object.values(counts)) > 50, JSON.stringify(counts));
});

interface RandomType {
  readonly schema: unknown;
  readonly label: string;
  /** Returns a value in Avro's JSON encoding. */
  readonly value: () => unknown;
}

/** Texts and keys that look like other types, or like the labels of union branches. */
const confusing = ['string', 'map', 'long', 'N0', 'N1', 'months', 'NaN', '12.50', '2020-01-01', '__proto__', 'é'];

/** `names` holds the names that the schema has used so far. */
function randomType(random: Prng, names: Set<string>, level: number, isBranch = false): RandomType {
  const pick = <T>(values: readonly T[]): T => values[random.below(values.length)] as T;
  const several = <T>(max: number, make: () => T): T[] => Array.from({ length: random.below(max + 1) }, make);
  const nested = (isNestedBranch = false) => randomType(random, names, level + 1, isNestedBranch);
  const name = `N${names.size}`;
  const kind = pick(level > 3 ? ['logical', 'primitive'] : ['logical', 'primitive', 'record', 'map', 'array', 'union', 'union']);
  if (kind === 'logical') {
    const { schema, value } = pick(logicalTypes);
    if (schema.name !== undefined) names.add(name);
    const violation = { uuid: schema.type === 'string' ? 'anna' : null, 'time-millis': -1, 'big-decimal': '' }[
      schema.logicalType
    ];
    return {
      schema: schema.name === undefined ? schema : { ...schema, name },
      label: schema.name === undefined ? schema.type : name,
      value: () => (random.chance(0.2) ? violation : null) ?? value(random),
    };
  }
  if (kind === 'record') {
    names.add(name);
    const fields = [...new Set(several(2, () => pick(confusing.slice(0, 6))))].map((field) => [field, nested()] as const);
    const schema = { type: 'record', name, fields: fields.map(([field, type]) => ({ name: field, type: type.schema })) };
    return { schema, label: name, value: () => Object.fromEntries(fields.map(([field, type]) => [field, type.value()])) };
  }
  if (kind === 'map' || kind === 'array') {
    const { schema, value } = nested();
    if (kind === 'array') return { schema: { type: kind, items: schema }, label: kind, value: () => several(2, value) };
    const entries = () => Object.fromEntries(several(2, () => [pick(confusing), value()] as const));
    return { schema: { type: kind, values: schema }, label: kind, value: entries };
  }
  if (kind === 'union' && !isBranch) {
    const branches = [...new Map([nested(true), ...several(3, () => nested(true))].map((one) => [one.label, one])).values()];
    const wrapped = ({ label, value }: RandomType) => (label === 'null' ? null : { [label]: value() });
    return { schema: branches.map(({ schema }) => schema), label: '', value: () => wrapped(pick(branches)) };
  }
  const primitives = {
    null: [null],
    boolean: [true],
    int: [5],
    long: [2n ** 60n],
    double: [5, -0, 'NaN'],
    string: confusing,
    bytes: confusing,
  };
  const [label, values] = pick(Object.entries<readonly unknown[]>(primitives));
  return { schema: label, label, value: () => pick(values) };
}
