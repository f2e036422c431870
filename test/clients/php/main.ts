/**
 * Runs real PHP programs against the gateway's queue routes: short-lived processes on different brokers, and the manual's worker.
 *
 *   node dist/test/clients/php/main.js
 */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Queue } from '@jackdaw/queue';
import { startCluster } from '@jackdaw/testing';

const root = fileURLToPath(new URL('../../../../', import.meta.url));
const cluster = await startCluster({ brokers: 3, config: { 'schema.registry.port': 0 } });
const queue = new Queue('images', { brokers: cluster.bootstrapServers });
after(() => queue.close().then(() => cluster.stop()));
await queue.create({ partitions: 3, backoff: 10 });
await cluster.waitForIsr('images', 3);

const urlOf = (brokerId: number): string => `http://127.0.0.1:${cluster.broker(brokerId).broker?.registryPort}`;

interface Output {
  readonly status: number;
  readonly body: { readonly error_code?: number; readonly jobs?: readonly { id: string; value: unknown; receipt: string }[] };
}

async function php(brokerId: number, ...args: readonly string[]): Promise<Output> {
  const { stdout } = await promisify(execFile)('php', [`${root}test/clients/php/client.php`, urlOf(brokerId), ...args]);
  return JSON.parse(stdout) as Output;
}

async function drained(): Promise<void> {
  await cluster.waitFor('an empty queue', async () => {
    const { waiting, inFlight } = await queue.counts();
    return waiting === 0 && inFlight === 0;
  });
}

test('separate PHP processes add, receive, extend and acknowledge a job on different brokers', async () => {
  assert.equal((await php(1, 'add', '{"url":"café.png"}', 'image-1', '3')).body.error_code, 200);
  const received = await php(2, 'receive');
  const [job] = received.body.jobs ?? [];
  assert.ok(job !== undefined, JSON.stringify(received));
  assert.deepEqual([job.id, job.value], ['image-1', { url: 'café.png' }]);
  assert.equal((await php(3, 'extend', job.receipt)).status, 200);
  for (const brokerId of [1, 3]) assert.equal((await php(brokerId, 'acknowledge', job.receipt)).status, 204);
  await drained();
});

test("the manual's worker completes jobs, and its error reaches the dead letter", async (context) => {
  const [, manual = ''] = /```php\n<\?php\n([^`]*)```/.exec(readFileSync(`${root}docs/build/http-gateway.md`, 'utf8')) ?? [];
  const resize = `function resize($image) {
    echo $image['url'], "\\n";
    if (str_ends_with($image['url'], '.bmp')) throw new Exception("cannot read {$image['url']}");
  }`;
  let output = '';
  for (const brokerId of [1, 2, 3]) {
    const program = resize + manual.replace('http://localhost:8081', urlOf(brokerId));
    const worker = spawn('php', ['-r', program], { stdio: ['ignore', 'pipe', 'inherit'] });
    worker.stdout.setEncoding('utf8').on('data', (text: string) => (output += text));
    context.after(() => worker.kill());
  }
  const urls = Array.from({ length: 60 }, (_, i) => `${i}.png`);
  await Promise.all(urls.map((url) => queue.add({ url }, { key: url })));
  await php(1, 'add', '{"url":"broken.bmp"}', 'image-2', '2');
  await cluster.waitFor('the dead letter', async () => (await cluster.messages('dlq.images')).length === 1);
  await drained();
  assert.deepEqual(output.match(/\d+\.png|broken\.bmp|Warning/g)?.toSorted(), [...urls, 'broken.bmp', 'broken.bmp'].toSorted());
  const [letter] = await cluster.messages('dlq.images');
  const error = letter?.headers.find(({ key }) => key === '__dlq.jackdaw.error')?.value ?? [];
  assert.equal(Buffer.from(error).toString(), 'cannot read broken.bmp');
});
