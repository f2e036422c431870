/** Tests that a worker that makes V8 abort kills only its own process. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { outOfMemoryCode, TaskProcess } from '../../../src/runtime/platform/task-process.ts';

const source = `const { parentPort } = require('node:worker_threads');
parentPort.on('message', (length) => parentPort.postMessage(Array.from('abcdef', (c) => c.repeat(length))));`;

test('a result far beyond the heap limit is reported as out of memory', async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-task-'));
  context.after(() => rmSync(directory, { recursive: true }));
  const program = join(directory, 'worker.cjs');
  writeFileSync(program, source);
  const worker = new TaskProcess(pathToFileURL(program), { maxOldGenerationSizeMb: 16, maxYoungGenerationSizeMb: 2 });
  worker.events.on('error', () => undefined);
  context.after(() => worker.terminate());
  worker.postMessage(1);
  assert.deepEqual(await once(worker.events, 'message'), [['a', 'b', 'c', 'd', 'e', 'f']]);
  worker.postMessage(100_000_000);
  await assert.rejects(once(worker.events, 'message'), { code: outOfMemoryCode });
});
