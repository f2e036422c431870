/**
 * Tests that client-supplied text cannot forge log lines, inject terminal escapes or make a line overly long.
 */
import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { test, type TestContext } from 'node:test';
import { until } from '@jackdaw/harness';
import {
  createTopicsRequest,
  createTopicsResponse,
  deleteTopicsRequest,
  deleteTopicsResponse,
  findCoordinatorRequest,
  findCoordinatorResponse,
  initProducerIdRequest,
  initProducerIdResponse,
  joinGroupRequest,
  joinGroupResponse,
  saslAuthenticateRequest,
  saslAuthenticateResponse,
  saslHandshakeRequest,
  saslHandshakeResponse,
} from '@jackdaw/protocol';
import { connect as connectTls } from 'node:tls';
import { once } from 'node:events';
import { maxLoggedLength } from '../../../src/runtime/logging/logger.ts';
import { RawClient } from './raw-client.ts';
import { authority, certificateOf, startSecured, tlsSettings, type Secured } from './secured-brokers.ts';

/** Contains a forged log line, terminal escapes, a Unicode line separator and a long tail. */
const foreign = `\n{"level":"fatal","msg":"forged"}\r\u001b[2J\u0007\u009b\u2028${'x'.repeat(3_000)}`;
const plain = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="wonder";';

function expectClean({ lines }: Secured): void {
  const all = lines('').filter((line) => line !== '');
  for (const line of all) {
    assert.ok(!/[\p{Cc}\u2028\u2029]/u.test(line), `a control character in ${JSON.stringify(line.slice(0, 300))}`);
    expectShort(JSON.parse(line), line);
  }
  assert.ok(all.length > 3);
  assert.deepEqual(
    all.filter((line) => line.startsWith('{"level":"fatal"')),
    [],
  );
}

/** Checks every string in a log record. Stack traces are exempt, and a message may contain two client-supplied strings. */
function expectShort(value: unknown, line: string, name = ''): void {
  if (typeof value === 'string') {
    assert.ok(name === 'stack' || value.length <= 2 * maxLoggedLength + 200, `${name} has ${value.length} characters`);
    assert.ok(name === 'stack' || !/[\p{Cc}\u2028\u2029]/u.test(value), `${name} has control characters: ${line.slice(0, 300)}`);
  } else if (typeof value === 'object' && value !== null) {
    for (const [key, one] of Object.entries(value)) expectShort(one, line, key);
  }
}

async function loggedIn(port: number): Promise<RawClient> {
  const client = await RawClient.open(port);
  client.send({ schema: saslHandshakeRequest, version: 1, body: { mechanism: 'PLAIN' } });
  await client.next(saslHandshakeResponse, 1);
  client.send({ schema: saslAuthenticateRequest, version: 2, body: { authBytes: Buffer.from('\0alice\0wonder') } });
  assert.equal((await client.next(saslAuthenticateResponse, 2))?.errorCode, 0);
  return client;
}

async function startWithLogins(context: TestContext): Promise<Secured> {
  return await startSecured(context, {
    listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
    'security.inter.broker.protocol': 'PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN',
    'sasl.jaas.config': plain,
    'authorizer.class.name': 'StandardAuthorizer',
    'super.users': 'User:root',
    'connection.failed.authentication.delay.ms': '0',
  });
}

