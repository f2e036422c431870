/** Tests routing, body parsing and error mapping. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test, type TestContext } from 'node:test';
import { KafkaError } from '@jackdaw/client';
import { fieldsOf, secretOf, textOf, textsOf, wholesOf } from '../src/fields.ts';
import { readJson, writeJson } from '../src/json.ts';
import { problemOf } from '../src/problem.ts';
import { findRoute } from '../src/router.ts';
import { newScopes, userNamed } from './scopes.ts';

const routes = [
  { method: 'GET', path: '/topics' },
  { method: 'GET', path: '/topics/:name' },
  { method: 'DELETE', path: '/topics/:name' },
  { method: 'POST', path: '/topics/:name/records' },
] as const;

test('a path matches its route, and the name parameter is decoded', () => {
  assert.deepEqual(findRoute(routes, 'DELETE', '/topics/a%2Fb%20c'), { route: routes[2], name: 'a/b c' });
  assert.equal(findRoute(routes, 'HEAD', '/topics').route, routes[0]);
  assert.throws(() => findRoute(routes, 'GET', '/topics/'), /path \/topics\/ not found/);
  assert.throws(() => findRoute(routes, 'GET', '/topics/a/b'), { status: 404 });
  assert.throws(() => findRoute(routes, 'PUT', '/topics/a'), {
    status: 405,
    message: 'method PUT is not allowed; use GET, DELETE',
  });
  assert.throws(() => findRoute(routes, 'GET', '/topics/%E0%A4%A'), { status: 400 });
});

test('the error for an invalid field includes its value and the expected type', () => {
  const fields = fieldsOf({ name: 7, brokers: [1, 'two'], configs: { 'retention.ms': 5 } });
  assert.throws(() => textOf(fields, 'name'), /name is 7; it must be a non-empty string/);
  assert.throws(() => textOf(fields, 'other'), /other is missing/);
  assert.throws(() => wholesOf(fields, 'brokers', { min: 0, max: 9 }), /brokers is "two"; it must be a whole number from 0 to 9/);
  assert.throws(() => textsOf(fields, 'configs'), /configs\.retention\.ms is 5/);
  assert.throws(() => fieldsOf([1]), /the body must be a JSON object/);
});

test('Kafka errors keep their names and map to suitable HTTP statuses', () => {
  const problemFor = (codeName: number) => problemOf(new KafkaError(codeName));
  assert.equal(problemFor(3)?.status, 404);
  assert.equal(problemFor(29)?.status, 403);
  assert.equal(problemFor(36)?.status, 409);
  assert.equal(problemFor(36)?.body.error.code, 'TOPIC_ALREADY_EXISTS');
  assert.equal(problemOf(new TypeError('a defect')), null);
});

test('a failed allocation is a retriable error, not a bad request', () => {
  assert.equal(problemOf(new RangeError('Array buffer allocation failed'))?.status, 503);
  assert.equal(problemOf(new RangeError('limit must be positive'))?.status, 400);
});

async function echo(context: TestContext): Promise<string> {
  const server = createServer((request, response) => {
    newScopes()
      .run({ request, response }, userNamed('anna'), readJson)
      .then(
        (body) => writeJson(request, response, { status: 200, body: body === undefined ? 'nothing' : body }),
        (error: unknown) => writeJson(request, response, problemOf(error) ?? { status: 500, body: null }),
      );
  });
  context.after(() => server.close());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
}

test('a body is optional, and must be JSON of at most 8 MiB', async (context) => {
  const url = await echo(context);
  const send = async (body?: string) => {
    const response = await fetch(url, { method: 'POST', ...(body !== undefined && { body }) });
    return [response.status, await response.text()] as const;
  };
  assert.deepEqual(await send('{"a":"ä"}'), [200, '{"a":"ä"}\n']);
  assert.deepEqual(await send(), [200, '"nothing"\n']);
  assert.deepEqual(await send('{'), [400, '{"error":{"code":"BAD_REQUEST","message":"the body is not JSON"}}\n']);
  const [status, text] = await send(`"${'x'.repeat(8 * 1024 * 1024)}"`);
  assert.equal(status, 413);
  assert.match(text, /the limit is 8388608 bytes\. Raise jackdaw\.http\.max\.request\.bytes/);
});

test('a body with too many JSON values is rejected before it is parsed', async (context) => {
  const url = await echo(context);
  const many = await fetch(url, { method: 'POST', body: `[${'[],'.repeat(300_000)}0]` });
  assert.equal(many.status, 400);
  assert.match(await many.text(), /600002 JSON values, but the limit is 200000/);
  const quoted = await fetch(url, { method: 'POST', body: JSON.stringify('"[],'.repeat(300_000)) });
  assert.equal(quoted.status, 200);
  await quoted.text();
});

test('a deeply nested body is rejected with its depth and the limit', async (context) => {
  const url = await echo(context);
  const deep = await fetch(url, { method: 'POST', body: `${'{"a":['.repeat(10_000)}${']}'.repeat(10_000)}` });
  assert.equal(deep.status, 400);
  assert.match(await deep.text(), /nested 20000 levels deep, but the limit is 1000/);
});

test('a secret of the wrong type is not repeated in the error', () => {
  assert.equal(secretOf({ password: 'hunter2' }, 'password'), 'hunter2');
  assert.throws(() => secretOf({}, 'password'), /password is missing/);
  for (const password of [['hunter2'], { value: 'hunter2' }, 1234]) {
    assert.throws(() => secretOf({ password }, 'password'), {
      message: 'password has the wrong type; it must be a non-empty string',
    });
  }
});
