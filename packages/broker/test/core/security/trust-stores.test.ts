/**
 * Tests which certificates a trust store accepts. As in Java, every certificate in it is a trust anchor, whoever signed it.
 * Everything that JDK 17's PKIX rejects is rejected here too. Unlike in Java, expired anchors are also rejected.
 */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer as createTcpServer, type AddressInfo, type Server } from 'node:net';
import { test } from 'node:test';
import { connect, createServer, type ConnectionOptions } from 'node:tls';
import { issueCertificate, type IssuedCertificate } from '@jackdaw/pki';
import { loadConfig } from '../../../src/load-config.ts';
import { ListenerSettings } from '../../../src/core/security/listener-settings.ts';
import { TlsAcceptor } from '../../../src/core/security/tls-acceptor.ts';
import { TlsContexts } from '../../../src/core/security/tls-contexts.ts';
import { authority as root, certificateOf, days, loopback } from './secured-brokers.ts';

/** A certificate chain, leaf first, and the leaf's key. */
interface Shown {
  readonly key: string;
  readonly chain: readonly string[];
}

const issuedBy = (signer: IssuedCertificate, commonName: string, dates = days(0, 10)): IssuedCertificate =>
  issueCertificate({ commonName, usage: 'authority', ...dates }, signer);
const below = issuedBy(root, 'below');
const outsider = issueCertificate({ commonName: 'below', usage: 'authority', ...days(0, 10) });
const expired = issuedBy(root, 'expired', days(-9, -2));
const young = issuedBy(root, 'young', days(2, 9));
const own = certificateOf('own', loopback, below);
const past = issueCertificate({ commonName: 'past', hosts: loopback, usage: 'both', ...days(-9, -2) }, below);

const shown = ({ key, certificate }: IssuedCertificate, ...issuers: readonly IssuedCertificate[]): Shown => ({
  key,
  chain: [certificate, ...issuers.map((issuer) => issuer.certificate)],
});

const limited = readFileSync(new URL('../../../../test/core/security/testdata/limited-authorities.pem', import.meta.url), 'utf8');
const named = new Map(
  (limited.match(/-+BEGIN CERT[^]*?END CERTIFICATE-+\n/g) ?? []).map((text) => [new X509Certificate(text).subject, text]),
);
const pem = (name: string): string => named.get(`CN=${name}`) ?? assert.fail(`no certificate ${name}`);
const limitedChain = (...names: readonly string[]): Shown => ({
  key: limited.slice(0, limited.indexOf('-----BEGIN CERT')),
  chain: names.map(pem),
});

const cases: readonly (readonly [string, trusted: string, Shown, isTaken: boolean])[] = [
  ['its root', root.certificate, shown(own, below), true],
  ['an authority below the root', below.certificate, shown(own, below), true],
  ['the same, which is not shown', below.certificate, shown(own), true],
  ['the certificate itself', own.certificate, shown(own, below), true],
  ['the certificate itself, shown alone', own.certificate, shown(own), true],
  ['another certificate of its authority', certificateOf('other', loopback, below).certificate, shown(own, below), false],
  ['an authority of the same name', outsider.certificate, shown(own, below), false],
  ['the root, with an authority missing between them', root.certificate, shown(own), false],
  ['an expired authority', expired.certificate, shown(certificateOf('own', loopback, expired)), false],
  ['an authority that is not valid yet', young.certificate, shown(certificateOf('own', loopback, young)), false],
  ['itself, and it has expired', past.certificate, shown(past), false],
  ['its authority, and it has expired', below.certificate, shown(past), false],
  ['a certificate that is no authority', own.certificate, shown(certificateOf('own', loopback, own), own), false],
  ['an authority that may not sign', pem('may-not-sign'), limitedChain('of-may-not-sign'), false],
  ['an authority that may have none below itself', pem('none-below'), limitedChain('of-none-below'), true],
  ['the root above one that may have none below itself', pem('root'), limitedChain('of-below', 'below', 'none-below'), false],
  ['the root above one for other names', pem('root'), limitedChain('of-other-names', 'other-names'), false],
];

function contextsOf(trusted: string, { key, chain }: Shown): TlsContexts {
  const settings = {
    listeners: 'SSL://127.0.0.1:9092',
    'security.inter.broker.protocol': 'PLAINTEXT',
    'ssl.keystore.key': key,
    'ssl.keystore.certificate.chain': chain.join(''),
    'ssl.truststore.certificates': trusted,
  };
  const loaded = loadConfig({ env: {}, sets: Object.entries(settings).map(([name, value]) => `${name}=${value}`) });
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
  return new TlsContexts(new ListenerSettings(loaded.config.view, 'SSL'));
}

async function listening(server: Server): Promise<number> {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

/** Returns the listener's reason for rejecting the client, or '' if it is accepted. */
async function problemOfClient(contexts: TlsContexts, { key, chain }: Shown, options: ConnectionOptions): Promise<string> {
  const acceptor = new TlsAcceptor({ contexts, clientAuth: 'required', handshakeTimeoutMs: 10_000 });
  let judged: (problem: string) => void = () => undefined;
  const judgement = new Promise<string>((resolve) => (judged = resolve));
  const server = createTcpServer((socket) =>
    acceptor.accept(socket, { onSecure: () => judged(''), onFailed: ({ reason }) => judged(reason) }),
  );
  const port = await listening(server);
  const client = connect({ host: '127.0.0.1', port, rejectUnauthorized: false, key, cert: chain.join(''), ...options });
  client.on('error', () => undefined);
  const problem = await judgement;
  client.destroy();
  server.close();
  return problem;
}

/** Returns a connecting broker's reason for rejecting the server, or '' if it is accepted. */
async function problemOfServer(contexts: TlsContexts, { key, chain }: Shown): Promise<string> {
  const server = createServer({ key, cert: chain.join('') }, (socket) => socket.on('error', () => undefined));
  const port = await listening(server);
  const { ca, allowPartialTrustChain } = contexts.options;
  const client = connect({ host: '127.0.0.1', port, ca, allowPartialTrustChain });
  const problem = await new Promise<string>((resolve) => {
    client.once('secureConnect', () => resolve(''));
    client.once('error', (error: Error) => resolve(error.message));
  });
  client.destroy();
  server.close();
  return problem;
}

for (const [what, trusted, chain, isAccepted] of cases) {
  test(`a trust store with ${what} ${isAccepted ? 'lets a certificate in' : 'does not'}`, async () => {
    const contexts = contextsOf(trusted, shown(certificateOf('listener', loopback)));
    const problems = await Promise.all([
      problemOfClient(contexts, chain, {}),
      problemOfClient(contexts, chain, { servername: 'localhost' }),
      problemOfServer(contexts, chain),
    ]);
    assert.deepEqual(
      problems.map((problem) => problem === ''),
      [isAccepted, isAccepted, isAccepted],
      problems.join('; '),
    );
    if (!isAccepted) assert.doesNotMatch(String(problems[0]), /[A-Z]{4,}_|UNSPECIFIED/, 'the reason is in plain text');
  });
}
