/** Tests how many HTTP requests an address may start in one event-loop turn. */
import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { HttpStartPacing, maxStartsPerTurn, maxStartsWhileAccepting } from '../../src/net/http-start-pacing.ts';

function socketOf(remoteAddress: string, destroyed = false): Socket {
  return { remoteAddress, destroyed } as Socket;
}

test('a flood from one address is spread over turns, and yields to other addresses and new connections', async () => {
  const pacing = new HttpStartPacing();
  const started: number[] = [];
  const total = 2 * maxStartsPerTurn + maxStartsWhileAccepting;
  for (let i = 0; i < total; i++) pacing.admit(socketOf('10.0.0.1'), () => started.push(i));
  pacing.admit(socketOf('10.0.0.1', true), () => assert.fail('its connection is closed'));
  let isOtherStarted = false;
  pacing.admit(socketOf('10.0.0.2'), () => (isOtherStarted = true));
  assert.deepEqual([started.length, isOtherStarted], [maxStartsPerTurn, true]);
  pacing.onAccepted();
  await nextTurn();
  assert.equal(started.length, maxStartsPerTurn + maxStartsWhileAccepting);
  await nextTurn();
  assert.deepEqual(started, [...Array(total).keys()]);
  await nextTurn();
});
