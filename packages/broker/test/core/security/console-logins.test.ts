/** Tests console logins with SASL listener users and with client certificates on the admin port. */
import assert from 'node:assert/strict';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { test } from 'node:test';
import { authority, certificateOf, startSecured, tlsSettings } from './secured-brokers.ts';

interface Answer {
  readonly status: number | undefined;
  readonly cookie: string;
  readonly body: { readonly principal?: string | null };
}

interface Request {
  readonly port: number;
  readonly own?: ReturnType<typeof certificateOf>;
  readonly login?: { readonly user: string; readonly password: string };
}

async function session({ port, own, login }: Request): Promise<Answer> {
  const text = login === undefined ? undefined : JSON.stringify(login);
  const options = {
    host: '127.0.0.1',
    port,
    path: '/api/v1/session',
    method: text === undefined ? 'GET' : 'POST',
    agent: false as const,
    ca: authority.certificate,
    headers: { 'x-jackdaw-console': '1' },
    ...(own !== undefined && { key: own.key, cert: own.certificate }),
  };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(options, resolve).on('error', reject).end(text);
  });
  const chunks: Buffer[] = [];
  for await (const chunk of response as AsyncIterable<Buffer>) chunks.push(chunk);
  const body = JSON.parse(Buffer.concat(chunks).toString()) as Answer['body'];
  return { status: response.statusCode, cookie: response.headers['set-cookie']?.[0] ?? '', body };
}

const admin = { 'admin.port': '0', 'admin.security.protocol': 'SSL' };

test('listener users log in to the console with a secure cookie, and failures are logged', async (context) => {
  const module = (kind: string, options: string): string =>
    `org.apache.kafka.common.security.${kind}LoginModule required ${options};`;
  const { broker, lines } = await startSecured(context, {
    ...admin,
    ...tlsSettings(),
    listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
    'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256',
    'listener.name.sasl_plaintext.plain.sasl.jaas.config': module('plain.Plain', 'user_alice="wonder"'),
    'listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config': module('scram.Scram', 'username="root" password="s3cret"'),
    'connection.failed.authentication.delay.ms': '0',
  });
  const port = broker.adminPort;
  for (const [user, password] of [
    ['alice', 'wonder'],
    ['root', 's3cret'],
  ] as const) {
    const { status, cookie, body } = await session({ port, login: { user, password } });
    assert.deepEqual([status, body.principal], [200, `User:${user}`]);
    assert.match(cookie, /; HttpOnly; SameSite=Strict; .*; Secure$/);
  }
  for (const user of ['alice', 'root', 'nobody']) {
    const { status, cookie } = await session({ port, login: { user, password: 'guess-me' } });
    assert.deepEqual([status, cookie], [401, '']);
  }
  assert.match(lines('authentication failed for')[0] ?? '', /"listener":"admin".*"mechanism":"console"/);
  assert.deepEqual([...lines('guess-me'), ...lines('wonder'), ...lines('s3cret')], []);
});

test('a client certificate authenticates the user if the admin port requires one', async (context) => {
  const { broker } = await startSecured(context, {
    ...admin,
    ...tlsSettings(),
    listeners: 'SSL://127.0.0.1:0',
    'listener.name.admin.ssl.client.auth': 'required',
    'ssl.principal.mapping.rules': 'RULE:^CN=([a-z]+).*$/$1/,DEFAULT',
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:anna',
  });
  const { body } = await session({ port: broker.adminPort, own: certificateOf('anna') });
  assert.equal(body.principal, 'User:anna');
  await assert.rejects(session({ port: broker.adminPort }));
});