test('user, mechanism and resource names cannot forge a log line', async (context) => {
  const secured = await startWithLogins(context);
  const { port } = secured.broker;
  const outsider = await RawClient.open(port);
  outsider.send({ schema: saslHandshakeRequest, version: 1, body: { mechanism: foreign }, clientId: foreign });
  await outsider.rest();
  const liar = await RawClient.open(port);
  liar.send({ schema: saslHandshakeRequest, version: 1, body: { mechanism: 'PLAIN' } });
  await liar.next(saslHandshakeResponse, 1);
  const authBytes = Buffer.from(`\0${foreign.slice(0, 900)}\0wonder`);
  liar.send({ schema: saslAuthenticateRequest, version: 2, body: { authBytes } });
  assert.equal((await liar.next(saslAuthenticateResponse, 2))?.errorCode, 58);

  const client = await loggedIn(port);
  const named = { clientId: foreign };
  const topic = { name: foreign, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
  const creation = { topics: [topic], timeoutMs: 1_000, validateOnly: false };
  client.send({ schema: createTopicsRequest, version: 4, body: creation, ...named });
  assert.notEqual((await client.next(createTopicsResponse, 4))?.topics[0]?.errorCode, 0);
  client.send({ schema: deleteTopicsRequest, version: 4, body: { topicNames: [foreign], timeoutMs: 1_000 }, ...named });
  assert.notEqual((await client.next(deleteTopicsResponse, 4))?.responses[0]?.errorCode, 0);
  client.send({ schema: findCoordinatorRequest, version: 4, body: { keyType: 0, coordinatorKeys: [foreign] }, ...named });
  assert.notEqual((await client.next(findCoordinatorResponse, 4))?.coordinators[0]?.errorCode, 0);
  client.close();
  assert.ok(secured.lines('denied: User:alice').length >= 3, 'the audit log has them');
  assert.ok(secured.lines('authentication failed for').length >= 2);
  expectClean(secured);
});

test('group, member and transactional ids cannot forge a log line', async (context) => {
  const secured = await startSecured(context, {
    listeners: 'PLAINTEXT://127.0.0.1:0',
    'group.initial.rebalance.delay.ms': '0',
    'transaction.state.log.num.partitions': '1',
  });
  const client = await RawClient.open(secured.broker.port);
  const group = {
    groupId: foreign,
    memberId: '',
    groupInstanceId: foreign,
    protocolType: foreign,
    sessionTimeoutMs: 6_000,
    rebalanceTimeoutMs: 6_000,
    protocols: [{ name: foreign, metadata: Buffer.alloc(0) }],
  };
  for (const keyType of [0, 1]) {
    await untilResponse(async () => {
      client.send({ schema: findCoordinatorRequest, version: 4, body: { keyType, coordinatorKeys: [foreign] } });
      return (await client.next(findCoordinatorResponse, 4))?.coordinators[0]?.errorCode ?? -1;
    });
  }
  await untilResponse(async () => {
    client.send({ schema: joinGroupRequest, version: 5, body: group, clientId: foreign });
    return (await client.next(joinGroupResponse, 5))?.errorCode ?? -1;
  });
  const producer = { transactionalId: foreign, transactionTimeoutMs: 10_000 };
  await untilResponse(async () => {
    client.send({ schema: initProducerIdRequest, version: 2, body: producer, clientId: foreign });
    return (await client.next(initProducerIdResponse, 2))?.errorCode ?? -1;
  });
  client.close();
  expectClean(secured);
});

test('a certificate subject cannot forge a log line', async (context) => {
  const secured = await startSecured(context, {
    listeners: 'SSL://127.0.0.1:0',
    'ssl.client.auth': 'required',
    ...tlsSettings(),
  });
  const { key, certificate: cert } = certificateOf(foreign.slice(0, 60));
  const socket = connectTls({ port: secured.broker.port, host: '127.0.0.1', ca: authority.certificate, key, cert });
  await once(socket, 'secureConnect');
  while (secured.lines('"msg":"login"').length === 0) await new Promise((resolve) => setImmediate(resolve));
  socket.destroy();
  expectClean(secured);
});

/** Retries while the coordinator's topic is being created. */
async function untilResponse(ask: () => Promise<number>): Promise<void> {
  const retriable = [14, 15, 16, 51];
  const isServed = async (): Promise<boolean> => {
    const code = await ask();
    assert.ok(code === 0 || retriable.includes(code), `error ${code}`);
    return code === 0;
  };
  await until('a coordinator', isServed, { timeoutMs: 20_000, intervalMs: 20 });
}
