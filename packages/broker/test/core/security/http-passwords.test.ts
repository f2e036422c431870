/** Tests which passwords the console and the API port accept for each listener setup. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, setPassword } from '@jackdaw/client';
import { authority, certificateOf, startSecured, tlsSettings } from './secured-brokers.ts';

const sourcesKey = 'jackdaw.http.password.sources';
const plainUser = (name: string): string =>
  `org.apache.kafka.common.security.plain.PlainLoginModule required user_${name}="secret";`;
const certificatesOnly = {
  listeners: 'CLIENT://127.0.0.1:0',
  'listener.security.protocol.map': 'CLIENT:SSL',
  'listener.name.client.ssl.client.auth': 'required',
};
const withSasl = {
  ...certificatesOnly,
  listeners: 'CLIENT://127.0.0.1:0,OTHER://127.0.0.1:0',
  'listener.security.protocol.map': 'CLIENT:SSL,OTHER:SASL_SSL',
  'listener.name.other.plain.sasl.jaas.config': plainUser('plain'),
};
const interBroker = { ...withSasl, 'inter.broker.listener.name': 'OTHER' };
const anonymous = {
  ...certificatesOnly,
  'listener.name.client.ssl.client.auth': 'none',
  'authorizer.class.name': 'StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
};

/** The user `stored` has a SCRAM-SHA-256 credential, and `plain` is a user of the listener OTHER. */
const cases: readonly (readonly [name: string, settings: Record<string, string>, accepted: readonly string[]])[] = [
  ['a certificates-only cluster accepts no password', certificatesOnly, []],
  ['a SASL client listener admits its own users only', withSasl, ['plain']],
  ['the users of a separate inter-broker listener are rejected', interBroker, []],
  [
    'a password is rejected if its listener also requires a certificate',
    { ...withSasl, 'listener.name.other.ssl.client.auth': 'required' },
    [],
  ],
  ['stored users are accepted if no listener authenticates clients', anonymous, ['stored']],
  ['the operator can admit the users of a listener', { ...interBroker, [sourcesKey]: 'other' }, ['plain']],
  ['the operator can admit stored users instead', { ...withSasl, [sourcesKey]: 'SCRAM-SHA-256' }, ['stored']],
];

for (const [name, settings, accepted] of cases) {
  test(name, async (context) => {
    const ports = { 'admin.port': '0', 'schema.registry.port': '0' };
    const { broker, bootstrapServers, lines } = await startSecured(context, { ...tlsSettings(), ...ports, ...settings });
    const { key, certificate: cert } = certificateOf('admin');
    const admin = await Cluster.connect({ bootstrapServers, tls: { ca: authority.certificate, key, cert } });
    try {
      await setPassword(admin, 'stored', { password: 'secret', mechanisms: ['SCRAM-SHA-256'], iterations: 4_096 });
    } finally {
      await admin.close();
    }
    const expectStatus = async (user: string): Promise<void> => {
      const authorization = `Basic ${Buffer.from(`${user}:secret`).toString('base64')}`;
      const login = { method: 'POST', headers: { 'x-jackdaw-console': '1' }, body: JSON.stringify({ user, password: 'secret' }) };
      const responses = await Promise.all([
        fetch(`http://127.0.0.1:${broker.registryPort}/topics`, { headers: { authorization } }),
        fetch(`http://127.0.0.1:${broker.adminPort}/api/v1/session`, login),
      ]);
      const expected = accepted.includes(user) ? 200 : 401;
      assert.deepEqual(
        responses.map(({ status }) => status),
        [expected, expected],
        user,
      );
    };
    await Promise.all(['stored', 'plain'].map(expectStatus));
    assert.equal(lines('requires a login, but accepts none').length, accepted.length === 0 ? 2 : 0);
  });
}

test('an unknown password source fails startup', async (context) => {
  await assert.rejects(
    startSecured(context, { ...tlsSettings(), ...withSasl, [sourcesKey]: 'CLIENT' }),
    /CLIENT is neither a SASL listener nor a SCRAM mechanism; use one or more of OTHER, SCRAM-SHA-256/,
  );
});
