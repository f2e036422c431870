/**
 * Tests that nothing is served before authentication succeeds, in whatever order a client sends requests.
 *
 * Request sequences are generated from seeds and checked against a small model. Half of them are pipelined.
 */
import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import {
  apiDefinitions,
  ApiKey,
  apiVersionsRequest,
  createTopicsRequest,
  ErrorCode,
  metadataRequest,
  metadataResponse,
  saslAuthenticateRequest,
  saslAuthenticateResponse,
  saslHandshakeRequest,
  saslHandshakeResponse,
} from '@jackdaw/protocol';
import { servedApiKeys } from '../../../src/api/dispatch/handlers.ts';
import { RawClient } from './raw-client.ts';
import { startSecured } from './secured-brokers.ts';

const settings = {
  listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
  'security.inter.broker.protocol': 'PLAINTEXT',
  'sasl.enabled.mechanisms': 'PLAIN',
  'sasl.jaas.config': 'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="wonder";',
  'connection.failed.authentication.delay.ms': '0',
};

const steps = [
  'versions',
  'handshake',
  'wrong mechanism',
  'good token',
  'bad token',
  'create',
  'another API',
  'no request',
] as const;
type Step = (typeof steps)[number];
type State = 'new' | 'begun' | 'in' | 'over';

/** Returns the step's expected error code, or null if the connection closes without a response, and the next state. */
function expected(state: State, step: Step): readonly [code: number | null, next: State] {
  if (step === 'versions') return [ErrorCode.NONE, state];
  if (step === 'create' || step === 'another API' || step === 'no request') return [null, 'over'];
  if (step === 'wrong mechanism' && state === 'new') return [ErrorCode.UNSUPPORTED_SASL_MECHANISM, 'over'];
  if (step === 'handshake' && state === 'new') return [ErrorCode.NONE, 'begun'];
  if (step === 'good token' && state === 'begun') return [ErrorCode.NONE, 'in'];
  if (step === 'bad token' && state === 'begun') return [ErrorCode.SASL_AUTHENTICATION_FAILED, 'over'];
  return [ErrorCode.ILLEGAL_SASL_STATE, 'over'];
}

function send(client: RawClient, step: Step, random: Prng): void {
  const handshake = (mechanism: string): void => client.send({ schema: saslHandshakeRequest, version: 1, body: { mechanism } });
  const token = (text: string): void =>
    client.send({ schema: saslAuthenticateRequest, version: 2, body: { authBytes: Buffer.from(text) } });
  if (step === 'versions') client.send({ schema: apiVersionsRequest, version: 0, body: {} });
  else if (step === 'handshake') handshake('PLAIN');
  else if (step === 'wrong mechanism') handshake('SCRAM-SHA-256');
  else if (step === 'good token') token('\0alice\0wonder');
  else if (step === 'bad token') token('\0alice\0under');
  else if (step === 'create') {
    const topic = { name: 'stolen', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
    client.send({ schema: createTopicsRequest, version: 4, body: { topics: [topic], timeoutMs: 1_000, validateOnly: false } });
  } else client.sendBytes(step === 'no request' ? Buffer.of(0, 0, 0, 3, 1, 2, 3) : headerOf(otherApi(random)));
}

const ofLogins: readonly number[] = [ApiKey.ApiVersions, ApiKey.SaslHandshake, ApiKey.SaslAuthenticate];
const others = servedApiKeys.filter((key) => !ofLogins.includes(key));

function otherApi(random: Prng): number {
  return others[random.below(others.length)] ?? ApiKey.Metadata;
}

/** Builds a request for the newest version of the API, with an all-zero body. */
function headerOf(apiKey: number): Buffer {
  const frame = Buffer.alloc(4 + 8 + 40);
  frame.writeInt32BE(frame.length - 4, 0);
  frame.writeInt16BE(apiKey, 4);
  frame.writeInt16BE(apiDefinitions.get(apiKey)?.maxVersion ?? 0, 6);
  return frame;
}

/** Truncates the steps after the first successful authentication. */
function beforeLoginOf(planned: readonly Step[]): readonly Step[] {
  let state: State = 'new';
  const last = planned.findIndex((step) => {
    if (state !== 'over') [, state] = expected(state, step);
    return state === 'in';
  });
  return last < 0 ? planned : planned.slice(0, last + 1);
}

async function codeOf(client: RawClient, step: Step): Promise<number | null> {
  if (step === 'handshake' || step === 'wrong mechanism') return (await client.next(saslHandshakeResponse, 1))?.errorCode ?? null;
  if (step.endsWith('token')) return (await client.next(saslAuthenticateResponse, 2))?.errorCode ?? null;
  const frame = await client.nextFrame();
  return frame?.readInt16BE(4) ?? null;
}

test('no request order is served before authentication', { timeout: 60_000 }, async (context) => {
  const { broker } = await startSecured(context, settings);
  const ends = new Map<State, number>();
  for (let seed = 1; seed <= 300; seed++) {
    const random = new Prng(seed);
    const planned = Array.from({ length: 6 }, () => steps[random.below(random.chance(0.5) ? 4 : steps.length)] ?? 'versions');
    const isAtOnce = random.chance(0.5);
    const client = await RawClient.open(broker.port);
    if (isAtOnce) for (const step of beforeLoginOf(planned)) send(client, step, random);
    let state: State = 'new';
    for (const [i, step] of planned.entries()) {
      if (state === 'in' || state === 'over') break;
      const [code, next] = expected(state, step);
      if (!isAtOnce) send(client, step, random);
      assert.equal(await codeOf(client, step), code, `seed ${seed}: ${planned.slice(0, i + 1).join(', ')}`);
      state = next;
    }
    if (state === 'over') assert.equal((await client.rest()).length, 0, `seed ${seed}: something follows the end`);
    client.close();
    ends.set(state, (ends.get(state) ?? 0) + 1);
  }
  assert.ok((ends.get('in') ?? 0) > 5 && (ends.get('over') ?? 0) > 100, JSON.stringify([...ends]));

  const client = await RawClient.open(broker.port);
  for (const step of ['handshake', 'good token'] as const) {
    send(client, step, new Prng(0));
    assert.equal(await codeOf(client, step), ErrorCode.NONE);
  }
  client.send({ schema: metadataRequest, version: 9, body: { topics: null, allowAutoTopicCreation: false } });
  assert.deepEqual((await client.next(metadataResponse, 9))?.topics, [], 'no topic came to be');
  client.close();
});

test('frames are limited to 64 KiB before authentication, but not after', async (context) => {
  const { broker } = await startSecured(context, settings);
  const large = 'x'.repeat(9_000);
  const topics = Array.from({ length: 10 }, (_, i) => ({ name: `${i}${large}` }));
  const outsider = await RawClient.open(broker.port);
  outsider.sendBytes(Buffer.of(0, 1, 0, 1));
  assert.equal((await outsider.rest()).length, 0);
  const client = await RawClient.open(broker.port);
  for (const step of ['handshake', 'good token'] as const) {
    send(client, step, new Prng(0));
    assert.equal(await codeOf(client, step), ErrorCode.NONE);
  }
  client.send({ schema: metadataRequest, version: 9, body: { topics, allowAutoTopicCreation: false } });
  assert.equal((await client.next(metadataResponse, 9))?.topics.length, 10);
  client.close();
});
