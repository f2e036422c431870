/** Tests which deletions of SCRAM credentials count as locking out the last super user. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lockedOutSuperUsers } from '../../../src/core/security/super-user-logins.ts';
import { loadConfig } from '../../../src/load-config.ts';
import { tlsSettings } from './secured-brokers.ts';
import { oauthSettings } from './signed-tokens.ts';

type Settings = Readonly<Record<string, string>>;

const base = {
  listeners: 'SASL_SSL://127.0.0.1:9092',
  ...tlsSettings(),
  'security.inter.broker.protocol': 'SSL',
  'sasl.enabled.mechanisms': 'SCRAM-SHA-512',
  'authorizer.class.name': 'StandardAuthorizer',
  'super.users': 'User:admin',
};
const credential = { salt: new Uint8Array(0), storedKey: new Uint8Array(0), serverKey: new Uint8Array(0), iterations: 4_096 };
const users = new Map([
  ['admin', new Map([[2, credential]])],
  ['second', new Map([[2, credential]])],
  ['sha256', new Map([[1, credential]])],
]);
const tokens = { ...oauthSettings, 'sasl.enabled.mechanisms': 'SCRAM-SHA-512,OAUTHBEARER' };
const plain = {
  'sasl.enabled.mechanisms': 'SCRAM-SHA-512,PLAIN',
  'listener.name.sasl_ssl.plain.sasl.jaas.config':
    'org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="x";',
};
const certificates = { listeners: `${base.listeners},SSL://127.0.0.1:9094`, 'ssl.client.auth': 'required' };

const cases: readonly (readonly [what: string, settings: Settings, isLockedOut: boolean])[] = [
  ['no other super user', {}, true],
  ['a super user who does not exist', { 'super.users': 'User:admin;User:ghost' }, true],
  ['a super user whose mechanism no listener enables', { 'super.users': 'User:admin;User:sha256' }, true],
  ['an anonymous super user who has no listener', { 'super.users': 'User:admin;User:ANONYMOUS' }, true],
  ['tokens that cannot name a super user', tokens, true],
  ['no authorizer', { 'authorizer.class.name': '' }, false],
  ['a second super user', { 'super.users': 'User:admin;User:second' }, false],
  ['a PLAIN password for the same user', plain, false],
  ['a group of super users', { ...tokens, 'super.users': 'User:admin;Group:ops' }, false],
  ['a super user with a certificate', { ...certificates, 'super.users': 'User:admin;User:CN=ops' }, false],
];

for (const [what, settings, isLockedOut] of cases) {
  test(`with ${what}, deleting admin is ${isLockedOut ? 'a' : 'no'} lockout`, () => {
    const loaded = loadConfig({
      env: {},
      sets: Object.entries({ ...base, ...settings }).map(([key, value]) => `${key}=${value}`),
    });
    assert.ok(loaded.ok, JSON.stringify(loaded.ok || loaded.errors));
    assert.deepEqual(
      lockedOutSuperUsers(loaded.config, users, (name) => name === 'admin'),
      isLockedOut ? ['admin'] : [],
    );
  });
}
