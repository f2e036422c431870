/** Tests how `produce --key-field` takes a key from a JSON value. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyFieldReader } from '../../src/input/key-field.ts';

const keyOf = (path: string, value: string | null, isJson = false): string =>
  Buffer.from(keyFieldReader(path, isJson)(value)).toString();

test('a string is the key without its quotes, and a number keeps every digit', () => {
  assert.equal(keyOf('id', ' { "other": {"id": 1}, "id" : "zo\\u00eb" }'), 'zoë');
  assert.equal(keyOf('id', '{"id":9007199254740993}'), '9007199254740993');
  assert.equal(keyOf('id', '{"id":"a"}', true), '"a"');
});

test('a path names a nested field, unless a field has that name', () => {
  assert.equal(keyOf('buyer.id', '{"id":1,"buyer":{"id":2}}'), '2');
  assert.equal(keyOf('buyer.id', '{"buyer.id":3,"buyer":{"id":2}}'), '3');
});

test('a value that has no key is rejected', () => {
  for (const value of ['{}', '{ }', '[{"buyer":{"id":1}}]', '{"buyer":"{\\"id\\":1}"}', '{"buyer":{}}', '7'])
    assert.throws(() => keyOf('buyer.id', value), /--key-field buyer\.id: the value has no such field/, value);
  assert.throws(() => keyOf('id', '{"id":null}'), /the field is null/);
  assert.throws(() => keyOf('id', '{"id":1'), /not valid JSON/);
  assert.throws(() => keyOf('id', '{"id":"\\ud800"}'), /not valid Unicode/);
  assert.throws(() => keyOf('id', null), /the value is null/);
});
