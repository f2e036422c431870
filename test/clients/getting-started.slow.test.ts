/** Runs the Node.js program from docs/start/getting-started.md. The Python and Java suites run the other two. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { startCluster } from '@jackdaw/testing';

const root = fileURLToPath(new URL('../../../', import.meta.url));

test('the Node.js example receives the record that it sends', { timeout: 60_000 }, async (context) => {
  const cluster = await startCluster({ topics: { greetings: { partitions: 3 } } });
  const program = /```js\n([\s\S]*?)```/.exec(readFileSync(`${root}docs/start/getting-started.md`, 'utf8'))?.[1] ?? '';
  const args = ['-e', program.replace('localhost:9092', cluster.bootstrapServers)];
  const child = spawn(process.execPath, args, { cwd: root, stdio: ['ignore', 'pipe', 'ignore'] });
  context.after(async () => {
    child.kill();
    await cluster.stop();
  });
  for await (const line of createInterface({ input: child.stdout })) if (line === 'received: hello from Node.js') return;
  assert.fail('the program exited without receiving its record');
});
