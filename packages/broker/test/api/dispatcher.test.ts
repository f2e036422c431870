/** Tests how the dispatcher handles large responses, encoding failures and throttling. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Limits, ManualClock } from '@jackdaw/base';
import {
  ApiKey,
  decodeWhole,
  encodeRequestFrame,
  ErrorCode,
  findCoordinatorRequest,
  produceRequest,
  Reader,
  readResponseHeader,
  zeroUuid,
  type MetadataResponseDraft,
  type FindCoordinatorResponseDraft,
  apis,
} from '@jackdaw/protocol';
import type { BrokerServices } from '../../src/api/dispatch/broker-services.ts';
import { Dispatcher } from '../../src/api/dispatch/dispatcher.ts';
import { defineHandler } from '../../src/api/dispatch/handler.ts';
import { openGuard } from '../../src/core/security/access-guard.ts';
import { anonymous } from '../../src/core/security/principal.ts';
import type { Connection } from '../../src/core/net/connection.ts';

type Response = FindCoordinatorResponseDraft;

const unencodable = { errorCode: 0, host: null } as unknown as Response;
const errorResponse: Response = { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage: null, nodeId: -1, host: '', port: -1 };

/** Dispatches one request to the given handler functions and returns the observed outcome. */
async function dispatch(options: { handle: () => Response | Promise<Response>; refuse: () => Response }) {
  const seen = { sent: 0, aborted: 0, errors: 0, responses: [] as number[] };
  const handler = defineHandler({
    api: apis.findCoordinator,
    access: ({ allowAll }) => allowAll('a test'),
    handle: options.handle,
    errorResponse: options.refuse,
  });
  const dispatcher = new Dispatcher(
    {
      clock: { monotonicMs: () => 0, wallMs: () => 0 },
      access: { guardFor: () => openGuard },
      quotas: { of: () => null },
      admission: { maxElements: 200_000, costOf: () => null },
      limits: new Limits({ clock: new ManualClock() }),
    } as unknown as BrokerServices,
    [handler],
    {
      onResponse: ({ errorCode }) => seen.responses.push(errorCode),
      onError: () => seen.errors++,
      onRejected: () => undefined,
      onClosed: () => undefined,
    },
  );
  const chunks = encodeRequestFrame({
    schema: findCoordinatorRequest,
    header: { apiKey: ApiKey.FindCoordinator, apiVersion: 2, correlationId: 1, clientId: null },
    body: { key: 'group', keyType: 0 },
  });
  const settled = new Promise<void>((resolve) => {
    const slot = {
      send: () => (seen.sent++, resolve()),
      skip: () => resolve(),
      abort: () => (seen.aborted++, resolve()),
    };
    dispatcher.onRequest(
      { remoteAddress: '127.0.0.1', principal: anonymous } as Connection,
      Buffer.concat(chunks).subarray(4),
      slot,
    );
  });
  await settled;
  await Promise.resolve();
  return { ...seen, open: dispatcher.openRequests };
}

test('F3: only Fetch, OffsetFetch and ShareFetch responses count as potentially large', () => {
  const observer = {
    onResponse: () => undefined,
    onError: () => undefined,
    onRejected: () => undefined,
    onClosed: () => undefined,
  };
  const dispatcher = new Dispatcher({ admission: { maxElements: 200_000 } } as unknown as BrokerServices, [], observer);
  const large = Object.values(ApiKey).filter((apiKey) => {
    const frame = Buffer.alloc(8);
    frame.writeInt16BE(apiKey);
    return dispatcher.isLarge(frame);
  });
  assert.deepEqual(large, [ApiKey.Fetch, ApiKey.OffsetFetch, ApiKey.ShareFetch]);
});

test('F9: an unencodable response becomes an error response, and the request is counted once', async () => {
  const refuse = (): Response => errorResponse;
  const expected = { sent: 1, aborted: 0, errors: 1, responses: [ErrorCode.UNKNOWN_SERVER_ERROR], open: 0 };
  assert.deepEqual(await dispatch({ handle: () => unencodable, refuse }), expected);
  assert.deepEqual(await dispatch({ handle: () => Promise.resolve(unencodable), refuse }), expected);
});

test('F9: an unencodable error response closes the connection, and the request is counted once', async () => {
  const expected = { sent: 0, aborted: 1, errors: 2, responses: [], open: 0 };
  assert.deepEqual(await dispatch({ handle: () => unencodable, refuse: () => unencodable }), expected);
});

