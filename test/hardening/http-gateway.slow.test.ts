/**
 * Tests the API port with hostile requests, and with clients that disconnect or stop reading. Other clients must still be
 * served, and nothing may leak.
 */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { test } from 'node:test';
import { Cluster, Producer } from '@jackdaw/client';
import { nodeCodecs } from '@jackdaw/codecs';
import { until } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { HttpClient, jsonRecords, plainJson } from '../gateway/http-client.ts';
import { liveBroker } from './live-broker.ts';

const [apiPort = 0] = await freePorts(1);
// The gateway's memory is set, because its default grows with the machine's.
const settings = [`schema.registry.port=${apiPort}`, 'jackdaw.http.max.bytes=100663296'];
const broker = liveBroker({ topics: ['large', 'small', 'bomb'], settings });
const http = new HttpClient(apiPort);
const mebibyte = 1_048_576;

function openFiles(): number {
  return readdirSync(`/proc/${broker.process.pid}/fd`).length;
}

async function expectNothingLeft(before: number): Promise<void> {
  const options = { timeoutMs: 45_000, intervalMs: 200, lastSeen: () => String(openFiles()) };
  await until(`at most ${before} open files`, () => openFiles() <= before, options);
}

/** Opens a connection that sends the text and never reads. */
function raw(text: string): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect(apiPort, '127.0.0.1', () => socket.write(text, () => resolve(socket)));
    socket.pause().on('error', reject);
  });
}

function post(path: string, body: string, length = body.length): string {
  return `POST ${path} HTTP/1.1\r\nhost: localhost\r\ncontent-type: ${jsonRecords}\r\ncontent-length: ${length}\r\n\r\n${body}`;
}

test('pathological JSON bodies are handled quickly and do not block other clients', async () => {
  const list = (item: string, count: number): string => `[${Array.from({ length: count }, () => item).join(',')}]`;
  const cases = [
    [list('[]', 300_000), 200],
    [list('{}', 300_000), 200],
    ['['.repeat(900_000), 400],
    // These two are parsed, but their records exceed max.message.bytes.
    [`"${'\\"'.repeat(900_000)}"`, 413],
    [list('1e9', 300_000), 413],
  ] as const;
  for (const [value, status] of cases) {
    const response = http.request('POST', '/topics/small', { body: `{"records":[{"value":${value}}]}`, type: jsonRecords });
    await broker.expectServing();
    assert.equal((await response).status, status, value.slice(0, 20));
  }
  const many = `{"records":${list('{}', 100_000)}}`;
  assert.equal(await http.errorOf('POST', '/topics/small', { body: many, type: jsonRecords }), '413 413');
  const nothing = await http.request('POST', '/topics/small', { body: `{"records":${list('{}', 10_000)}}`, type: jsonRecords });
  assert.equal(nothing.status, 200);
  const large = `{"records":[{"value":"${'x'.repeat(3 * mebibyte)}"}]}`;
  assert.equal(await http.errorOf('POST', '/topics/small', { body: large, type: jsonRecords }), '413 413');
});

test('clients that disconnect mid-request leak no file descriptors', async () => {
  await http.request('GET', '/topics');
  await broker.expectServing();
  const before = openFiles();
  const { json } = await http.request('GET', '/v3/clusters');
  const { data } = json as { data: readonly { cluster_id: string }[] };
  const stream = `POST /v3/clusters/${data[0]?.cluster_id}/topics/small/records HTTP/1.1\r\nhost: localhost\r\n`;
  const beginnings = [
    post('/topics/small', '{"records":[', 1_000),
    post('/topics/small', `{"records":[${'{"value":1},'.repeat(2_000)}{}]}`),
    `${stream}content-type: ${plainJson}\r\ntransfer-encoding: chunked\r\n\r\n8\r\n{"value"\r\n`,
    `${stream}content-type: ${plainJson}\r\ncontent-length: 20000\r\n\r\n${'{}'.repeat(5_000)}`,
    'GET /topics/small/events?from=earliest HTTP/1.1\r\nhost: localhost\r\n\r\n',
    'GET /topics/small/partitions/0/records?offset=999999&timeout=60000 HTTP/1.1\r\nhost: localhost\r\n\r\n',
    'GET /topics/small/partitions/0/records?offset=0 HTTP/1.1\r\nhost: localhost\r\n\r\n',
  ];
  for (let round = 0; round < 10; round++) {
    const sockets = await Promise.all(beginnings.map(raw));
    if (round % 2 === 0) await new Promise((resolve) => setTimeout(resolve, 100));
    for (const socket of sockets) socket.destroy();
  }
  await broker.expectServing();
  await expectNothingLeft(before + 5);
});

test('event streams that are never read buffer only their latest fetch', async (context) => {
  const client = await Cluster.connect({ bootstrapServers: `127.0.0.1:${broker.port}` });
  const producer = new Producer(client);
  const value = `"${'x'.repeat(10_000)}"`;
  await Promise.all(Array.from({ length: 10_000 }, () => producer.send({ topic: 'large', value })));
  await producer.close();
  await client.close();
  const before = broker.process.residentBytes;
  const streams = await Promise.all(
    Array.from({ length: 150 }, () => raw('GET /topics/large/events?from=earliest HTTP/1.1\r\nhost: localhost\r\n\r\n')),
  );
  let highest = before;
  for (const deadline = performance.now() + 8_000; performance.now() < deadline;) {
    await broker.expectServing();
    highest = Math.max(highest, broker.process.residentBytes);
  }
  const grownMiB = Math.round((highest - before) / mebibyte);
  context.diagnostic(`150 streams took ${grownMiB} MiB`);
  // Without backpressure, the streams would buffer 150 × 100 MiB.
  assert.ok(grownMiB < 300, `the broker grew by ${grownMiB} MiB`);
  for (const socket of streams) socket.destroy();
  await broker.expectServing();
});

test('records that decompress to 80 MiB do not block the event loop', async () => {
  const client = await Cluster.connect({ bootstrapServers: `127.0.0.1:${broker.port}`, codecs: nodeCodecs });
  const limits = { batchSizeBytes: 200 * mebibyte, maxRequestSizeBytes: 200 * mebibyte, bufferBytes: 400 * mebibyte };
  const producer = new Producer(client, { compression: 'gzip', lingerMs: 50, ...limits });
  const values = ['1', `"${'x'.repeat(80 * mebibyte)}"`, '2', `"${'y'.repeat(mebibyte)}"`, '3'];
  await Promise.all(values.map((value) => producer.send({ topic: 'bomb', value })));
  await producer.close();
  await client.close();
  const found: string[] = [];
  for await (const { data } of http.events('/topics/bomb/events?from=earliest')) {
    const { value, value_error: problem = '' } = data as { value: unknown; value_error?: string };
    found.push(problem === '' ? JSON.stringify(value).slice(0, 5) : problem.slice(0, 60));
    await broker.expectServing();
    if (found.length === values.length) break;
  }
  assert.deepEqual(found, ['1', 'this record has more than 2097152 bytes of key or value, 419', '2', '"yyyy', '3']);
});
