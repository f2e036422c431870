/**
 * Fuzzes client requests. A stream of frames is split into arbitrary chunks and passed through the frame reader, the header
 * parser and the decoder of every supported API version. Every handler fails, so each decodable request gets its API's error
 * response. That covers the whole request and response path without a broker (F4, F5, F7, F9).
 */
import { isDeepStrictEqual } from 'node:util';
import type { Prng } from '@jackdaw/base';
import {
  apiDefinitions,
  decodeBody,
  encodeBody,
  encodeRequestFrame,
  ProtocolError,
  Reader,
  readRequestHeader,
} from '@jackdaw/protocol';
import { RequestGenerator } from '../../hardening/request-generator.ts';
import type { Field } from '../engine/fields.ts';
import { kafkaFields } from '../engine/kafka-fields.ts';
import { lengthPrefixed, partsMutator } from '../engine/parts.ts';
import { expect, type Outcome, type Target } from '../engine/target.ts';
import { internal } from '../internals.ts';
import type * as NetFrameQueueModule from '../../../packages/broker/src/core/net/frame-queue.ts';
import type * as NetFrameReaderModule from '../../../packages/broker/src/core/net/frame-reader.ts';
import type * as ApiDispatcherModule from '../../../packages/broker/src/api/dispatch/dispatcher.ts';
import type * as ApiHandlersModule from '../../../packages/broker/src/api/dispatch/handlers.ts';
import type * as NetConnectionModule from '../../../packages/broker/src/core/net/connection.ts';
import type * as AccessGuardModule from '../../../packages/broker/src/core/security/access-guard.ts';
import type * as PrincipalModule from '../../../packages/broker/src/core/security/principal.ts';
import type * as BrokerServicesModule from '../../../packages/broker/src/api/dispatch/broker-services.ts';

type Connection = NetConnectionModule.Connection;
type BrokerServices = BrokerServicesModule.BrokerServices;

const { FrameQueue } = await internal<typeof NetFrameQueueModule>('broker/core/net/frame-queue');
const { FrameLengthError, FrameReader } = await internal<typeof NetFrameReaderModule>('broker/core/net/frame-reader');
const { openGuard } = await internal<typeof AccessGuardModule>('broker/core/security/access-guard');
const { anonymous } = await internal<typeof PrincipalModule>('broker/core/security/principal');
const { Dispatcher } = await internal<typeof ApiDispatcherModule>('broker/api/dispatch/dispatcher');
const { handlers } = await internal<typeof ApiHandlersModule>('broker/api/dispatch/handlers');

const maxFrameBytes = 65_536;
/** The limit on a response's size per request byte. A fixed allowance is added for messages and fixed fields. */
const maxResponseRatio = 40;
const maxResponseBytes = 16_384;

/** Thrown by every handler, so that the dispatcher returns an error for each item in the request. */
class HandlerFailure extends Error {
  override readonly name = 'Refusal';
}

interface ResponseInfo {
  readonly bytes: number;
  readonly hasResponse: boolean;
}

const failures: Error[] = [];
const failing = handlers.map((handler) => ({
  ...handler,
  // The real estimates read a broker's sessions and metadata, which this target does not have.
  impliedElements: () => 0,
  handle: () => {
    throw new HandlerFailure();
  },
}));
const services = {
  clock: { monotonicMs: () => 0, wallMs: () => 0 },
  access: { guardFor: () => openGuard },
  quotas: { of: () => null },
  admission: { maxElements: 200_000, costOf: () => null },
} as unknown as BrokerServices;
const dispatcher = new Dispatcher(services, failing, {
  onResponse: () => undefined,
  onError: (_apiKey, error) => {
    if (!(error instanceof HandlerFailure)) failures.push(error instanceof Error ? error : new Error(String(error)));
  },
  onRejected: () => undefined,
  onClosed: () => undefined,
});
const connection = { remoteAddress: '127.0.0.1', principal: anonymous } as unknown as Connection;

function receive(input: Uint8Array): Outcome {
  const frames = framesOf(input);
  if (frames === null) return 'refused';
  let outcome: Outcome = 'refused';
  for (const frame of frames) {
    const response = responseTo(frame);
    if (!response.hasResponse) return outcome;
    const maxBytes = maxResponseBytes + maxResponseRatio * frame.length;
    expect(response.bytes <= maxBytes, `${response.bytes} bytes answer a request of ${frame.length}`);
    expectRoundTrip(frame);
    outcome = 'accepted';
  }
  return outcome;
}

