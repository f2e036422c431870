/** Tests that invalid arguments are rejected, with the reason, before anything is sent. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { Queue, Worker } from '../src/index.ts';
import { encodeData } from '../src/job-record.ts';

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
  assert.throws(() => new Worker('jobs', handler, { brokers, timeout: 0 }), /from 1 ms to 24 days, not 0/);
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
    { size: NaN },
    { at: new Date(NaN) },
    new Error('text'),
    [new Map([[1, 2]])],
    { later: Promise.resolve() },
    circular,
    new URLSearchParams('a=1'),
    { file: new Blob(['text']) },
    new Headers({ a: '1' }),
    [/pattern/],
    new WeakMap(),
    [1].values(),
    runInNewContext('new Map([[1, 2]])') as unknown,
    new (class {
      readonly #secret = 1;
      get secret() {
        return this.#secret;
      }
    })(),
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

test('objects that JSON keeps are accepted, also if they are empty or instances of a class', () => {
  class Point {
    x = 1;
    move() {
      this.x++;
    }
  }
  class Filter {
    declare limit?: number;
    get isEmpty() {
      return !this.#has('limit');
    }
    #has(field: string) {
      return field in this;
    }
  }
  const data = [
    new Point(),
    new Filter(),
    {},
    Object.create(null),
    runInNewContext('({})'),
    new URL('a:b'),
    Object(2),
    new Date(0),
  ];
  assert.equal(encodeData(data), '[{"x":1},{},{},{},{},"a:b",2,"1970-01-01T00:00:00.000Z"]');
  assert.equal(encodeData([new URLSearchParams(), new Uint8Array(0)]), '[{},{}]');
});

test('invalid options of add, replace, repeat, cancel and create name the value and the limit', async () => {
  const queue = new Queue('jobs', { brokers });
  const cases: [() => Promise<unknown>, RegExp][] = [
    [() => queue.add(1, { jobId: 7 } as never), /jobId must be a string, not 7/],
    [() => queue.add(1, { jobId: 'x'.repeat(201) }), /1 to 200 characters, but .* has 201/],
    [() => queue.add(1, { jobId: '\ud83d' }), /well-formed Unicode/],
    [() => queue.add(1, { key: null } as never), /key must be a string, not null/],
    [() => queue.add(1, { attempts: 0 }), /attempts must be a whole number from 1 to 10000, not 0/],
    [() => queue.add(1, { backoff: 'soon' }), /The backoff 'soon' is not valid/],
    [() => queue.add(1, { timeout: '25d' }), /from 1 ms to 24 days, not '25d'/],
    [() => queue.add(1, { maxBackoff: '1m' }), /needs a backoff/],
    [() => queue.add(1, { backoff: '2m', maxBackoff: '1m' }), /'2m' exceeds the maxBackoff '1m'/],
    [() => queue.add(1, { attempts: 2, headers: { 'job-attempts': '3' } }), /reserved/],
    [() => queue.repeat('a', 1, { cron: '* * * * *', headers: { 'deliver-every': '1m' } }), /reserved/],
    [() => queue.add(1, { headers: { 'jackdaw-dedup-id': 'a' } }), /reserved/],
    [() => queue.replace('a', 1, {} as never), /The delay undefined is not valid/],
    [() => queue.repeat('a', 1, {} as never), /either cron.* or every/],
    [() => queue.repeat('a', 1, { cron: '* * * * *', every: 1 } as never), /not both/],
    [() => queue.repeat('a', 1, { every: '1m', timeZone: 'UTC' } as never), /only to cron/],
    [() => queue.cancel(''), /1 to 200 characters/],
    [() => queue.create({ order: true } as never), /no option 'order'. Its options are partitions/],
    [() => queue.create({ partitions: 1.5 }), /partitions must be a whole number from 1 to 200000, not 1.5/],
    [() => queue.create({ retention: 0 }), /positive duration/],
    [() => queue.create({ ordered: 'key' } as never), /true or false, not 'key'/],
  ];
  for (const [call, pattern] of cases) await assert.rejects(call, pattern);
  await queue.close();
});
