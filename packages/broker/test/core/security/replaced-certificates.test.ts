/** Tests certificate reloading: a valid certificate stays in use until an equally valid one replaces it. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { issueCertificate, type CertificateRequest, type IssuedCertificate } from '@jackdaw/pki';
import { loadConfig } from '../../../src/load-config.ts';
import { linkSecurityOf } from '../../../src/core/security/link-settings.ts';
import { ListenerSettings } from '../../../src/core/security/listener-settings.ts';
import { TlsContexts } from '../../../src/core/security/tls-contexts.ts';
import { authority, certificateOf, days, loopback, tlsSettings } from './secured-brokers.ts';

const dayMs = 86_400_000;
const below = issueCertificate({ commonName: 'below', usage: 'authority', ...days(0, 100) }, authority);
const past = issueCertificate({ commonName: 'past', usage: 'authority', ...days(-9, -2) }, authority);
const others = issueCertificate({ commonName: 'others', usage: 'authority', ...days(0, 100) });

function brokers(changes: Partial<CertificateRequest>, signer: IssuedCertificate = authority): IssuedCertificate {
  return issueCertificate({ commonName: 'broker', hosts: loopback, usage: 'both', ...days(0, 90), ...changes }, signer);
}

const textOf = ({ key, certificate }: IssuedCertificate, ...issuers: readonly IssuedCertificate[]): string =>
  [key, certificate, ...issuers.map((issuer) => issuer.certificate)].join('');

interface Replaced {
  readonly contexts: TlsContexts;
  readonly install: (text: string, trusted?: string) => void;
  /** Returns the serial number of the certificate that clients see. */
  readonly shown: () => string;
}

/** Installs a certificate file for a client listener or, with `isForLinks`, for the inter-broker port. */
function installed(context: TestContext, text: string, { isForLinks = false } = {}): Replaced {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-replaced-'));
  context.after(() => rmSync(directory, { recursive: true, force: true }));
  const [file, trustFile] = [join(directory, 'broker.pem'), join(directory, 'trust.pem')];
  const install = (own: string, trusted = authority.certificate): void => {
    writeFileSync(file, own);
    writeFileSync(trustFile, trusted);
  };
  install(text);
  const settings = {
    listeners: 'SSL://127.0.0.1:9092,CONTROLLER://127.0.0.1:9192',
    'security.inter.broker.protocol': 'SSL',
    'ssl.keystore.location': file,
    'ssl.truststore.location': trustFile,
  };
  const loaded = loadConfig({ env: {}, sets: Object.entries(settings).map(([name, value]) => `${name}=${value}`) });
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
  const { config } = loaded;
  const contexts = new TlsContexts(new ListenerSettings(config.view, isForLinks ? 'CONTROLLER' : 'SSL'));
  if (isForLinks) linkSecurityOf(config, () => contexts, { warnRateLimited: () => undefined } as never);
  const shown = (): string => String(contexts.identity.entries[0]?.chain[0]?.serialNumber);
  return { contexts, install, shown };
}

const good = textOf(brokers({}));
const chained = textOf(brokers({}, below), below);
const rejections: readonly (readonly [what: string, before: string, after: string, RegExp])[] = [
  ['has expired', good, textOf(brokers(days(-9, -2))), /certificate of CN=broker expired on 20.*Z/],
  ['is not valid yet', good, textOf(brokers(days(2, 9))), /certificate of CN=broker is not valid before 20/],
  ['has an issuer that has expired', chained, textOf(brokers({}, past), past), /certificate of CN=past expired on/],
  ['comes without its issuer', chained, textOf(brokers({}, below)), /lacks the certificate of CN=below, the issuer of CN=broker/],
  ['does not fit its key', good, textOf({ ...brokers({}), key: brokers({}).key }), /none of its certificates matches its key/],
  [
    'lacks a name',
    good,
    textOf(brokers({ hosts: ['localhost'] })),
    /lacks IP Address:127\.0\.0\.1; set ssl\.allow\.san\.changes/,
  ],
  [
    'is for another principal',
    good,
    textOf(brokers({ commonName: 'admin' })),
    /is CN=admin, but that of the old one is CN=broker/,
  ],
  ['is for clients only', good, textOf(brokers({ usage: 'client' })), /extendedKeyUsage lacks serverAuth/],
  ['is one of two, and the other one is lost', good + textOf(certificateOf('b', ['b.example'])), good, /lacks DNS:b\.example/],
];

for (const [what, before, after, expected] of rejections) {
  test(`a certificate that ${what} does not replace a good one`, (context) => {
    const { contexts, install, shown } = installed(context, before);
    const first = shown();
    install(after);
    assert.throws(() => contexts.refresh(Date.now()), expected);
    assert.equal(shown(), first);
    assert.equal(contexts.refresh(Date.now()), false, 'it is reported once');
    install(`${before}\n`);
    assert.equal(contexts.refresh(Date.now()), true);
  });
}

test('a rejected certificate is loaded once it becomes valid or the old one expires', (context) => {
  const { contexts, install, shown } = installed(context, good);
  const first = shown();
  install(textOf(brokers(days(2, 200))));
  assert.throws(() => contexts.refresh(Date.now()), /not valid before/);
  assert.equal(contexts.refresh(Date.now() + dayMs), false);
  assert.equal(contexts.refresh(Date.now() + 3 * dayMs), true);
  assert.notEqual(shown(), first);

  const second = installed(context, chained);
  second.install(textOf(brokers(days(0, 200), below)));
  assert.throws(() => second.contexts.refresh(Date.now()), /the file lacks the certificate/);
  assert.equal(second.contexts.refresh(Date.now() + 80 * dayMs), false);
  assert.equal(second.contexts.refresh(Date.now() + 95 * dayMs), true, 'nothing is worse than an expired one');
});

