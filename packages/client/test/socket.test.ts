/** Tests connecting to an address that leads to several brokers, some of which are dead. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resolveOptions } from '../src/options.ts';
import type { BrokerSocket, ConnectOptions } from '../src/platform.ts';
import { openSocket } from '../src/socket.ts';
import { systemClientPlatform } from '../src/system-client-platform.ts';

type Outcome = 'opens' | 'silent' | 'refused' | 'unresolved';

/** Each attempt has the next outcome, and the last one repeats. */
function connectWith(outcomes: readonly Outcome[], connectTimeoutMs = 60_000) {
  const signals: AbortSignal[] = [];
  const connect = (_address: unknown, { signal, onResolved }: ConnectOptions): Promise<BrokerSocket> => {
    const outcome = outcomes[signals.length] ?? outcomes.at(-1);
    signals.push(signal);
    if (outcome !== 'unresolved') onResolved?.();
    if (outcome === 'opens') return Promise.resolve({} as BrokerSocket);
    if (outcome === 'refused') return Promise.reject(Object.assign(new Error('refused'), { code: 'ECONNREFUSED' }));
    return new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(new Error('cancelled'))));
  };
  const platform = { ...systemClientPlatform, connect };
  const options = resolveOptions({ bootstrapServers: 'service:9092', platform, connectTimeoutMs, connectAttemptDelayMs: 1 });
  return { signals, opened: openSocket({ host: 'service', port: 9092 }, options) };
}

test('a silent attempt does not use up the timeout, and is cancelled when a later one opens', async () => {
  const { signals, opened } = connectWith(['silent', 'silent', 'opens']);
  await opened;
  assert.equal(signals.length, 3);
  assert.equal(signals[0]?.aborted, true);
});

test('a refused connection fails at once', async () => {
  const { signals, opened } = connectWith(['refused', 'opens']);
  await assert.rejects(opened, /cannot connect to service:9092: connection refused/);
  assert.equal(signals.length, 1);
});

test('an address that stays silent times out, and a hanging lookup is not repeated', async () => {
  await assert.rejects(connectWith(['silent'], 30).opened, /timed out after 30 ms/);
  const { signals, opened } = connectWith(['unresolved'], 30);
  await assert.rejects(opened, /timed out after 30 ms/);
  assert.equal(signals.length, 1);
});
