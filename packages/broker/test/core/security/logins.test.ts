/** Tests successful and failed authentication against a real broker, including client errors and log lines. */
import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { connect } from 'node:net';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { apis, Cluster, KafkaError, type ClientOptions } from '@jackdaw/client';
import { authority, certificateOf, days, startSecured, tlsSettings } from './secured-brokers.ts';
import { issueCertificate } from '@jackdaw/pki';

const module = (kind: string, options: string): string =>
  `org.apache.kafka.common.security.${kind}LoginModule required ${options};`;
const saslSsl = {
  listeners: 'SASL_SSL://127.0.0.1:0',
  'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
  'listener.name.sasl_ssl.plain.sasl.jaas.config': module('plain.Plain', 'user_alice="wonder"'),
  'listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config': module('scram.Scram', 'username="admin" password="s3cret"'),
  'listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config': module('scram.Scram', 'username="admin" password="s3cret"'),
  'connection.failed.authentication.delay.ms': '120',
};
const quick = { deadlineMs: 10_000, retryBackoffMs: 20 };

async function topicsOf(options: ClientOptions): Promise<number> {
  const cluster = await Cluster.connect({ ...quick, ...options });
  try {
    return (await cluster.fetchMetadata(null)).topics.length;
  } finally {
    await cluster.close();
  }
}

test('each SASL mechanism works over TLS, and failures get the same delayed error', async (context) => {
  const { bootstrapServers, lines } = await startSecured(context, { ...saslSsl, ...tlsSettings() });
  const tls = { ca: authority.certificate };
  const admin = { username: 'admin', password: 's3cret' };
  assert.equal(await topicsOf({ bootstrapServers, tls, sasl: { mechanism: 'SCRAM-SHA-512', ...admin } }), 0);
  assert.equal(await topicsOf({ bootstrapServers, tls, sasl: { mechanism: 'SCRAM-SHA-256', ...admin } }), 0);
  assert.equal(await topicsOf({ bootstrapServers, tls, sasl: { mechanism: 'PLAIN', username: 'alice', password: 'wonder' } }), 0);

  for (const mechanism of ['PLAIN', 'SCRAM-SHA-256'] as const) {
    const reported = new Set<string>();
    for (const username of ['alice', 'admin', 'nobody']) {
      const startedMs = performance.now();
      const failure = await topicsOf({ bootstrapServers, tls, sasl: { mechanism, username, password: 'guess-me' } }).catch(
        (error: unknown) => error,
      );
      assert.ok(failure instanceof KafkaError, String(failure));
      assert.equal(failure.codeName, 'SASL_AUTHENTICATION_FAILED');
      assert.ok(performance.now() - startedMs >= 115, 'the response waits');
      reported.add(failure.message);
    }
    assert.equal(reported.size, 1, [...reported].join('\n'));
  }
  const [line = ''] = lines('authentication failed for nobody');
  assert.match(line, /"client":"127\.0\.0\.1".*unknown user/);
  assert.deepEqual([...lines('guess-me'), ...lines('s3cret'), ...lines('wonder')], []);
});

test('an unsupported mechanism and a client without SASL or TLS are rejected with a reason', async (context) => {
  const settings = { ...saslSsl, 'sasl.enabled.mechanisms': 'SCRAM-SHA-256', ...tlsSettings() };
  const { bootstrapServers, lines } = await startSecured(context, settings);
  const tls = { ca: authority.certificate };
  const plain = topicsOf({ bootstrapServers, tls, sasl: { mechanism: 'PLAIN', username: 'a', password: 'b' } });
  await assert.rejects(plain, /supports SCRAM-SHA-256/);
  await assert.rejects(topicsOf({ bootstrapServers, tls, deadlineMs: 500 }));
  assert.ok(lines('Metadata before authentication').length > 0);
  await assert.rejects(topicsOf({ bootstrapServers, deadlineMs: 500 }));
  assert.ok(lines('is not using TLS').length > 0);
  await assert.rejects(topicsOf({ bootstrapServers, tls: {}, deadlineMs: 500 }));
});

