/** Checks that examples/pipeline.mjs is exactly-once, with faults at the moments that could lose or repeat an invoice. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { TestProcess } from '@jackdaw/harness';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { startExample, timeoutMs, whenPrinted } from './example-process.ts';

const [orders, invoices] = ['example.orders', 'example.invoices'];
const needsSignals = { skip: process.platform === 'win32' && 'needs SIGSTOP' };

test('each order gets one invoice despite lost commits, kills, a zombie and killed brokers', needsSignals, async (context) => {
  const cluster = await startCluster({ brokers: 3, topics: { [orders]: { partitions: 3 } } });
  const started: TestProcess[] = [];
  const start = (...faults: string[]): TestProcess => {
    const pipeline = startExample('pipeline', cluster.bootstrapServers, faults);
    started.push(pipeline);
    return pipeline;
  };
  await cluster.produce(orders, ['not an order']);
  const load = new AbortController();
  const placing = placeOrders(cluster, load.signal);
  context.after(async () => {
    load.abort();
    await Promise.allSettled([placing, ...started.map((pipeline) => pipeline.stop('SIGKILL'))]);
    await cluster.stop();
  });

  for (const faults of [['lose-request', 'lose-response', 'kill-before'], ['kill-after']]) {
    const { signal, output } = await start(...faults).whenEnded(timeoutMs);
    assert.equal(signal, 'SIGKILL', output);
  }

  // The zombie wakes up with an open transaction and with fetched orders, which its successor has invoiced in the meantime.
  const zombie = start('freeze-before');
  await whenPrinted(zombie, /fault: freeze-before/);
  const successor = start();
  for (const partition of [0, 1, 2]) await whenPrinted(successor, new RegExp(`invoiced .* partition ${partition}`));
  zombie.child.kill('SIGCONT');
  await whenPrinted(zombie, /will retry[\s\S]*invoiced/);
  assert.equal((await zombie.stop('SIGTERM', timeoutMs)).code, 0, zombie.output);

  // Killing each broker in turn hits every leader and both kinds of coordinator.
  for (const broker of cluster.brokers) {
    await broker.kill();
    await whenPrinted(successor, /(invoiced[\s\S]*){4}/);
    await broker.start();
    for (const topic of [orders, invoices, '__consumer_offsets', '__transaction_state']) await cluster.waitForIsr(topic, 3);
  }

  load.abort();
  const placed = await placing;
  await cluster.waitFor('the last commit', () => cluster.waitForGroup('example.invoicing', orders).then(() => true), timeoutMs);
  assert.equal((await successor.stop('SIGINT', timeoutMs)).code, 0, successor.output);

  const committed = (await cluster.values(invoices)).map((value) => (JSON.parse(value ?? '') as { orderId: string }).orderId);
  assert.deepEqual(committed.toSorted(), placed.toSorted());
  const written = await cluster.values(invoices, { isolationLevel: 'read_uncommitted' });
  assert.ok(written.length > committed.length, 'the faults aborted some invoices');
  context.diagnostic(`${committed.length} invoices were committed, and ${written.length - committed.length} aborted`);
});

test('a backlog that exceeds a request is worked off, and an invoice that never fits stops the program', async (context) => {
  const configs = { 'max.message.bytes': '100000' };
  const cluster = await startCluster({ topics: { [orders]: { partitions: 1 }, [invoices]: { partitions: 1, configs } } });
  context.after(() => cluster.stop());
  const order = (id: string, customer: string): string => JSON.stringify({ id, customer, cents: 100 });
  const ids = Array.from({ length: 5_000 }, (_, index) => `order-${index}`);
  await cluster.produce(
    orders,
    ids.map((id) => order(id, 'ann')),
  );
  const pipeline = startExample('pipeline', cluster.bootstrapServers);
  context.after(() => pipeline.stop('SIGKILL'));
  await cluster.waitFor('the last commit', () => cluster.waitForGroup('example.invoicing', orders).then(() => true), timeoutMs);
  const committed = (await cluster.values(invoices)).map((value) => (JSON.parse(value ?? '') as { orderId: string }).orderId);
  assert.deepEqual(committed, ids);

  await cluster.produce(orders, [order('huge', 'x'.repeat(200_000))]);
  const { code, output } = await pipeline.whenEnded(timeoutMs);
  assert.equal(code, 1, output);
  assert.match(output, /stopping: .*max message size/);
});

/** Writes orders to every partition until the signal is aborted, and returns their ids. */
async function placeOrders(cluster: TestCluster, signal: AbortSignal): Promise<string[]> {
  const ids: string[] = [];
  while (!signal.aborted) {
    const records = [0, 1, 2].map((partition) => {
      const id = `order-${ids.length}`;
      ids.push(id);
      return { partition, value: JSON.stringify({ id, customer: `customer-${partition}`, cents: 100 }) };
    });
    await Promise.all([cluster.produce(orders, records), sleep(200)]);
  }
  return ids;
}
