/**
 * Tests every broker port with every kind of client certificate, on new and resumed TLS sessions and after a CA is removed.
 */
import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect, type ConnectionOptions } from 'node:tls';
import { until } from '@jackdaw/harness';
import { issueCertificate, type IssuedCertificate } from '@jackdaw/pki';
import { freePorts } from '@jackdaw/testing';
import { authority, certificateOf, days, loopback, startSecured, tlsSettings } from './secured-brokers.ts';

const apiVersions = Buffer.from('0000000a00120000000000080000', 'hex');
const metadata = Buffer.from('0000000e0003000100000008000000000000', 'hex');
const settingsFrame = Buffer.from('000000040000000000', 'hex');
const http2 = Buffer.concat([Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), settingsFrame]);
const scrape = Buffer.from('GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n');

const others = issueCertificate({ commonName: 'others', usage: 'authority', ...days(0, 10) });
const identities: ReadonlyMap<string, IssuedCertificate | null> = new Map([
  ['nothing', null],
  ['another authority', certificateOf('alice', [], others)],
  ['expired', issueCertificate({ commonName: 'alice', usage: 'client', ...days(-9, -2) }, authority)],
  ['a client', certificateOf('alice')],
  ['a broker', certificateOf('broker', loopback)],
]);
const good = ['a client', 'a broker'];

interface Port {
  readonly hello: Buffer;
  readonly alpn?: string;
  /** The identities that get a response. */
  readonly answers: readonly string[];
}

const ports: ReadonlyMap<string, Port> = new Map([
  ['clients, certificate required', { hello: apiVersions, answers: good }],
  ['clients, certificate requested', { hello: apiVersions, answers: ['nothing', ...good] }],
  // This listener ignores certificates and requires SASL.
  ['clients with a login', { hello: metadata, answers: [] }],
  ['brokers', { hello: http2, alpn: 'h2', answers: ['a broker'] }],
  ['admin', { hello: scrape, answers: good }],
]);

interface Outcome {
  readonly answer: number;
  readonly error: string;
  readonly session: Buffer | undefined;
}

function visit(port: number, { hello, alpn }: Port, options: ConnectionOptions): Promise<Outcome> {
  return new Promise((resolve) => {
    let [answer, error, session] = [0, '', options.session];
    const protocols = alpn === undefined ? {} : { ALPNProtocols: [alpn] };
    const socket = connect({ host: '127.0.0.1', port, ca: authority.certificate, ...protocols, ...options });
    socket.on('secureConnect', () => socket.write(hello));
    socket.on('session', (given: Buffer) => (session = given));
    socket.on('error', (cause: Error & { code?: string }) => (error = cause.code ?? cause.message));
    socket.on('data', (bytes: Buffer) => {
      answer += bytes.length;
      socket.destroy();
    });
    socket.on('close', () => resolve({ answer, error, session }));
  });
}

function shown(identity: IssuedCertificate | null): ConnectionOptions {
  return identity === null ? {} : { key: identity.key, cert: identity.certificate };
}

test('each port responds only to permitted clients, on new and resumed TLS sessions', async (context) => {
  const [required = 0, requested = 0, login = 0, brokers = 0, admin = 0] = await freePorts(5);
  const { lines } = await startSecured(context, {
    'node.id': '1',
    listeners: `A://127.0.0.1:${required},B://127.0.0.1:${requested},C://127.0.0.1:${login},CONTROLLER://127.0.0.1:${brokers}`,
    'listener.security.protocol.map': 'A:SSL,B:SSL,C:SASL_SSL,CONTROLLER:SSL',
    'inter.broker.listener.name': 'A',
    'controller.quorum.voters': `1@127.0.0.1:${brokers}`,
    'listener.name.a.ssl.client.auth': 'required',
    'listener.name.b.ssl.client.auth': 'requested',
    'listener.name.c.sasl.enabled.mechanisms': 'SCRAM-SHA-256',
    'admin.port': String(admin),
    'admin.security.protocol': 'SSL',
    'listener.name.admin.ssl.client.auth': 'required',
    ...tlsSettings(),
  });
  const numbers = [required, requested, login, brokers, admin];
  const wrong: string[] = [];
  for (const [i, [name, port]] of [...ports].entries()) {
    for (const [identity, certificate] of identities) {
      for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
        let session: Buffer | undefined;
        for (const connection of ['first', 'second', 'third']) {
          const resumed = session === undefined ? {} : { session };
          const outcome = await visit(numbers[i] ?? 0, port, { ...shown(certificate), ...resumed, maxVersion });
          session = outcome.session;
          const isRight = outcome.answer > 0 === port.answers.includes(identity);
          if (!isRight) wrong.push(`${name}, ${identity}, ${maxVersion}, ${connection}: ${outcome.answer} bytes`);
          // Without a TLS alert, a client would keep retrying until its timeout.
          const isTold = outcome.error.includes('ALERT') || outcome.answer > 0 || i === 2 || i === 4;
          if (!isTold) wrong.push(`${name}, ${identity}, ${maxVersion}, ${connection}: not told why (${outcome.error})`);
        }
      }
    }
  }
  assert.deepEqual(wrong, []);
  assert.ok(lines('the client presented no certificate').length > 0);
});

test(
  'a client whose CA is no longer trusted is disconnected, and cannot resume its session',
  { timeout: 60_000 },
  async (context) => {
    const directory = mkdtempSync(join(tmpdir(), 'jackdaw-identities-'));
    context.after(() => rmSync(directory, { recursive: true, force: true }));
    const file = join(directory, 'trusted.pem');
    const trust = (...trusted: IssuedCertificate[]): void => {
      writeFileSync(`${file}.new`, trusted.map(({ certificate }) => certificate).join(''));
      renameSync(`${file}.new`, file);
    };
    trust(authority, others);
    const { 'ssl.truststore.certificates': _, ...own } = tlsSettings();
    const { broker, lines } = await startSecured(context, {
      listeners: 'SSL://127.0.0.1:0',
      'ssl.client.auth': 'required',
      'ssl.truststore.location': file,
      ...own,
    });
    const options = shown(certificateOf('alice', [], others));
    const port = { hello: apiVersions, answers: [] };
    const first = await visit(broker.port, port, options);
    assert.ok(first.answer > 0);
    const hold = async (identity: IssuedCertificate) => {
      const socket = connect({ host: '127.0.0.1', port: broker.port, ca: authority.certificate, ...shown(identity) });
      context.after(() => socket.destroy());
      socket.on('error', () => undefined).write(apiVersions);
      await once(socket, 'data');
      return socket;
    };
    const [kept, revoked] = [await hold(certificateOf('bob')), await hold(certificateOf('alice', [], others))];
    const whenClosed = new Promise((resolve) => void revoked.once('close', resolve));
    trust(authority, { ...others, certificate: others.certificate.replaceAll(/^(?=.)/gm, '# ') });
    await until('the new trust store is read', () => lines('reloaded the TLS certificates').length > 0, { timeoutMs: 20_000 });
    const second = await visit(broker.port, port, { ...options, ...(first.session && { session: first.session }) });
    assert.equal(second.answer, 0);
    await whenClosed;
    kept.write(apiVersions);
    await once(kept, 'data');
  },
);
