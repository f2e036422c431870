/** Tests that a run does not depend on the state of the process in which it starts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inOwnTurn } from '../src/kernel/own-turn.ts';

const sizeOfMemory = (): number[] => [Buffer.allocUnsafe(10), Buffer.from('ten bytes.')].map(({ buffer }) => buffer.byteLength);

test('small buffers share no memory during a run, and do again afterwards', async () => {
  assert.deepEqual(await inOwnTurn(sizeOfMemory), [10, 10]);
  assert.ok(sizeOfMemory().every((bytes) => bytes > 10));
});