/** Splits the bytes into frames, delivering them in two or three chunks. Returns null if a frame length is rejected. */
function framesOf(input: Uint8Array): Buffer[] | null {
  const bytes = Buffer.from(input.buffer, input.byteOffset, input.length);
  const cuts = [0, (input.length * 7) % (input.length + 1), (input.length * 13) % (input.length + 1), input.length];
  const reader = new FrameReader(maxFrameBytes);
  const queue = new FrameQueue();
  try {
    for (const [index, cut] of cuts.toSorted((a, b) => a - b).entries()) {
      const before = cuts.toSorted((a, b) => a - b)[index - 1] ?? 0;
      if (cut > before) queue.push(reader.push(bytes.subarray(before, cut)));
    }
  } catch (error) {
    if (error instanceof FrameLengthError) return null;
    throw error;
  }
  const frames: Buffer[] = [];
  for (let frame = queue.peek(); frame !== null; frame = queue.peek()) {
    frames.push(frame);
    queue.shift();
  }
  const total = frames.reduce((sum, frame) => sum + 4 + frame.length, 0);
  expect(total + reader.bufferedBytes === input.length, 'every byte is in a frame or waits for one');
  return frames;
}

function responseTo(frame: Buffer): ResponseInfo {
  let responseCount = 0;
  let response: ResponseInfo = { bytes: 0, hasResponse: false };
  const slot = {
    send: (chunks: readonly Uint8Array[]) => {
      responseCount++;
      response = { bytes: chunks.reduce((sum, chunk) => sum + chunk.length, 0), hasResponse: true };
    },
    skip: () => {
      responseCount++;
      response = { bytes: 0, hasResponse: true };
    },
    abort: () => {
      responseCount++;
    },
  };
  dispatcher.isLarge(frame);
  dispatcher.onRequest(connection, frame, slot);
  expect(responseCount === 1, `${responseCount} answers to one request`);
  const failure = failures.shift();
  if (failure !== undefined) throw failure;
  return response;
}

/** Checks that a decoded request survives re-encoding. This is the most expensive check, so it runs on one request in eight. */
function expectRoundTrip(frame: Buffer): void {
  if (frame.length % 8 !== 0) return;
  // Decoded byte fields are views of the input. Use a plain Uint8Array, so that they compare equal after the round trip.
  const reader = new Reader(Uint8Array.from(frame));
  const { apiKey, apiVersion } = readRequestHeader(reader);
  const schema = apiDefinitions.get(apiKey)?.request;
  // Only ApiVersions gets a response when its version is unsupported (F7).
  if (schema === undefined || apiVersion < schema.versions[0] || apiVersion > schema.versions[1]) return;
  const body = decodeBody(schema, apiVersion, reader);
  const again = decodeBody(schema, apiVersion, encodeBody(schema, apiVersion, body));
  expect(isDeepStrictEqual(again, body), `${schema.name} v${apiVersion}: written and read again, it is another`);
}

const served = handlers.map(({ apiKey }) => apiDefinitions.get(apiKey)).filter((definition) => definition !== undefined);

/** Returns two requests for every API and version, with realistic values. */
function seeds(prng: Prng): Uint8Array[] {
  const generator = new RequestGenerator(prng, {
    topics: new Map([['orders', 'AAAAAAAAAAAAAAAAAAAAAQ']]),
    memberIds: new Set(['member']),
    producerIds: new Set([7]),
    sessionIds: new Set([3]),
    generationIds: new Set([1]),
  });
  const frames: Uint8Array[] = [];
  for (const { key, minVersion, maxVersion, request } of served) {
    for (let apiVersion = minVersion; apiVersion <= maxVersion; apiVersion++) {
      for (let left = 2; left > 0; left--) {
        const header = { apiKey: key, apiVersion, correlationId: left, clientId: 'fuzz' };
        try {
          frames.push(Buffer.concat(encodeRequestFrame({ schema: request, header, body: generator.draft(key, apiVersion) })));
        } catch (error) {
          // The generator produced values that this version cannot encode.
          if (!(error instanceof ProtocolError) && !(error instanceof TypeError)) throw error;
        }
      }
    }
  }
  return frames;
}

function fieldsOf(frame: Uint8Array): Field[] {
  const head: Field[] = [0, 2, 4].map((start) => ({
    start,
    end: start === 4 ? 8 : start + 2,
    form: 'fixed',
    contentBytes: -1,
    bias: 0,
  }));
  try {
    const reader = new Reader(frame);
    const { apiKey, apiVersion } = readRequestHeader(reader);
    const schema = apiDefinitions.get(apiKey)?.request;
    if (schema === undefined) return head;
    return [...head.slice(prngSkip(frame)), ...kafkaFields(schema, apiVersion, { bytes: frame, start: reader.position })];
  } catch {
    return frame.length < 8 ? [] : head;
  }
}

/** Usually skips the three header fields, because a mutated API key or version is rejected early. */
function prngSkip(frame: Uint8Array): number {
  return frame.length % 8 === 0 ? 0 : 3;
}

export const requestTargets: readonly Target[] = [
  {
    name: 'client-requests',
    what: 'a stream of request frames through FrameReader, the dispatcher, all decoders and rejections',
    seeds,
    run: receive,
    mutate: partsMutator({ ...lengthPrefixed, fieldsOf }),
    dictionary: ['orders', '__proto__', 'constructor', Uint8Array.of(0xff, 0xff), Uint8Array.of(0, 18, 0, 99)],
    maxInputBytes: 8_192,
  },
];