test('an SSL client certificate is mapped to a principal, and invalid ones are rejected', async (context) => {
  const { bootstrapServers, lines } = await startSecured(context, {
    listeners: 'SSL://127.0.0.1:0',
    'ssl.client.auth': 'required',
    'ssl.principal.mapping.rules': 'RULE:^CN=([^,]+).*$/$1/L',
    ...tlsSettings(),
  });
  const ca = authority.certificate;
  const shown = ({ key, certificate }: { key: string; certificate: string }): ClientOptions => {
    return { bootstrapServers, tls: { ca, key, cert: certificate }, deadlineMs: 500 };
  };
  assert.equal(await topicsOf(shown(certificateOf('Alice'))), 0);
  assert.ok(lines('"user":"alice"').length > 0);
  const outsider = issueCertificate({ commonName: 'authority', usage: 'authority', ...days(0, 10) });
  const expired = issueCertificate({ commonName: 'late', usage: 'client', ...days(-20, -10) }, authority);
  await assert.rejects(topicsOf(shown(certificateOf('Mallory', [], outsider))));
  await assert.rejects(topicsOf(shown(expired)));
  await assert.rejects(topicsOf({ bootstrapServers, tls: { ca }, deadlineMs: 500 }));
  const reasons = ['not in the trust store', 'it or a CA in its chain has expired', 'presented no certificate'];
  for (const reason of reasons) assert.ok(lines(reason).length > 0, reason);
});

test('Kafka 0.10 clients can send raw SASL tokens without request headers', async (context) => {
  const { broker } = await startSecured(context, {
    listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
    'security.inter.broker.protocol': 'PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN',
    'sasl.jaas.config': module('plain.Plain', 'user_al="x"'),
  });
  const speak = async (token: string): Promise<Buffer> => {
    const socket = connect(broker.port, '127.0.0.1');
    const frame = (body: Buffer): Buffer => Buffer.concat([Buffer.of(0, 0, 0, body.length), body]);
    const responses: Buffer[] = [];
    socket.on('data', (chunk: Buffer) => responses.push(chunk));
    // SaslHandshake v0, correlation id 7, client id "c", mechanism PLAIN.
    socket.write(frame(Buffer.concat([Buffer.from('001100000000000700016300', 'hex'), Buffer.from('\x05PLAIN')])));
    await once(socket, 'data');
    socket.write(frame(Buffer.from(token)));
    // ApiVersions v0.
    socket.write(frame(Buffer.from('00120000000000080000', 'hex')));
    // A failure closes the connection. On success, the ApiVersions response follows, which is longer than all the others
    // together.
    let isOver = false;
    socket.once('close', () => (isOver = true));
    while (!isOver && Buffer.concat(responses).length < 200) await Promise.race([once(socket, 'data'), once(socket, 'close')]);
    socket.destroy();
    return Buffer.concat(responses);
  };
  const accepted = await speak('\0al\0x');
  const handshakeBytes = 4 + accepted.readInt32BE(0);
  assert.equal(accepted.readInt32BE(handshakeBytes), 0, 'an empty token answers PLAIN');
  assert.equal(accepted.readInt32BE(handshakeBytes + 8), 8, 'and requests are served');
  const rejected = await speak('\0al\0y');
  assert.equal(rejected.length, 4 + rejected.readInt32BE(0), 'nothing follows the handshake');
});

test('clients re-authenticate before their session expires, or are disconnected', async (context) => {
  const { bootstrapServers, lines } = await startSecured(context, {
    ...saslSsl,
    ...tlsSettings(),
    'connections.max.reauth.ms': '600',
  });
  const sasl = { mechanism: 'SCRAM-SHA-256', username: 'admin', password: 's3cret' } as const;
  const cluster = await Cluster.connect({ ...quick, bootstrapServers, tls: { ca: authority.certificate }, sasl });
  const untilMs = performance.now() + 1_500;
  while (performance.now() < untilMs) {
    await cluster.fetchMetadata(null);
    await sleep(50);
  }
  assert.equal(lines('the SASL session expired').length, 0);
  const connection = await cluster.connectionTo([...cluster.brokers.keys()][0] ?? 1);
  await assert.rejects(async () => {
    for (let i = 0; i < 200; i++) await sleep(50).then(() => connection.call(apis.metadata, { topics: [] }));
  });
  assert.equal(lines('the SASL session expired').length, 1);
  await cluster.close();
});

test('unauthenticated connections time out and are limited per IP address', { timeout: 25_000 }, async (context) => {
  const { broker, lines } = await startSecured(context, {
    ...saslSsl,
    ...tlsSettings(),
    'jackdaw.login.timeout.ms': '300',
    'jackdaw.max.logins.per.ip': '3',
  });
  const sockets = Array.from({ length: 5 }, () => connect(broker.port, '127.0.0.1'));
  // The default login timeout, 30 s, would exceed the test's.
  await Promise.all(sockets.map((socket) => once(socket.on('error', () => undefined).resume(), 'close')));
  assert.ok(lines('jackdaw.max.logins.per.ip=3 reached').length > 0);
});
