/** Runs the example service and worker through failures. The manual's test runs the commands of examples/README.md. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TestProcess } from '@jackdaw/harness';
import { freePorts, startCluster } from '@jackdaw/testing';
import { startExample, timeoutMs, whenPrinted } from './example-process.ts';

const needsSignals = { skip: process.platform === 'win32' && 'needs SIGTERM' };

function idsOf(verb: string, programs: readonly TestProcess[]): string[] {
  return programs.flatMap(({ stdout }) => [...stdout.matchAll(new RegExp(`^${verb} +(\\S+)`, 'gm'))].map(([, id = '']) => id));
}

test('each program says what to do if no broker is listening', async () => {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  for (const name of ['service', 'pipeline', 'worker']) {
    const { code, output } = await startExample(name, address).whenEnded(timeoutMs);
    assert.equal(code, 1);
    assert.ok(output.startsWith(`No broker is listening on ${address}.\nRun "npm start"`), output);
  }
});

test('the service ships every order despite an invalid record, a killed broker and a kill', needsSignals, async (context) => {
  const cluster = await startCluster({ brokers: 3 });
  context.after(() => cluster.stop());
  const start = (): TestProcess => {
    const service = startExample('service', cluster.bootstrapServers);
    context.after(() => service.stop('SIGKILL'));
    return service;
  };

  const first = start();
  await whenPrinted(first, /shipped/);
  await Promise.all([whenPrinted(first, /which is not an order/), cluster.produce('example.orders', ['null'])]);
  await cluster.broker(await (await cluster.client()).coordinatorOf('group', 'example.shipping')).kill();
  await whenPrinted(first, /(shipped[\s\S]*){2}/);
  await first.stop('SIGKILL');

  const second = start();
  await whenPrinted(second, /placed/);
  const placed = idsOf('placed', [first, second]);
  await second.whenReady(() => placed.every((id) => idsOf('shipped', [first, second]).includes(id)));
  assert.equal((await second.stop('SIGTERM', timeoutMs)).code, 0, second.output);

  // A clean shutdown commits what was shipped, so the next run repeats nothing.
  const third = start();
  await whenPrinted(third, /shipped/);
  assert.equal((await third.stop('SIGINT', timeoutMs)).code, 0, third.output);
  const shipped = idsOf('shipped', [second, third]);
  assert.deepEqual(shipped, [...new Set(shipped)]);
});

test('the worker finishes its jobs despite a killed broker, and stops cleanly', needsSignals, async (context) => {
  const cluster = await startCluster({ brokers: 3 });
  const worker = startExample('worker', cluster.bootstrapServers);
  context.after(async () => {
    await worker.stop('SIGKILL');
    await cluster.stop();
  });

  await whenPrinted(worker, /sent mail to busy@example.com on attempt 2/);
  await cluster.broker(await cluster.waitForLeader('example.mail', 0)).kill();
  await worker.whenReady(() => ['ann', 'later'].every((name) => worker.stdout.includes(`sent mail to ${name}@`)));
  await cluster.waitForQueue('example.mail');
  assert.deepEqual([...new Set(await cluster.values('dlq.example.mail'))], ['{"to":"no-at-sign"}']);
  assert.equal((await worker.stop('SIGTERM', timeoutMs)).code, 0, worker.output);
});
