/**
 * Tests the limits on HTTP parsing: pipelined requests, including those that Node would answer itself, and chunked bodies.
 */
import assert from 'node:assert/strict';
import { IncomingMessage, type RequestListener } from 'node:http';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { test, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { closed, listening, newHttpServer } from '../../../src/core/net/http-port.ts';

const get = (headers: string): string => `GET / HTTP/1.1\r\n${headers}\r\n`;
const plain = get('Host: a\r\n');
const last = get('Host: a\r\nConnection: close\r\n');
const unknownExpect = get('Host: a\r\nExpect: x\r\n');
const withBody = `${get('Host: a\r\nContent-Length: 1\r\n')}x`;

/** Starts a server, and counts the requests that Node parses. */
async function started(context: TestContext, handle: RequestListener = (_request, response) => response.end()) {
  const counts = { parsed: 0 };
  const counted = new Proxy(IncomingMessage, {
    construct: (target, [socket]: [Socket]) => {
      counts.parsed++;
      return new target(socket);
    },
  });
  const server = newHttpServer(null, { IncomingMessage: counted }, handle, handle);
  await listening(server, { host: '127.0.0.1', port: 0 });
  context.after(() => closed(server));
  /** Sends the requests on one connection, and returns the statuses that arrive before it closes. */
  const statusesOf = async (requests: string): Promise<number[]> => {
    const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
    let received = '';
    client.on('data', (chunk: Buffer) => (received += chunk.toString()));
    client.on('error', () => undefined);
    client.write(requests);
    await new Promise((resolve) => client.once('close', resolve));
    return [...received.matchAll(/HTTP\/1\.1 (\d+)/g)].map(([, status]) => Number(status));
  };
  return { counts, statusesOf };
}

for (const [kind, request] of Object.entries({
  'plain requests': plain,
  'requests with a body': withBody,
  'requests with an unknown Expect header': unknownExpect,
  'requests that expect 100 Continue': get('Host: a\r\nExpect: 100-continue\r\n'),
  'requests without a Host header': get(''),
  'CONNECT requests': 'CONNECT a:1 HTTP/1.1\r\nHost: a\r\n\r\n',
})) {
  test(`parsing stops at the limit for pipelined ${kind}`, async (context) => {
    const { counts, statusesOf } = await started(context);
    await statusesOf(request.repeat(2_000) + last);
    // The limit of 256, and the rest of the slice that was being parsed.
    assert.ok(counts.parsed <= 260 + 64, `${counts.parsed} requests were parsed`);
    assert.deepEqual(await statusesOf(plain + last), [200, 200], 'the port still serves pipelined requests');
  });
}

test('an unknown Expect header and a missing Host header are rejected in request order', async (context) => {
  const { statusesOf } = await started(context);
  const requests = [plain, unknownExpect, withBody, get('Host: a\r\nExpect: 100-continue\r\n'), get(''), plain];
  assert.deepEqual(await statusesOf(requests.join('')), [200, 417, 200, 100, 200, 400]);
  assert.deepEqual(await statusesOf('GET / HTTP/1.0\r\n\r\n'), [200]);
});

test('the event loop turns while pipelined requests are served', async (context) => {
  let inThisTurn = 0;
  let most = 0;
  const { statusesOf } = await started(context, (_request, response) => {
    response.end();
    most = Math.max(most, ++inThisTurn);
    setImmediate(() => (inThisTurn = 0));
  });
  assert.equal((await statusesOf(withBody.repeat(100) + plain.repeat(100) + last)).length, 201);
  assert.ok(most <= 2, `${most} requests in one turn`);
});

const chunkedHead = 'POST / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n';
const chunked = (body: string): string => `${chunkedHead}${body.replace(/./g, '1\r\n$&\r\n')}0\r\n\r\n`;

test('one-byte chunks from many connections arrive intact, a limited number per turn', async (context) => {
  const body = '0123456789'.repeat(100);
  let inThisTurn = 0;
  let most = 0;
  const { statusesOf } = await started(context, (request, response) => {
    let received = '';
    request.on('data', (chunk: Buffer) => {
      if (inThisTurn === 0) setImmediate(() => (inThisTurn = 0));
      most = Math.max(most, ++inThisTurn);
      received += chunk.toString();
      // A minimum cost, so that a faster machine does not fit more chunks into a turn.
      for (const endMs = performance.now() + 0.01; performance.now() < endMs;);
    });
    request.on('end', () => response.writeHead(received === body ? 200 : 400).end());
  });
  const statuses = await Promise.all(Array.from({ length: 40 }, () => statusesOf(chunked(body))));
  assert.deepEqual(statuses.flat(), Array(40).fill(200));
  // A turn has time for 1,600 chunks, and up to two turns fall between two resets of the counter.
  assert.ok(most <= 4_096, `${most} chunks in one turn`);
});

test('a request buffers only a few hundred chunks until its handler reads them', async (context) => {
  const body = 'x'.repeat(20_000);
  let buffered = 0;
  const { statusesOf } = await started(context, (request, response) => {
    void (async () => {
      while (request.readableLength < request.readableHighWaterMark) await nextTurn();
      buffered = request.readableLength;
      response.writeHead((await request.toArray()).join('') === body ? 200 : 400).end();
    })();
  });
  assert.deepEqual(await statusesOf(chunked(body)), [200]);
  assert.ok(buffered <= 256 + 64, `${buffered} chunks were buffered`);
});
