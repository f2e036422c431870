/** Tests that invalid arguments are rejected, with the reason, before anything is sent. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Queue, Worker } from '../src/index.ts';

/** Nothing connects to it, because every call below fails first. */
const brokers = '127.0.0.1:1';
const handler = () => null;

test('invalid connection options name the value and the alternatives, and never a secret', () => {
  const cases: [unknown, RegExp][] = [
    [undefined, /options of Queue must be an object, not undefined/],
    [{}, /brokers must be an address such as 'localhost:9092'/],
    [{ brokers: [] }, /no bootstrap server/],
    [{ brokers: 'a:99999' }, /port outside/],
    [{ brokers, ssl: true }, /Queue has no option 'ssl'. Its options are brokers, tls, sasl, clientId/],
    [{ brokers, tls: 'false' }, /tls must be true, false or/],
    [{ brokers, clientId: 5 }, /clientId must be a string/],
    [{ brokers, sasl: 'user:secret' }, /sasl must be an object/],
    [{ brokers, sasl: { mechanism: 'plain', username: 'u', password: 'secret' } }, /Use one of PLAIN, SCRAM-SHA-256/],
    [{ brokers, sasl: { mechanism: 'PLAIN', username: 'u' } }, /sasl.password must be a string, not undefined/],
    [{ brokers, sasl: { mechanism: 'OAUTHBEARER', token: 'secret' } }, /sasl.token must be a function/],
  ];
  for (const [options, pattern] of cases) {
    const matches = (error: unknown) => pattern.test(String(error)) && !String(error).includes('secret');
    assert.throws(() => new Queue('jobs', options as never), matches, String(pattern));
  }
  for (const name of ['', 'a b', '..', 'x'.repeat(241), 7])
    assert.throws(() => new Queue(name as never, { brokers }), /queue name/);
});

test('invalid worker options are rejected', () => {
  for (const concurrency of [0, 1.5, 10_001, Infinity, '5']) {
    assert.throws(() => new Worker('jobs', handler, { brokers, concurrency } as never), /whole number from 1 to 10000/);
  }
  assert.throws(() => new Worker('jobs', './processor.js' as never, { brokers }), /handler must be a function/);
  assert.throws(() => new Worker('jobs', handler, { brokers, signal: new AbortController() } as never), /AbortSignal/);
});

test('add rejects data that JSON would change silently, and invalid options', async () => {
  const queue = new Queue('jobs', { brokers });
  const circular: unknown[] = [];
  circular.push(circular);
  for (const data of [
    undefined,
    handler,
    1n,
    { size: NaN },
    { at: new Date(NaN) },
    new Error('text'),
    [new Map([[1, 2]])],
    { later: Promise.resolve() },
    circular,
  ]) {
    await assert.rejects(queue.add(data), /cannot be written as JSON/);
  }
  for (const delay of [-1, NaN, Infinity, '', 'soon', '1 month', new Date(), null]) {
    await assert.rejects(queue.add(1, { delay } as never), /The delay .* is not valid/);
  }
  await assert.rejects(queue.add(1, { priority: 1 } as never), /add has no option 'priority'/);
  await assert.rejects(queue.add(...(['resize', {}, { delay: '1h' }] as unknown as [string])), /A job has no name/);
  await assert.rejects(queue.add('resize', 'data' as never), /options of add must be an object/);
  await assert.rejects(queue.add(1, { headers: { 'deliver-to': 'other' } }), /reserved/);
  await assert.rejects(queue.add(1, { headers: { tries: 1 } } as never), /must be a string/);
  await assert.rejects(queue.add(1, { headers: new Map() } as never), /plain object/);
  await queue.close();
});
