/**
 * Tests that a process exits promptly once its clusters are stopped, because Jest and other runners warn about open handles.
 * Each check runs in a child process, since the test runner has its own timers and sockets.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';

const run = promisify(execFile);
const sources = new URL('../src/index.js', import.meta.url).href;
const installed = new URL('../../entry/index.js', import.meta.url).href;

/** An expression that lists the timers, sockets and workers that would keep the process alive. */
const open = `process.getActiveResourcesInfo().filter((kind) => /Timeout|Immediate|TCP|Worker/.test(kind))`;

async function outputOf(script: string): Promise<string> {
  const { stdout } = await run(process.execPath, ['--input-type=module', '--eval', script]);
  return stdout.trim();
}

test('F12: stopped brokers leave no timers or sockets, even after a kill and leader changes', async () => {
  const script = `
    import { startCluster } from '${sources}';
    const cluster = await startCluster({ brokers: 3, topics: { orders: { partitions: 40 } } });
    await cluster.broker(await cluster.waitForLeader('orders', 0)).kill();
    await Promise.all(cluster.brokers.map((broker) => broker.stop()));
    await cluster.stop();
    console.log(JSON.stringify(${open}));`;
  assert.equal(await outputOf(script), '[]');
});

test('the installed package works with fake timers and leaves no handles open', async () => {
  const script = `
    import { startCluster } from '${installed}';
    import { mock } from 'node:test';
    mock.timers.enable();
    const cluster = await startCluster({ brokers: 3, topics: ['orders'] });
    await cluster.produce('orders', ['one']);
    await cluster.broker(1).kill();
    await cluster.waitForLeader('orders', 0, { not: 1 });
    await cluster.broker(1).start();
    await cluster.waitForIsr('orders', 3);
    const values = await cluster.values('orders');
    await cluster.stop();
    mock.timers.reset();
    console.log(JSON.stringify([...values, ...${open}]));`;
  assert.equal(await outputOf(script), '["one"]');
});
