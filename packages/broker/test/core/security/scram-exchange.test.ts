/** Tests the server side of SCRAM with the example from RFC 7677 and with invalid client messages. */
import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { test } from 'node:test';
import { clientProof, saltedPassword, scramKeys } from '@jackdaw/client/security';
import type { CredentialStore, ScramCredential } from '../../../src/core/security/credentials.ts';
import { anonymous } from '../../../src/core/security/principal.ts';
import type { SaslStep } from '../../../src/core/security/sasl-exchange.ts';
import { scramExchange } from '../../../src/core/security/scram-exchange.ts';

const mechanism = 'SCRAM-SHA-256';
const salt = Buffer.from('W22ZaJ0SNY7soEsUEjb6gQ==', 'base64');
const nonce = '%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0';

const credentialOf = async (password: string, iterations = 4096): Promise<ScramCredential> => {
  return { salt, iterations, ...scramKeys(mechanism, await saltedPassword(mechanism, password, { salt, iterations })) };
};

async function storeOf(iterations?: number): Promise<CredentialStore> {
  const credential = await credentialOf('pencil', iterations);
  const owner = { ...anonymous, name: 'bob' };
  return {
    scram: (user) => (user === 'user' ? credential : null),
    token: (id) => (id === 'token-1' ? { ...credential, owner, expiresMs: 1_234 } : null),
  };
}

interface Attempt {
  readonly password?: string;
  readonly first?: string;
  readonly final?: (text: string) => string;
  readonly store?: CredentialStore;
}

async function login({
  password = 'pencil',
  first = 'n,,n=user,r=rOprNGfwEbeRWgbNEkqO',
  final = (text) => text,
  store,
}: Attempt): Promise<SaslStep> {
  const exchange = scramExchange({ mechanism, credentials: store ?? (await storeOf()), nonce: () => nonce });
  const challenge = await exchange.step(Buffer.from(first));
  if (challenge.kind !== 'challenge') return challenge;
  const serverFirst = Buffer.from(challenge.authBytes).toString();
  const [, r = '', s = '', i = ''] = /^r=(.*),s=(.*),i=(\d+)$/.exec(serverFirst) ?? [];
  const header = first.slice(0, first.indexOf('n=', 2));
  const withoutProof = `c=${Buffer.from(header).toString('base64')},r=${r}`;
  const salted = await saltedPassword(mechanism, password, { salt: Buffer.from(s, 'base64'), iterations: Number(i) });
  const proof = clientProof(mechanism, salted, `${first.slice(header.length)},${serverFirst},${withoutProof}`).toString('base64');
  return await exchange.step(Buffer.from(final(`${withoutProof},p=${proof}`)));
}

test('the example exchange from RFC 7677 is reproduced exactly', async () => {
  const exchange = scramExchange({ mechanism, credentials: await storeOf(), nonce: () => nonce });
  const challenge = await exchange.step(Buffer.from('n,,n=user,r=rOprNGfwEbeRWgbNEkqO'));
  assert.equal(challenge.kind, 'challenge');
  assert.equal(Buffer.from(challenge.authBytes).toString(), `r=rOprNGfwEbeRWgbNEkqO${nonce},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096`);
  const done = await exchange.step(
    Buffer.from(`c=biws,r=rOprNGfwEbeRWgbNEkqO${nonce},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=`),
  );
  assert.equal(done.kind, 'accepted');
  assert.equal(Buffer.from(done.authBytes).toString(), 'v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=');
  assert.deepEqual([done.principal.name, done.expiresMs], ['user', null]);
});

test('a wrong password and an unknown user both fail at the proof, indistinguishably', async () => {
  const wrong = await login({ password: 'pen' });
  const unknown = await login({ first: 'n,,n=nobody,r=abcdefgh' });
  for (const step of [wrong, unknown])
    assert.deepEqual([step.kind, 'clientMessage' in step ? step.clientMessage : ''], ['refused', null]);
  assert.deepEqual(
    ['reason' in wrong && wrong.reason, 'reason' in unknown && unknown.reason],
    ['wrong password', 'unknown user'],
  );
});

test('an unknown user has the same salt each time', async () => {
  const saltOf = async (): Promise<string> => {
    const step = await scramExchange({ mechanism, credentials: await storeOf() }).step(Buffer.from('n,,n=nobody,r=abc'));
    return /s=([^,]+)/.exec('authBytes' in step ? Buffer.from(step.authBytes).toString() : '')?.[1] ?? '';
  };
  const [first, second] = [await saltOf(), await saltOf()];
  assert.equal(first, second);
  assert.ok(first.length >= 32);
});

test('a wrong nonce or channel binding, or a truncated or missing proof, is rejected', async () => {
  const changes: readonly ((text: string) => string)[] = [
    (text) => text.replace(/r=[^,]+/, 'r=rOprNGfwEbeRWgbNEkqO'),
    (text) => text.replace(/r=([^,]+)/, 'r=x$1'),
    (text) => text.replace('c=biws', 'c=eSws'),
    (text) => text.replace(/p=.*/, 'p=AAAA'),
    (text) => text.replace(/,p=.*/, ''),
    () => '',
  ];
  for (const final of changes) assert.equal((await login({ final })).kind, 'refused', final.toString());
});

test('an authorization id is accepted only if it equals the user name', async () => {
  assert.equal((await login({ first: 'n,a=user,n=user,r=abc' })).kind, 'accepted');
  const other = await login({ first: 'n,a=admin,n=user,r=abc' });
  assert.match('reason' in other ? other.reason : '', /authorization id/);
});

test('a delegation token authenticates as its owner until it expires', async () => {
  const step = await login({ first: 'n,,n=token-1,r=abc,tokenauth=true' });
  assert.ok(step.kind === 'accepted');
  assert.deepEqual([step.principal, step.expiresMs], [{ type: 'User', name: 'bob', isTokenAuthenticated: true }, 1_234]);
  assert.equal((await login({ first: 'n,,n=token-2,r=abc,tokenauth=true' })).kind, 'refused');
  assert.equal((await login({ first: 'n,,n=token-1,r=abc' })).kind, 'refused');
});

test('a credential with too few iterations is rejected', async () => {
  const step = await login({ store: await storeOf(1_000) });
  assert.match('reason' in step ? step.reason : '', /fewer than 4096/);
});

test('malformed messages are rejected immediately, and a finished exchange cannot be restarted', async () => {
  for (const first of [
    '',
    'n,,',
    'y,,n=user,r=abc',
    'p=tls-unique,,n=user,r=abc',
    'n,,n=us=er,r=abc',
    `n,,n=${'x'.repeat(5_000)},r=a`,
  ]) {
    assert.equal((await login({ first })).kind, 'refused', first.slice(0, 30));
  }
  const exchange = scramExchange({ mechanism, credentials: await storeOf() });
  await exchange.step(Buffer.from('n,,n=user,r=abc'));
  assert.equal((await exchange.step(Buffer.from('c=biws,r=abc,p=AAAA'))).kind, 'refused');
  assert.equal((await exchange.step(Buffer.from('n,,n=user,r=abc'))).kind, 'refused');
});
