/** Tests the order in which a fair semaphore grants its bytes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FairSemaphore } from '../../src/time/fair-semaphore.ts';

/** Queues all requests at once, releases each as soon as it is granted, and returns the order of the grants. */
async function orderOf(semaphore: FairSemaphore, requests: readonly (readonly [name: string, bytes: number])[]): Promise<string> {
  const order: string[] = [];
  await Promise.all(
    requests.map(async ([name, bytes]) => {
      const release = await semaphore.acquire({ user: name.charAt(0), source: name }, bytes);
      order.push(name);
      release();
    }),
  );
  return order.join(' ');
}

test('users take turns, and so do the sources of one user', async () => {
  // The first request is granted before the others are queued.
  const requests = ['a1', 'a1', 'a1', 'a1', 'a2', 'b1', 'b1'].map((name) => [name, 1] as const);
  assert.equal(await orderOf(new FairSemaphore(1, 0), requests), 'a1 a1 b1 a2 b1 a1 a1');
});

test('the reserve goes to a user who holds nothing', async () => {
  const semaphore = new FairSemaphore(2, 1);
  const release = await semaphore.acquire({ user: 'a', source: 'a1' }, 1);
  const second = orderOf(semaphore, [['a1', 1]]);
  assert.equal(await Promise.race([second, orderOf(semaphore, [['b1', 1]])]), 'b1');
  release();
  assert.equal(await second, 'a1');
});

test('a request for more than the total is not starved by smaller ones', async () => {
  const requests = [
    ['a1', 1],
    ['b1', 9],
    ['c1', 1],
  ] as const;
  assert.equal(await orderOf(new FairSemaphore(4, 1), requests), 'a1 b1 c1');
});
