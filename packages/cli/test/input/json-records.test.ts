/** Tests that `produce -f json` reads exactly what `consume -f json` prints, and rejects what it could misread. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConsumedRecord } from '@jackdaw/client';
import { jsonRecordParser } from '../../src/input/json-records.ts';
import { formatWriter, joined, jsonWriter, terminalWriter } from '../../src/output/record-format.ts';

const source = { topic: 'orders', offset: 9, timestampType: 'CreateTime', leaderEpoch: 1 };
const content = {
  partition: 2,
  timestamp: 1_234,
  key: Buffer.from([0xff, 0, 10]),
  value: null,
  headers: [
    { key: 'a', value: Buffer.from('\ufeffé\n😀') },
    { key: 'a', value: null },
    { key: '', value: Buffer.alloc(0) },
  ],
};
const record = { ...source, ...content } as unknown as ConsumedRecord;

test('an exported record is read back unchanged', () => {
  assert.deepEqual(jsonRecordParser(3)(joined(jsonWriter()(record))), content);
  assert.equal(jsonRecordParser(null)(joined(jsonWriter()(record))).partition, undefined);
  assert.throws(() => jsonRecordParser(2)(joined(jsonWriter()(record))), /partition 2, but the topic has 2 partition/);
});

test('a line that would not give the original bytes is rejected', () => {
  const decoded = jsonWriter((data) => data !== null)({ ...record, key: null, value: Buffer.from('"text"') });
  assert.throws(() => jsonRecordParser(3)(joined(decoded)), /decoded with its schema/);
  const cases: [string, RegExp][] = [
    ['hello', /not valid JSON/],
    ['[]', /not a JSON object/],
    ['{"id":1}', /unknown field "id"/],
    ['{"key":"k"}', /has no "value"/],
    ['{"value":{"base64":1}}', /must be a string, null or/],
    ['{"value":{"base64":"a$b"}}', /not valid base64/],
    ['{"value":"\\ud800"}', /not valid Unicode/],
    ['{"value":"v","headers":{"a":"b"}}', /not an array/],
    ['{"value":"v","timestamp":"today"}', /'today' is not a valid timestamp/],
    ['{"value":"v","timestamp":"2026-01-31 12:00"}', /has no time zone/],
    ['{"value":"v","timestamp":1.5}', /"timestamp" must be a whole number/],
  ];
  for (const [line, message] of cases) assert.throws(() => jsonRecordParser(3)(Buffer.from(line)), message, line);
  assert.throws(() => jsonRecordParser(3)(Buffer.from('[')), { hint: /one record per line/ });
});

test('a key or value that is JSON is sent as written, with all its digits', () => {
  const value = '{"id": 9007199254740993, "price":19.90,"value":["}",{}]}';
  const parsed = jsonRecordParser(3)(Buffer.from(` { "value":1, "headers":null, "val\\u0075e" : ${value} , "key":7 } `));
  assert.deepEqual(parsed, { key: Buffer.from('7'), value: Buffer.from(value), headers: [] });
});

test('a timestamp can be ISO 8601, digits in quotes, or null', () => {
  const timeOf = (time: unknown): unknown =>
    jsonRecordParser(3)(Buffer.from(JSON.stringify({ value: '', timestamp: time }))).timestamp;
  assert.deepEqual(['2026-01-31T13:00:00+01:00', '1769860800000', null].map(timeOf), [1769860800000, 1769860800000, undefined]);
});

test('a record cannot control the terminal', () => {
  const printed = terminalWriter(formatWriter('%v'))({ ...record, value: Buffer.from('a\u001b[2J\u009b\rb\tc\r\nd') });
  assert.equal(joined(printed).toString(), 'a\\x1b[2J\\x9b\\x0db\tc\r\nd\n');
});
