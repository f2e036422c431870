/**
 * Fuzzes the decoders with mutated requests, responses and records of every message and version (correctness F4, F5).
 *
 * Each frame must either decode or throw ProtocolError within a time limit, and a decoded body must have no more elements than
 * the frame has bytes. A sample of the results is also compared with the interpreter and round-tripped. Usage: `node
 * dist/test/fuzz/fuzz-requests.js [count] [seed]`.
 */
import assert from 'node:assert/strict';
import { performance } from 'node:perf_hooks';
import { isDeepStrictEqual } from 'node:util';
import { fileURLToPath } from 'node:url';
import { Prng } from '@jackdaw/base';
import * as fc from 'fast-check';
import { apiDefinitions, isSupportedVersion } from '../../src/apis.ts';
import { decodeBody, encodeBody } from '../../src/codec.ts';
import { readRequestHeader, writeRequestHeader } from '../../src/headers.ts';
import { interpretRead } from '../../src/interpret.ts';
import { ProtocolError } from '../../src/protocol-error.ts';
import { Reader } from '../../src/reader.ts';
import type { MessageSchema } from '../../src/schema.ts';
import { Writer } from '../../src/writer.ts';
import { eachVersion } from '../support/all-schemas.ts';
import { samplesOf } from '../support/arbitrary.ts';
import { mutate, pick } from './mutate.ts';

export interface FuzzResult {
  readonly frames: number;
  readonly decoded: number;
  readonly refused: number;
  readonly slowestMs: number;
  readonly seconds: number;
}

interface Seed {
  readonly schema: MessageSchema;
  readonly version: number;
  /** Whether a request header precedes the body. */
  readonly hasHeader: boolean;
  readonly frame: Uint8Array;
}

const samplesPerVersion = 4;
/** The time limit per frame, which allows for GC pauses and a busy machine. */
const maxFrameMs = 1_000;
const maxHeapBytes = 768 * 1_048_576;
/** The expensive checks run on one frame in this many. */
const thoroughEvery = 8;
const heapCheckEvery = 4_096;

export async function fuzzRequests({ count, seed }: { count: number; seed: number }): Promise<FuzzResult> {
  const prng = new Prng(seed);
  const seeds = await makeSeeds(seed);
  const start = performance.now();
  let decoded = 0;
  let slowestMs = 0;
  for (let i = 0; i < count; i++) {
    const origin = pick(seeds, prng);
    const frame = mutate(origin.frame, prng, pick(seeds, prng).frame);
    const before = performance.now();
    if (tryFrame(origin, frame, i % thoroughEvery === 0)) decoded++;
    slowestMs = Math.max(slowestMs, performance.now() - before);
    if (i % heapCheckEvery === 0) assert.ok(process.memoryUsage().heapUsed < maxHeapBytes, `heap at frame ${i}`);
  }
  assert.ok(slowestMs < maxFrameMs, `a frame took ${slowestMs} ms`);
  return { frames: count, decoded, refused: count - decoded, slowestMs, seconds: (performance.now() - start) / 1000 };
}

async function makeSeeds(seed: number): Promise<Seed[]> {
  const seeds = await Array.fromAsync(eachVersion(), async ({ schema, version }) => {
    const samples = await fc.sample(samplesOf(schema, version), { numRuns: samplesPerVersion, seed });
    return samples.map(({ draft }, i) => makeSeed(schema, version, { draft, hasHeader: i % 2 === 0 }));
  });
  return seeds.flat();
}

function makeSeed(schema: MessageSchema, version: number, { draft, hasHeader }: { draft: unknown; hasHeader: boolean }): Seed {
  const body = encodeBody(schema, version, draft);
  const isRequest = schema.key !== null && apiDefinitions.get(schema.key)?.request === schema;
  if (!isRequest || !hasHeader) return { schema, version, hasHeader: false, frame: body };
  const writer = new Writer();
  writeRequestHeader(writer, { apiKey: schema.key ?? 0, apiVersion: version, correlationId: 1, clientId: 'client' });
  writer.byteString(body);
  // Remove the four-byte length that `byteString` wrote.
  const bytes = writer.toBytes();
  const headerBytes = bytes.length - body.length - 4;
  const frame = new Uint8Array([...bytes.subarray(0, headerBytes), ...body]);
  return { schema, version, hasHeader: true, frame };
}

/** Returns true if the frame decoded, and false if it was rejected with a ProtocolError. */
function tryFrame(origin: Seed, frame: Uint8Array, thorough: boolean): boolean {
  try {
    const reader = new Reader(frame);
    const { schema, version } = origin.hasHeader ? resolveRequest(reader) : origin;
    const start = reader.position;
    const body = decodeBody(schema, version, reader);
    if (thorough) checkDecoded({ ...origin, schema, version, frame: frame.subarray(start) }, body);
    return true;
  } catch (error) {
    if (error instanceof ProtocolError) return checkRejected(origin, frame, thorough);
    const where = `${origin.schema.name} v${origin.version} ${Buffer.from(frame).toString('hex')}`;
    throw new Error(`neither decoded nor refused: ${where}`, { cause: error });
  }
}

/** Reads the request header and resolves the schema and version, as a broker would. */
function resolveRequest(reader: Reader): { schema: MessageSchema; version: number } {
  const { apiKey, apiVersion } = readRequestHeader(reader);
  const definition = apiDefinitions.get(apiKey);
  if (definition === undefined || !isSupportedVersion(apiKey, apiVersion)) throw new ProtocolError('no such API or version');
  return { schema: definition.request, version: apiVersion };
}

function checkDecoded({ schema, version, frame }: Seed, body: unknown): void {
  assert.ok(countElements(body) <= frame.length, 'more elements than bytes');
  assert.ok(isDeepStrictEqual(interpretRead(schema, version, new Reader(frame)), body), 'the interpreter reads something else');
  const again = decodeBody(schema, version, encodeBody(schema, version, body));
  assert.ok(isDeepStrictEqual(again, body), 'encoded and decoded again it is something else');
}

function checkRejected({ schema, version, hasHeader }: Seed, frame: Uint8Array, thorough: boolean): false {
  if (thorough && !hasHeader) {
    let refused = false;
    try {
      interpretRead(schema, version, new Reader(frame));
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      refused = true;
    }
    assert.ok(refused, `the interpreter takes what the compiled codec refuses: ${schema.name} v${version}`);
  }
  return false;
}

function countElements(value: unknown): number {
  if (Array.isArray(value)) return value.reduce((sum: number, element) => sum + countElements(element), value.length);
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return 0;
  return Object.values(value).reduce((sum: number, member) => sum + countElements(member), 0);
}

if (process.argv[1] === fileURLToPath(import.meta.url) && process.env['NODE_TEST_CONTEXT'] === undefined) {
  const [count = '50000', seed = '1'] = process.argv.slice(2);
  const result = await fuzzRequests({ count: Number(count), seed: Number(seed) });
  console.log({ seed: Number(seed), ...result, framesPerSecond: Math.round(result.frames / result.seconds) });
}
