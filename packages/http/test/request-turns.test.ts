/** Tests the order in which several users' requests get event-loop time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RequestTurns } from '../src/request-turns.ts';
import { scheduler } from './scopes.ts';

test('users take turns, and requests in progress go before new ones', async () => {
  const turns = new RequestTurns({ monotonicMs: () => 0, wallMs: () => 0 }, scheduler);
  const order: string[] = [];
  const steps = [
    ...Array.from({ length: 200 }, () => ['anna', 'start'] as const),
    ['anna', 'resume'] as const,
    ['anna', 'continue'] as const,
    ['ben', 'start'] as const,
  ];
  await Promise.all(steps.map(([owner, kind]) => turns.wait(owner, kind).then(() => order.push(`${owner} ${kind}`))));
  assert.deepEqual(order.slice(0, 4), ['anna continue', 'ben start', 'anna resume', 'anna start']);
});

test('a burst starts only once it has arrived, and other users go on meanwhile', async () => {
  const turns = new RequestTurns({ monotonicMs: () => 0, wallMs: () => 0 }, scheduler);
  let started = 0;
  const arrive = () => turns.wait('anna', 'start').then(() => started++);
  const burst = Array.from({ length: 20 }, arrive);
  await turns.wait('ben', 'start');
  assert.equal(started, 0);
  await Promise.all(burst);
});

test('after a long step its user pauses, and another user takes several steps meanwhile', async () => {
  let nowMs = 0;
  const pauses: { delayMs: number; end: () => void }[] = [];
  const setTimer = (delayMs: number, end: () => void) => {
    pauses.push({ delayMs, end });
    return { cancel: () => undefined };
  };
  const turns = new RequestTurns({ monotonicMs: () => nowMs, wallMs: () => 0 }, { ...scheduler, setTimer });
  const first = turns.wait('anna', 'start').then(() => (nowMs += 100));
  let hasSecondRun = false;
  const second = turns.wait('anna', 'start').then(() => (hasSecondRun = true));
  await first;
  for (let i = 0; i < 10; i++) await turns.wait('ben', 'resume');
  assert.equal(hasSecondRun, false);
  assert.equal(pauses[0]?.delayMs, 50);
  pauses[0]?.end();
  await second;
});
