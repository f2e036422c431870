// Runs the first example of a manual page against an embedded broker: queue-example.mjs PAGE. queue.sh copies this file into a
// project that has the package installed.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { promisify } from 'node:util';

const require = createRequire(import.meta.url);
assert.deepEqual(Object.keys(require('jackdaw/queue')).toSorted(), ['Queue', 'RejectJobError', 'Worker']);
const cluster = await require('jackdaw/testing').startCluster();
await promisify(execFile)('npx', ['--no', 'jackdaw', 'queue', 'create', 'images', '-b', cluster.bootstrapServers]);
const [, example = ''] = /^```js\n(.*?)^```$/ms.exec(readFileSync(process.argv[2] ?? '', 'utf8')) ?? [];
writeFileSync('example.mjs', example.replace('localhost:9092', cluster.bootstrapServers));
const child = spawn(process.execPath, ['example.mjs'], { timeout: 60_000, killSignal: 'SIGKILL' });
let output = '';
for (const stream of [child.stdout, child.stderr])
  stream.on('data', (/** @type {Buffer} */ chunk) => (output += chunk.toString()));
await cluster.waitFor('the first job has run', () => Promise.resolve(output !== ''));
child.kill('SIGTERM');
assert.deepEqual([await once(child, 'close'), output], [[0, null], 'resizing https://example.com/cat.png\n']);
assert.equal((await cluster.values('images.schedule')).length, 1);
await cluster.stop();