test('a large response is encoded in time slices, and encoding errors are still handled', async () => {
  const topics = Array.from({ length: 20_000 }, (_none, i) => ({
    errorCode: 0,
    name: `orders-of-a-long-name-${i}`,
    topicId: zeroUuid,
    isInternal: false,
    partitions: [],
  }));
  const response: MetadataResponseDraft = { throttleTimeMs: 0, brokers: [], topics, errorCode: 0 };
  const broken = { ...response, topics: topics.with(19_999, null as unknown as (typeof topics)[0]) };
  for (const [body, counts] of [
    [response, { topics: 20_000, errors: 0 }],
    [broken, { topics: 0, errors: 1 }],
  ] as const) {
    let [errors, turns, nowMs] = [0, 0, 0];
    const notExpected = (): void => assert.fail('it has a response');
    const handler = defineHandler({
      api: apis.metadata,
      access: ({ allowAll }) => allowAll('a test'),
      handle: () => body,
      errorResponse: () => ({ ...response, topics: [] }),
    });
    const broker = {
      clock: { monotonicMs: () => (nowMs += 5), wallMs: () => 0 },
      scheduler: { defer: (callback: () => void) => (turns++, setImmediate(callback)) },
      access: { guardFor: () => openGuard },
      quotas: { of: () => null },
      admission: { maxElements: 200_000, costOf: () => null },
      limits: new Limits({ clock: new ManualClock() }),
      responseMemory: { isFull: false },
    };
    const observer = { onResponse: () => undefined, onError: () => errors++, onRejected: notExpected, onClosed: notExpected };
    const dispatcher = new Dispatcher(broker as unknown as BrokerServices, [handler], observer);
    const header = { apiKey: ApiKey.Metadata, apiVersion: 12, correlationId: 7, clientId: null };
    const request = Buffer.concat(encodeRequestFrame({ schema: apis.metadata.request, header, body: { topics: null } }));
    const chunks = await new Promise<readonly Uint8Array[]>((resolve) => {
      const connection = { remoteAddress: '127.0.0.1', principal: anonymous } as Connection;
      dispatcher.onRequest(connection, request.subarray(4), { send: resolve, skip: notExpected, abort: notExpected });
    });
    const frame = new Reader(Buffer.concat(chunks));
    assert.equal(frame.int32(), frame.remaining);
    assert.equal(readResponseHeader(frame, ApiKey.Metadata, 12), 7);
    assert.equal(decodeWhole(apis.metadata.response, 12, frame).topics.length, counts.topics);
    assert.equal(errors, counts.errors);
    assert.ok(turns >= 3, `${turns} turns`);
    await new Promise((resolve) => setImmediate(resolve));
    assert.equal(dispatcher.openRequests, 0);
  }
});

test('a producer over its quota is muted before the response, so pipelined requests wait', () => {
  const events: string[] = [];
  const handler = defineHandler({
    api: apis.produce,
    access: ({ allowAll }) => allowAll('a test'),
    // Never completes, as if the replicas did not respond.
    handle: () => new Promise(() => events.push('handled')),
    errorResponse: () => ({ responses: [] }),
  });
  const budget = { recordProduce: (bytes: number) => (events.push(`${bytes > 0 ? 'counted' : 'empty'}`), 700) };
  const broker = {
    clock: { monotonicMs: () => 0, wallMs: () => 0 },
    access: { guardFor: () => openGuard },
    quotas: { of: () => budget },
    admission: { maxElements: 200_000, costOf: () => null },
    limits: new Limits({ clock: new ManualClock() }),
    timers: { setTimer: (delayMs: number, callback: () => void) => (events.push(`for ${delayMs} ms`), callback()) },
  };
  const notExpected = (): void => assert.fail('it has a response, or an error');
  const observer = { onResponse: notExpected, onError: notExpected, onRejected: notExpected, onClosed: notExpected };
  const chunks = encodeRequestFrame({
    schema: produceRequest,
    header: { apiKey: ApiKey.Produce, apiVersion: 9, correlationId: 1, clientId: null },
    body: { transactionalId: null, acks: -1, timeoutMs: 1_000, topicData: [] },
  });
  const connection = {
    remoteAddress: '127.0.0.1',
    principal: anonymous,
    mute: () => events.push('muted'),
    unmute: () => events.push('unmuted'),
  };
  const slot = { send: notExpected, skip: notExpected, abort: notExpected };
  const dispatcher = new Dispatcher(broker as unknown as BrokerServices, [handler], observer);
  dispatcher.onRequest(connection as unknown as Connection, Buffer.concat(chunks).subarray(4), slot);
  assert.deepEqual(events, ['counted', 'muted', 'for 700 ms', 'unmuted', 'handled']);
});
