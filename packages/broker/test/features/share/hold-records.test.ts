/** Tests that share fetches keep no records in memory without accounting for them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ResponseMemory } from '../../../src/core/net/response-memory.ts';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';
import { holdRecords } from '../../../src/features/share/hold-records.ts';
import { moveToEnd } from '../../../src/features/share/share-sessions.ts';

function openConnection() {
  const listeners = new Set<() => void>();
  return {
    owner: 'alice',
    listeners,
    evict: () => listeners.forEach((listener) => listener()),
    addCloseListener: (listener: () => void) => void listeners.add(listener),
    removeCloseListener: (listener: () => void) => void listeners.delete(listener),
  };
}

test('records count as response memory until the acknowledgements are stored', async () => {
  const memory = new ResponseMemory(systemPlatform);
  const connection = openConnection();
  const stored = new Promise(setImmediate);
  const holding = holdRecords(memory, connection, [new Uint8Array(30_000)], stored);
  assert.equal(memory.usedBytes, 30_000);
  assert.deepEqual([await holding, memory.usedBytes, connection.listeners.size], [true, 0, 0]);
});

test('a connection whose records fill the memory is closed for another user, although its acknowledgements hang', async () => {
  const memory = new ResponseMemory(systemPlatform, 20_000);
  const holding = holdRecords(memory, openConnection(), [new Uint8Array(30_000)], new Promise(() => undefined));
  const grant = await memory.grant({ ...openConnection(), owner: 'bob' }, 100, 0);
  assert.deepEqual([await holding, grant.bytes], [false, 100]);
});

test('a session does not keep the fetch result of a partition that moves to the end', () => {
  const [first, second] = [0, 1].map((partition) => ({ topicId: 'id', partition }));
  assert.ok(first && second);
  const partitions = new Map([first, second].map((entry) => [`id-${entry.partition}`, entry]));
  const result = { ...first, records: [new Uint8Array(10)] };
  moveToEnd({ groupId: 'workers', memberId: 'a', isOpen: true, partitions }, [result]);
  assert.deepEqual([...partitions.values()], [second, first]);
});
