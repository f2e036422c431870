/** Tests when sessions end. An expired session aborts its signal, and thus its streams, without a further request. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { limitTable, Prng, type Timers } from '@jackdaw/base';
import type { ConsoleHost, IdentityProvider, TokenGrant } from '../src/host.ts';
import { SessionStore } from '../src/http/session-store.ts';

const minuteMs = 60_000;
const principal = { type: 'User', name: 'alice', isTokenAuthenticated: false };
const grant: TokenGrant = { principal: { ...principal, groups: ['ops'] }, lifetimeMs: 4 * minuteMs, refreshToken: 'first' };

function newHost(context: TestContext, refresh?: IdentityProvider['refresh']): ConsoleHost {
  context.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  const scheduler: Timers = {
    setTimer: (delayMs, callback) => {
      const timeout = setTimeout(callback, delayMs);
      return { cancel: () => clearTimeout(timeout) };
    },
  };
  const clock = { monotonicMs: () => Date.now(), wallMs: () => Date.now() };
  const host: unknown = {
    clock,
    scheduler,
    random: new Prng(1),
    identityProvider: { refresh },
    clusterId: () => 'id',
    nodeId: 1,
    settings: { publicUrl: null },
    audit: () => undefined,
  };
  return host as ConsoleHost;
}

function newSessions(context: TestContext, refresh?: IdentityProvider['refresh']): SessionStore {
  return new SessionStore(newHost(context, refresh));
}

function logIn(sessions: SessionStore, name = 'alice'): { readonly use: () => Promise<AbortSignal | undefined> } {
  const secret = sessions.begin({ principal: { ...principal, name }, address: '127.0.0.1' }, null);
  return { use: async () => (await sessions.query(secret, 'use'))?.ended };
}

test('a session ends an hour after its last request', async (context) => {
  const { use } = logIn(newSessions(context));
  context.mock.timers.tick(30 * minuteMs);
  const ended = await use();
  context.mock.timers.tick(59 * minuteMs);
  assert.equal(ended?.aborted, false);
  context.mock.timers.tick(minuteMs);
  assert.equal(ended?.aborted, true);
  assert.equal(await use(), undefined);
});

test('a session in constant use ends after 12 hours', async (context) => {
  const { use } = logIn(newSessions(context));
  const ended = await use();
  for (let halfHours = 0; halfHours < 24; halfHours++) {
    assert.equal((await use())?.aborted, false);
    context.mock.timers.tick(30 * minuteMs);
  }
  assert.equal(ended?.aborted, true);
});

test('a user who logs in again and again evicts only their own sessions', async (context) => {
  const sessions = newSessions(context);
  const alice = logIn(sessions);
  const bobs = Array.from({ length: limitTable.consoleSessions.value }, () => logIn(sessions, 'bob'));
  assert.equal((await alice.use())?.aborted, false);
  assert.deepEqual(await Promise.all(bobs.slice(0, 2).map(async ({ use }) => (await use()) !== undefined)), [false, true]);
});

/** Begins a single sign-on session whose refreshes have these results. */
function signOn(context: TestContext, results: Awaited<ReturnType<IdentityProvider['refresh']>>[]) {
  const usedTokens: string[] = [];
  const sessions = newSessions(context, (token) => {
    usedTokens.push(token);
    return Promise.resolve(results.shift() ?? 'denied');
  });
  const secret = sessions.begin({ principal: grant.principal, address: '127.0.0.1' }, grant);
  const groups = async () => (await sessions.query(secret, 'use'))?.principal.groups;
  return { usedTokens, groups, check: () => sessions.query(secret, 'check') };
}

test('concurrent requests share one refresh of the groups, and a denied refresh ends the session', async (context) => {
  const { usedTokens, groups } = signOn(context, [
    { ...grant, principal: { ...principal, groups: ['dev'] }, refreshToken: 'second' },
  ]);
  context.mock.timers.tick(5 * minuteMs);
  assert.deepEqual(await Promise.all([groups(), groups(), groups()]), [['dev'], ['dev'], ['dev']]);
  context.mock.timers.tick(5 * minuteMs);
  assert.equal(await groups(), undefined);
  context.mock.timers.tick(minuteMs);
  assert.equal(await groups(), undefined);
  assert.deepEqual(usedTokens, ['first', 'second']);
});

test('while the provider is down, a session works until its token expires, and resumes afterwards', async (context) => {
  const { groups } = signOn(context, ['unreachable', 'unreachable', grant]);
  for (const expected of [['ops'], undefined, ['ops']]) {
    context.mock.timers.tick(3 * minuteMs);
    assert.deepEqual(await groups(), expected);
  }
});

test("an open stream refreshes its session's token, but does not keep the session alive", async (context) => {
  const { check } = signOn(
    context,
    Array.from({ length: 60 }, () => grant),
  );
  for (let minutes = 0; minutes < 60; minutes++) {
    assert.notEqual(await check(), null);
    context.mock.timers.tick(minuteMs);
  }
  assert.equal(await check(), null);
});
