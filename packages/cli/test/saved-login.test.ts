/** Tests when the tokens of `jackdaw login` are refreshed. test/sso/cli.slow.test.ts tests the commands. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OpenIdClient } from '@jackdaw/client/openid';
import { makeDirectory } from '@jackdaw/harness';
import { SavedLogin } from '../src/login/saved-login.ts';

test('a fresh token is refreshed only if a server has rejected it, and only once', async (t) => {
  const tokensOf = (accessToken: string) => Promise.resolve({ accessToken, refreshToken: 'refresh', lifetimeMs: 3_600_000 });
  const refresh = t.mock.method(OpenIdClient.prototype, 'refresh', () => tokensOf('second'));
  const settings = { issuer: 'http://127.0.0.1:1', clientId: 'cli', clientSecret: null, scope: '', tls: {} };
  const login = new SavedLogin(settings, makeDirectory('login'), 'default');
  await login.logIn(() => tokensOf('first'));
  assert.equal(await login.accessToken(), 'first');
  assert.deepEqual(await Promise.all([login.accessToken('first'), login.accessToken('first')]), ['second', 'second']);
  assert.equal(refresh.mock.callCount(), 1);
});
