/** Tests filter expressions: their results, the records that they cannot evaluate, and the errors for invalid ones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compileExpression, type ExpressionRecord, type Verdict } from '../src/expression/expression.ts';
import { parseJsonValue } from '../src/expression/json-values.ts';

const order = '{"id":9007199254740993,"amount":19.90,"tags":["a",7],"to":{"city":"Köln"},"constructor":1,"note":null,"n":"12"}';
const record: ExpressionRecord = {
  topic: 'orders',
  partition: 2,
  offset: 17,
  timestamp: Date.parse('2026-01-31T12:00:00Z'),
  key: Buffer.from('42'),
  value: Buffer.from(order),
  headers: [
    { key: 'source', value: Buffer.from('app') },
    { key: 'source', value: Buffer.from('web') },
    { key: 'trace-id', value: Uint8Array.of(0xff, 0) },
    { key: 'empty', value: null },
  ],
};

function verdictOf(source: string, value?: string | Uint8Array | null): Verdict {
  const change = value === undefined ? {} : { value: typeof value === 'string' ? Buffer.from(value) : value };
  return compileExpression(source)({ ...record, ...change });
}

function reasonOf(source: string, value?: string | Uint8Array | null): string {
  const verdict = verdictOf(source, value);
  return typeof verdict === 'object' ? verdict.reason : assert.fail(`${source} is ${verdict}`);
}

test('conditions cover the key, the headers, the timestamp and the fields, and can be negated', () => {
  for (const source of [
    'key == "42" && keyJson == 42 && topic == "orders" && partition == 2 && offset >= 17',
    'json.amount == 19.9 && json.amount > 19 && json.amount > -1 && json.constructor == 1',
    'json.to.city.lowerAscii().startsWith("kö") && value.contains("Köln") && key.endsWith("2")',
    'json.amount > 100 || json.tags[1] == 7',
    '"a" in json.tags && size(json.tags) == 2 && json.to.city in ["Bonn", "Köln"]',
    'has(json.note) && json.note == null && !has(json.coupon)',
    'headers.source == "web" && headers["trace-id"] == b"\\xff\\x00" && headers.empty == null && !("x" in headers)',
    'timestamp == time("2026-01-31T13:00+01:00") && timestamp > time("2026-01-31") && timestamp < 1769860800001',
  ]) {
    assert.deepEqual([verdictOf(source), verdictOf(`!(${source})`)], [true, false], source);
  }
});

test('integers above 2^53 are compared exactly, however they are written', () => {
  for (const id of ['9007199254740993', '9007199254740993.0', '9.007199254740993e15', '"9007199254740993"']) {
    const conditions = ['== 9007199254740993', '> 9007199254740992', '< 9007199254740994', 'in [1, 9007199254740993]'];
    for (const condition of conditions) assert.equal(verdictOf(`json.id ${condition}`, `{"id":${id}}`), true, id + condition);
    for (const condition of ['== 9007199254740992', 'in [9007199254740992]']) {
      assert.equal(verdictOf(`json.id ${condition}`, `{"id":${id}}`), false, id + condition);
    }
  }
  assert.equal(verdictOf('json == 18446744073709551615 && json != 18446744073709551614', '18446744073709551615'), true);
});

test('a string that spells a number is compared with a number as a number', () => {
  assert.equal(verdictOf('key == 42 && 42 == key && key != 4 && key > 5 && 5.5 < key && key in [-1, 42] && json.n <= 12'), true);
  assert.equal(verdictOf('json.tags[1] == "7" && json.tags[1] in ["7", "x"] && json.amount in ["19.90"]'), true);
  assert.equal(verdictOf('headers.source == 0'), false);
  assert.equal(reasonOf('headers.source > 0'), '"web" is not a number');
});

test('a condition without a result is reported with or without a negation, unless the rest decides', () => {
  for (const source of ['json.coupon == "A"', 'json.coupon != "A"', '!(json.coupon == "A")', 'json.coupon == "A" && true']) {
    assert.equal(reasonOf(source), 'the field coupon is missing');
  }
  assert.equal(verdictOf('json.coupon == "A" || key == "42"'), true);
  assert.equal(verdictOf('json.coupon == "A" && key == "7"'), false);
  assert.match(reasonOf('json.to > 1'), /^the types do not fit/);
  assert.equal(reasonOf('json.amount'), 'the result is neither true nor false');
});

test('json is null for a tombstone, plain text and binary data', () => {
  for (const value of [null, '', 'hello', '{"a":1', Uint8Array.of(0xff)]) {
    assert.equal(verdictOf('json == null && !has(json.a)', value), true);
  }
  assert.equal(verdictOf('value == null', null), true);
});

test('data that cannot be examined has no result, even for has()', () => {
  assert.match(reasonOf('has(json.a)', Uint8Array.of(0, 0, 0, 0, 9, 1)), /could not be decoded with schema 9/);
  assert.match(reasonOf('has(json.a)', `[${'1,'.repeat(200_000)}1]`), /more than 200000 values/);
  assert.match(reasonOf('has(json.a)', '['.repeat(1_100)), /more than 1000 levels/);
  const large = 'x'.repeat(2 * 1024 * 1024 + 1);
  assert.match(reasonOf('value.contains("y")', large), /2097153 bytes, but the limit is 2097152/);
  assert.equal(verdictOf('key == "42"', large), true);
  assert.notEqual(compileExpression('"a" in headers')({ ...record, headers: null }), false);
});

test('the JSON reader accepts the same texts as JSON.parse', () => {
  const valid = [' {"a" : [1, -0.5, 1e2, true, null, "\\u00e9\\n"], "": {}} ', '[]', '"é"', '0'];
  const invalid = ['[1,]', '{"a":1,}', '{"a"}', '{1:2}', '[1 2]', '01', '1.', '{"a":1}}', 'nul', '"\\x"', '[}', ' '];
  const plain = (_name: string, value: unknown): unknown =>
    value instanceof Map ? Object.fromEntries(value) : typeof value === 'bigint' ? Number(value) : value;
  for (const text of valid)
    assert.equal(JSON.stringify(parseJsonValue(Buffer.from(text)), plain), JSON.stringify(JSON.parse(text)));
  for (const text of invalid) assert.equal(parseJsonValue(Buffer.from(text)), undefined, text);
});

test('an invalid expression is rejected with its position and a remedy', () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ['key == "a" and offset > 1', /character 12: unexpected "and"; write &&/],
    ['key == "a" OR true', /character 12: unexpected "OR"; write \|\|/],
    ['not key == "a"', /character 5: .*write !/],
    ['key = "a"', /character 5: unexpected "="; compare with ==/],
    ['(key == "a"', /character 12: it ends too early; add/],
    ['', /character 1: it ends too early/],
    ['key == "a', /character 8: the string is not closed/],
    ['amount > 1', /character 1: unknown name amount; write json\.amount/],
    ['true && header.a == "b"', /character 9: unknown name header; use headers/],
    ['headers.trace-id == "a"', /character 14: .*headers\["trace-id"\]/],
    ['timestamp > "2026-01-31"', /character 13: .*time\(/],
    ['timestamp > time("2026-02-30")', /character 18: .*date that does not exist/],
    ['offset == true', /character 1: the types do not fit: int == bool; use/],
    ['has(json.a[0].b)', /has\(\) takes a path/],
    ['key', /neither true nor false/],
    ['offset', /neither true nor false/],
    [`${'('.repeat(60)}true${')'.repeat(60)}`, /more than 50 levels/],
    ['x'.repeat(1_001), /1001 characters, but the limit is 1000/],
  ];
  for (const [source, message] of cases)
    assert.throws(() => compileExpression(source), { name: 'ExpressionError', message }, source);
});

test('loops, regular expressions and everything else whose cost is not linear are rejected', () => {
  for (const source of [
    'value.matches("(a+)+b")',
    'json.items.exists(item, item == 1)',
    'size(json.items.map(item, json.items)) > 0',
    'cel.bind(a, value, a == "")',
    'value + value == ""',
    'value.contains(key)',
    'size(value.split("")) > 0',
    'json[key] == 1',
    '[value] == [key]',
    '{"a": 1}.a == 1',
    'true ? true : false',
  ]) {
    assert.throws(
      () => compileExpression(source),
      { name: 'ExpressionError', message: /not supported|must be a literal/ },
      source,
    );
  }
});

test('int() and double() convert only decimal numbers within their range', () => {
  for (const text of ['', ' 1', '0b11', '0X1F', '1.5', '9223372036854775808'])
    assert.equal(reasonOf('int(value) < 100', text), `int() cannot convert "${text}"`);
  for (const text of ['', '1 ', '0x10', '1e999', '-'])
    assert.equal(reasonOf('double(value) < 100.0', text), `double() cannot convert "${text}"`);
  assert.match(reasonOf('int(double(value)) > 0', '1e19'), /outside the range/);
  assert.match(reasonOf('int(json) > 0', 'true'), /^the types do not fit: 'int\(/);
  assert.equal(verdictOf('int("-007") == -7 && int("+7") == 7 && int(-1.9) == -1 && int(json.id) == 9007199254740993'), true);
  assert.equal(verdictOf('double("-.5e1") == -5.0 && double(2) == 2.0 && double("-Infinity") < -1e308'), true);
});

test('lowerAscii() changes only the letters A to Z', () => {
  assert.equal(verdictOf('value.lowerAscii() == "Évry Łaz 😀"', 'ÉVRY ŁAZ 😀'), true);
});

test('a bytes literal holds UTF-8, and an unsigned literal equals the same integer', () => {
  assert.equal(verdictOf(String.raw`size(b"é") == 2 && (b'''😀''') == b"\xf0\x9f\x98\x80"`), true);
  assert.equal(verdictOf(String.raw`value == b"é\xff"`, Uint8Array.of(0xc3, 0xa9, 0xff)), true);
  assert.equal(verdictOf('7u in json.tags && partition in [2u] && key == 42u'), true);
});

test('time() compares with ISO 8601 texts to the nanosecond, and with milliseconds', () => {
  const value = '{"at":"2020-01-01T12:00:00.000001Z","day":"2020-01-01","ms":1577880000000,"note":"soon"}';
  for (const source of [
    'json.at < time("2021-01-01") && time("2019-12-31") <= json.at',
    'json.at > time("2020-01-01T12:00Z") && json.at != time("2020-01-01T12:00Z")',
    'json.at == time("2020-01-01T13:00:00.000001+01:00") && time(json.at) > time(json.day)',
    'json.day == time("2020-01-01") && json.ms == time("2020-01-01T12:00Z") && json.ms < time(json.at)',
    'int(time("1970-01-02")) == 86400000 && timestamp > time(json.at)',
  ]) {
    assert.equal(verdictOf(source, value), true, source);
  }
  assert.match(reasonOf('json.note < time("2021-01-01")', value), /soon/);
  for (const source of ['json.day == 18262', 'json.at > 1577880000000'])
    assert.match(reasonOf(source, value), /compare it with a time/);
});

test('a decimal compares with integers and fractions', () => {
  assert.equal(verdictOf('json.a == 12 && json.a in [12] && json.b == 12.5 && json.b > 12', '{"a":12.00,"b":12.50}'), true);
});

test('a key or value that was decoded to a string is that string', () => {
  const strings = { ...record, key: Buffer.from('"c\\"3"'), value: Buffer.from('"a"') };
  const expression = compileExpression(`key == 'c"3' && keyJson == key && value == '"a"'`);
  assert.equal(expression({ ...strings, isKeyDecoded: true }), true);
  assert.equal(expression(strings), false);
});

test('a path through the type of a union’s branch has no result for a bare value', () => {
  assert.equal(typeof verdictOf('json.email != null && json.email.string == "a"', '{"email":"a"}'), 'object');
});
