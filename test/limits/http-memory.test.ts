/**
 * Tests that many requests, streams and consumers, each within its own limits, together stay within the HTTP memory budget, and
 * that a second user still gets a share.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { after, before, describe, test } from 'node:test';
import { codecGzip } from '@jackdaw/protocol';
import { jsonRecords, plainJson } from '../gateway/http-client.ts';
import { mebibyte, raisedBatchCeiling, skipUnlessLinux } from './capped-broker.ts';
import { batchOf, headOf, HttpBroker, times, type User } from './http-broker.ts';

let broker: HttpBroker;
const json = `content-type: ${plainJson}`;

async function firstResponse(sockets: readonly Socket[]): Promise<string> {
  const [chunk] = (await Promise.any(sockets.map((socket) => once(socket.resume(), 'data')))) as [Buffer];
  return chunk.toString();
}

async function sendMany(count: number, port: number, parts: readonly (string | Buffer)[]): Promise<Socket[]> {
  const sockets: Socket[] = [];
  // In groups, because the admin port admits only 64 connections that have not sent a request yet.
  const groupSize = port === broker.adminPort ? 25 : 100;
  while (sockets.length < count) sockets.push(...(await Promise.all(times(groupSize, () => broker.send(port, ...parts)))));
  await broker.whenIdle();
  return sockets;
}

function bodyTests(): void {
  const bodies = [
    { name: 'registry', count: 600, bytes: 2_000_000, path: () => '/subjects/s/versions' },
    { name: 'produce', count: 200, bytes: 8_000_000, path: () => '/topics/small' },
    { name: 'produce stream', count: 300, bytes: 4_000_000, path: () => broker.streamPath('small') },
  ];
  for (const { name, count, bytes, path } of bodies) {
    test(`${count} unfinished ${name} bodies of ${bytes} bytes`, async (context) => {
      const head = headOf(`POST ${await path()}`, json, `content-length: ${bytes + 100}`);
      await broker.expectBounded(context, () => sendMany(count, broker.apiPort, [head, '{"a":"', Buffer.alloc(bytes, 'a')]));
    });
  }

  test('250 unfinished console logins get 503 with Retry-After and the limit', async (context) => {
    const head = headOf('POST /api/v1/session', 'x-jackdaw-console: 1', 'content-length: 2000100');
    const alice = await broker.console('alice');
    await broker.expectBounded(context, async () => {
      const responses = times(250, async () =>
        firstResponse([await broker.send(broker.adminPort, head, Buffer.alloc(2_000_000, 32))]),
      );
      assert.match(await Promise.any(responses), /^HTTP\/1.1 503 .*retry-after: 1.*Raise jackdaw\.console\.max\.bytes/s);
      await broker.whenIdle();
      assert.equal((await alice.request('GET', '/api/v1/topics')).status, 200);
      // Alice's next login comes from the same address, and is not authenticated yet either.
      broker.closeSockets();
      await broker.whenIdle();
    });
  });

  test('bodies in chunks of one byte', async (context) => {
    const head = headOf('POST /topics/small', json, 'transfer-encoding: chunked');
    await broker.expectBounded(context, async () => {
      await broker.send(broker.apiPort, head, '1\r\n \r\n'.repeat(1_000_000));
      await broker.whenIdle();
    });
  });

  test('bodies with a million fields, headers or arrays', async (context) => {
    const api = broker.api('mallory');
    const stream = await broker.streamPath('small');
    const expectError = async (path: string, body: string, error: RegExp): Promise<void> =>
      assert.match((await api.request('POST', path, { body, type: plainJson })).text, error);
    await broker.expectBounded(context, async () => {
      await expectError('/topics/small', `{${'"a":1,'.repeat(1_300_000)}"a":1}`, /more than 100 fields/);
      await expectError('/topics/small', `{${'"records":[],'.repeat(600_000)}"records":[]}`, /more than 100 fields/);
      await expectError('/topics/small', `{"records":[{${'"key":1,'.repeat(1_000_000)}"key":1}]}`, /more than 100 fields/);
      await expectError(stream, `{"headers":[${'{"name":""},'.repeat(300_000)}{}]}`, /more than 10000 headers/);
      await expectError('/subjects/s/versions', `[${'[],'.repeat(600_000)}0]`, /JSON values, but the limit is 200000/);
    });
  });
}

function burstTests(): void {
  test('16 concurrent requests of 10,000 records wait while a second user writes', async () => {
    const post = (user: User, count: number) => {
      const body = JSON.stringify({ records: times(count, (value) => ({ value })) });
      return broker.api(user).request('POST', '/topics/small', { body, type: jsonRecords });
    };
    const state = { isDone: false };
    const burst = Promise.all(times(16, () => post('mallory', 10_000))).finally(() => (state.isDone = true));
    while (!state.isDone) assert.equal((await post('alice', 1_000)).status, 200);
    for (const { status, text } of await burst) assert.equal(status, 200, text.slice(0, 300));
  });

  test('200 concurrent requests of 10,000 records', async (context) => {
    const body = JSON.stringify({ records: times(10_000, () => ({ value: 1 })) });
    await broker.expectBounded(context, async () => {
      const replies = await Promise.all(
        times(200, () => broker.api('mallory').request('POST', '/topics/small', { body, type: jsonRecords })),
      );
      assert.deepEqual(
        replies.filter(({ status, headers }) => status !== 200 && headers['retry-after'] !== '1'),
        [],
      );
    });
  });
}

function readerTests(): void {
  test('400 responses that grow sixfold as JSON and are not read', async (context) => {
    const head = headOf('GET /topics/escapes/events?from=earliest&format=text');
    const read = headOf('GET /topics/escapes/partitions/0/records');
    await broker.expectBounded(context, async () => {
      await sendMany(200, broker.apiPort, [head]);
      await sendMany(200, broker.apiPort, [read]);
      const { done } = await broker.api('alice').events('/topics/alice/events?from=earliest').next();
      assert.equal(done, false);
    });
  });

  test('100 console downloads and pages that are not read', async (context) => {
    const cookie = `cookie: ${await broker.consoleCookie('mallory')}`;
    await broker.expectBounded(context, async () => {
      await sendMany(50, broker.adminPort, [headOf('GET /api/v1/topics/escapes/download', cookie)]);
      await sendMany(50, broker.adminPort, [headOf('GET /api/v1/topics/escapes/messages', cookie)]);
    });
  });

  test('a stream over 300 partitions that each inflate to a megabyte delivers every record', async (context) => {
    await broker.capped.createTopic('wide', { partitions: 300 });
    await broker.produce('wide', batchOf([Buffer.alloc(1_000_000, 'a')], codecGzip), 300);
    await broker.expectBounded(context, async () => {
      const partitions = new Set<number>();
      for await (const { data } of broker.api('mallory').events('/topics/wide/events?from=earliest&format=text')) {
        if (partitions.add(data.partition).size === 300) break;
      }
      assert.equal(partitions.size, 300);
    });
  });

  test('100 consumers that fetch ahead more than fits each get every record once', async (context) => {
    const api = broker.api('mallory');
    const post = (path: string, body: object) => api.request('POST', path, { body: JSON.stringify(body), type: plainJson });
    await broker.expectBounded(context, async () => {
      for (let i = 0; i < 100; i++) {
        await post('/consumers/g', { name: `c${i}`, 'auto.offset.reset': 'earliest', 'auto.commit.enable': false });
        await post(`/consumers/g/instances/c${i}/assignments`, { partitions: [{ topic: 'escapes', partition: 0 }] });
      }
      for (let offset = 0; offset < 3; offset++) {
        for (let i = 0; i < 100; i++) {
          const { json: rows, text } = await api.request('GET', `/consumers/g/instances/c${i}/records?max_bytes=1&timeout=30000`);
          assert.equal((rows as { offset: number }[])[0]?.offset, offset, text.slice(0, 300));
        }
      }
    });
  });
}

function decompressionTests(): void {
  test('the largest records that are downloaded fit the thread, also as two-byte text', async (context) => {
    await broker.capped.createTopic('largest');
    const value = Buffer.from(`\u20ac${'a'.repeat(12 * mebibyte - 1_000)}`);
    for (let i = 0; i < 2; i++) await broker.produce('largest', batchOf([value], codecGzip));
    await broker.expectBounded(context, async () => {
      const { text } = await (await broker.console('mallory')).request('GET', '/api/v1/topics/largest/download');
      assert.equal(text.match(/"value":"\u20aca/g)?.length, 2);
    });
  });

  test('batches that inflate to 90 MB, and a record with a million headers', async (context) => {
    await broker.capped.createTopic('inflating');
    const header = { key: '', value: null };
    const records = [{ key: null, value: null, timestamp: Date.now(), headers: times(999_000, () => header) }];
    for (const batch of [
      ...times(2, () => batchOf([Buffer.alloc(90_000_000, 1)], codecGzip)),
      { codec: codecGzip, records } as const,
    ]) {
      assert.deepEqual(await broker.produce('inflating', batch), [0]);
    }
    const pages = await broker.console('mallory');
    await broker.expectBounded(context, async () => {
      const read = await broker.api('mallory').request('GET', '/topics/inflating/partitions/0/records');
      assert.match(read.text, /the record of inflating-0 at offset 0 has more than 2097152 bytes/);
      for (const query of ['', '?contains=%C3%A4', '?match=json.a==1']) {
        assert.equal((await pages.request('GET', `/api/v1/topics/inflating/messages${query}`)).status, 200);
      }
      const { text } = await pages.request('GET', '/api/v1/topics/inflating/download');
      assert.equal(text.match(/"error":"the record exceeds/g)?.length, 3);
    });
  });
}

function connectionTests(): void {
  test('100 streams that read the same batch of a megabyte all get it', async (context) => {
    await broker.capped.createTopic('popular');
    await broker.produce('popular', batchOf(times(900, () => Buffer.alloc(1_000, 'a'))));
    const lastOffset = async (): Promise<number> => {
      const events = broker.api('mallory').events('/topics/popular/events?from=earliest&format=text');
      for await (const { data } of events) if (data.offset === 899) return data.offset;
      return -1;
    };
    await broker.expectBounded(context, async () => {
      assert.deepEqual(new Set(await Promise.all(times(100, lastOffset))), new Set([899]));
    });
  });

  test('one user holds all connections of the API port', async (context) => {
    await broker.expectBounded(context, () => sendMany(1_100, broker.apiPort, [headOf('GET /subjects/alice-value/versions')]));
  });

  test('100,000 pipelined requests behind an event stream close their connection', async (context) => {
    const head = headOf('GET /topics/small/events');
    await broker.expectBounded(context, async () => {
      const socket = await broker.send(broker.apiPort, head.repeat(100_000));
      if (!socket.destroyed) await new Promise((resolve) => socket.resume().on('close', resolve));
    });
  });

  for (const user of ['mallory', 'nobody']) {
    test(`200 bodies of 45,000 one-byte chunks from ${user}`, async (context) => {
      const head = headOf('POST /subjects/s/versions', json, 'transfer-encoding: chunked');
      const sent = user === 'nobody' ? head.replace(/authorization: .*\r\n/, '') : head;
      await broker.expectBounded(context, () => sendMany(200, broker.apiPort, [sent, '1\r\n \r\n'.repeat(45_000)]));
    });
  }

  test('headers above 32 KiB get 431 on both ports', async () => {
    for (const port of [broker.apiPort, broker.adminPort]) {
      assert.match(await firstResponse([await broker.send(port, headOf('GET /', `x: ${'x'.repeat(33_000)}`))]), /^HTTP\/1.1 431/);
    }
  });
}

describe('HTTP on a broker with 1 GiB', { skip: skipUnlessLinux }, () => {
  before(async () => {
    broker = await HttpBroker.start([raisedBatchCeiling]);
    await broker.capped.createTopic('small');
    await broker.capped.createTopic('escapes');
    for (let i = 0; i < 20; i++) await broker.produce('escapes', batchOf([Buffer.alloc(mebibyte - 1_000, 1)]));
  });
  after(() => broker.stop());
  bodyTests();
  burstTests();
  readerTests();
  decompressionTests();
  connectionTests();
});