test('the CA may change, and a chain may omit an issuer that is in the trust store', (context) => {
  const { contexts, install } = installed(context, chained);
  const steps: readonly (readonly [string, string])[] = [
    [good, authority.certificate],
    [textOf(brokers({}, others), others), authority.certificate],
    [textOf(brokers({}, others)), authority.certificate + others.certificate],
    [good, others.certificate],
  ];
  for (const [text, trusted] of steps) {
    install(text, trusted);
    assert.equal(contexts.refresh(Date.now()), true);
  }
  const late = issueCertificate({ commonName: 'late', usage: 'authority', ...days(-9, -2) });
  install(good, late.certificate);
  assert.throws(() => contexts.refresh(Date.now()), /the trust store has no valid certificate.*CN=late expired on/);
});

test('an inter-broker certificate must also be trusted by the local trust store', (context) => {
  const { contexts, install, shown } = installed(context, good, { isForLinks: true });
  const first = shown();
  install(textOf(brokers({}, others)));
  assert.throws(() => contexts.refresh(Date.now()), /the trust store of this listener lacks the CA of its own certificate/);
  install(good, others.certificate);
  assert.throws(() => contexts.refresh(Date.now()), /the trust store of this listener/);
  assert.equal(shown(), first);
  install(textOf(brokers({}, others)), others.certificate);
  assert.equal(contexts.refresh(Date.now()), true);
});

const ssl = { listeners: 'SSL://127.0.0.1:9092', 'security.inter.broker.protocol': 'PLAINTEXT' };

function warningsOf(settings: Record<string, string>): string {
  const loaded = loadConfig({
    env: {},
    sets: Object.entries({ ...ssl, ...settings }).map(([name, value]) => `${name}=${value}`),
  });
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
  return loaded.warnings.join('\n');
}

test('config validation warns once about certificates that peers will reject', () => {
  const expired = brokers(days(-9, -2));
  const late = issueCertificate({ commonName: 'late', usage: 'authority', ...days(-9, -2) });
  const alone = brokers({}, below);
  const both = { listeners: 'SSL://127.0.0.1:9092,B://127.0.0.1:9093', 'listener.security.protocol.map': 'B:SSL,SSL:SSL' };
  const cases: readonly (readonly [Record<string, string>, RegExp])[] = [
    [tlsSettings(expired), /listener SSL: the certificate of CN=broker expired on .*: clients and brokers will reject it/],
    [{ ...tlsSettings(expired), ...both }, /listeners SSL, B: the certificate of CN=broker expired on/],
    [tlsSettings(brokers(days(2, 9))), /is not valid before/],
    [
      { ...tlsSettings(), 'advertised.listeners': 'SSL://kafka.example:9092' },
      /does not match the advertised host kafka\.example/,
    ],
    [{ ...tlsSettings(), 'ssl.truststore.certificates': late.certificate }, /the trust store has no valid certificate/],
    [
      { ...tlsSettings(), 'ssl.truststore.certificates': authority.certificate + late.certificate },
      /trust store, .* CN=late expired on/,
    ],
    [
      tlsSettings({ ...alone, certificate: alone.certificate + others.certificate }),
      /lacks the certificate of CN=below, the issuer of CN=broker: clients and brokers will reject it/,
    ],
    [
      { ...tlsSettings(brokers({}, others)), 'security.inter.broker.protocol': 'SSL' },
      /listener CONTROLLER: the trust store of this listener lacks the CA of its own certificate/,
    ],
  ];
  for (const [settings, expected] of cases) assert.match(warningsOf(settings), expected);
  assert.doesNotMatch(warningsOf(tlsSettings()), /certificate/);
  const unchecked = { 'advertised.listeners': 'SSL://kafka.example:9092', 'ssl.endpoint.identification.algorithm': '' };
  assert.doesNotMatch(warningsOf({ ...tlsSettings(), ...unchecked }), /certificate/);
});

test('config validation warns about an inter-broker certificate that names its host only in the common name', () => {
  const commonNameOnly = { ...tlsSettings(brokers({ commonName: 'localhost', hosts: [] })), listeners: 'SSL://localhost:9092' };
  const secureLinks = { 'security.inter.broker.protocol': 'SSL' };
  const warning = /listener CONTROLLER: its certificate has no host as a subject alternative name/;
  assert.match(warningsOf({ ...commonNameOnly, ...secureLinks }), warning);
  assert.doesNotMatch(warningsOf(commonNameOnly), warning);
  assert.doesNotMatch(warningsOf({ ...commonNameOnly, ...secureLinks, 'ssl.endpoint.identification.algorithm': '' }), warning);
  assert.doesNotMatch(warningsOf({ ...tlsSettings(), ...secureLinks }), warning);
});

test('a new trust store applies even if the new certificate is rejected', (context) => {
  const { contexts, install, shown } = installed(context, textOf(brokers({})));
  const before = shown();
  install(textOf(brokers(days(-9, -2))), others.certificate);
  assert.throws(() => contexts.refresh(Date.now()), /expired/);
  assert.equal(shown(), before);
  assert.deepEqual(
    contexts.identity.trusted?.map(({ subject }) => subject),
    ['CN=others'],
  );
  assert.ok(String(contexts.options.ca).includes(others.certificate.trim()));
});
