/** Tests that the CLI and the queue library reject a cluster below `jackdaw.version` 7, and name the remedy. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { test, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { until } from '@jackdaw/harness';
import { ApiKey, apiDefinitions, encodeResponseFrame, Reader, readRequestHeader } from '@jackdaw/protocol';
import { Queue, Worker } from '@jackdaw/queue';

const program = fileURLToPath(new URL('../../../packages/cli/bin/jackdaw.js', import.meta.url));
const remedy = /has jackdaw\.version 5, but this client needs at least 7; raise it with .*cluster features upgrade/;

/** Starts a fake broker of 0.8.0 at level 5, and returns its address. Each request must arrive in one piece. */
async function startOldBroker(context: TestContext): Promise<string> {
  const name = 'jackdaw.version';
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.on('data', (frame: Buffer) => {
      const header = readRequestHeader(new Reader(frame.subarray(4)));
      const versions = {
        errorCode: 0,
        apiKeys: [{ apiKey: ApiKey.Metadata, minVersion: 0, maxVersion: 12 }],
        supportedFeatures: [{ name, minVersion: 0, maxVersion: 7 }],
        finalizedFeaturesEpoch: 1,
        finalizedFeatures: [{ name, minVersionLevel: 5, maxVersionLevel: 5 }],
      };
      const metadata = { brokers: [{ nodeId: 1, host: '127.0.0.1', port }], clusterId: 'old', controllerId: 1, topics: [] };
      const schema = apiDefinitions.get(header.apiKey)?.response ?? assert.fail();
      const body = header.apiKey === ApiKey.ApiVersions ? versions : metadata;
      for (const chunk of encodeResponseFrame({ schema, header, body })) socket.write(chunk);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  context.after(() => void server.close());
  return `127.0.0.1:${port}`;
}

test('a command fails with the remedy, unless an upgrade needs it', async (context) => {
  const address = await startOldBroker(context);
  const run = (...args: string[]) => promisify(execFile)(process.execPath, [program, ...args, '-b', address]);
  await assert.rejects(run('topic', 'usage', 'orders'), { code: 1, stderr: remedy });
  await run('cluster', 'ping');
});

test('a queue and a worker report the remedy', async (context) => {
  const brokers = await startOldBroker(context);
  const queue = new Queue('jobs', { brokers });
  const errors: Error[] = [];
  const worker = new Worker('jobs', () => undefined, { brokers, onError: (error) => errors.push(error) });
  context.after(() => Promise.all([queue.close(), worker.close()]));
  for (const call of [() => queue.create(), () => queue.add(1), () => queue.counts(), () => queue.getJob('a')]) {
    await assert.rejects(call, remedy);
  }
  await until('an error', () => errors.length > 0);
  assert.match(errors[0]?.message ?? '', remedy);
});
