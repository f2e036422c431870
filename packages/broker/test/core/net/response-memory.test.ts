/** Tests the accounting of response memory, and the order in which waiting requests get it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import type { ClientSocket } from '../../../src/runtime/platform/socket-network.ts';
import { ResponseMemory, type Grant } from '../../../src/core/net/response-memory.ts';
import { RetainedBuffers } from '../../../src/core/net/retained-buffers.ts';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';

function clientOf(owner: string) {
  return { owner, evict: () => undefined, addCloseListener: () => undefined, removeCloseListener: () => undefined };
}

test('grants shrink as usage grows', async () => {
  const memory = new ResponseMemory(systemPlatform, 100e6);
  const grants: Grant[] = [];
  for (const bytes of [10e6, 100e6, 100e6]) grants.push(await memory.grant(clientOf('alice'), bytes, 0));
  assert.deepEqual(
    grants.map(({ bytes }) => bytes),
    [10e6, 22_500_000, 16_875_000],
  );
  for (const grant of grants) grant.release();
  assert.equal(memory.usedBytes, 0);
});

test('a fetch that releases its grant and asks again does not overtake a waiting user who holds less', async () => {
  const memory = new ResponseMemory(systemPlatform, 2_000);
  const [flood, alice] = [clientOf('flood'), clientOf('alice')];
  memory.add(10, alice);
  const [first, second] = [await memory.grant(flood, 100, 1_000), await memory.grant(flood, 100, 1_000)];
  const order: string[] = [];
  const fetch = async (client: typeof alice): Promise<void> => {
    const grant = await memory.grant(client, 100, 1_000);
    order.push(client.owner);
    grant.release();
  };
  const fetches = [fetch(flood), fetch(alice)];
  first.release();
  await Promise.all([...fetches, fetch(flood)]);
  assert.deepEqual(order, ['alice', 'flood', 'flood']);
  second.release();
  assert.equal(memory.usedBytes, 10);
});

test('a user who holds nothing may read 1/32 of the memory while another user fills the rest', async () => {
  const memory = new ResponseMemory(systemPlatform, 16_000);
  const flood = clientOf('flood');
  memory.add(15_960, flood);
  const grants = [await memory.grant(flood, 5_000, 1_000), await memory.grant(clientOf('alice'), 5_000, 0)];
  assert.deepEqual(
    grants.map(({ bytes }) => bytes),
    [40, 500],
  );
  for (const grant of grants) grant.release();
  memory.release(15_960, flood);
});

test('a small fetch does not queue behind many users of huge batches, who are still served', async () => {
  const memory = new ResponseMemory(systemPlatform, 1_000);
  const first = await memory.grant(clientOf('first'), 100, 1_000);
  const order: string[] = [];
  const fetch = async (owner: string, neededBytes: number): Promise<void> => {
    const grant = await memory.grant(clientOf(owner), 100, neededBytes);
    order.push(owner);
    grant.release();
  };
  const fetches = [...['a', 'b', 'c', 'd'].map((owner) => fetch(owner, 1_000)), fetch('x', 10), fetch('y', 10)];
  first.release();
  await Promise.all(fetches);
  assert.deepEqual(order, ['a', 'x', 'y', 'b', 'c', 'd']);
});

test('a pool of size 0 still serves one fetch at a time', async () => {
  const memory = new ResponseMemory(systemPlatform, 0);
  const first = await memory.grant(clientOf('alice'), 100, 100);
  const second = memory.grant(clientOf('alice'), 100, 100);
  assert.ok(second instanceof Promise);
  first.release();
  (await second).release();
});

test('a grant is overdue only after 100 ms, and only while another request waits', async () => {
  let nowMs = 0;
  const clock = { ...systemPlatform.clock, monotonicMs: () => nowMs };
  const memory = new ResponseMemory({ clock, scheduler: systemPlatform.scheduler }, 1_000);
  const old = await memory.grant(clientOf('flood'), 100, 500);
  nowMs = 100;
  const recent = await memory.grant(clientOf('flood'), 100, 500);
  assert.equal(old.isOverdue(), false);
  const waiting = memory.grant(clientOf('alice'), 100, 500);
  assert.deepEqual([old.isOverdue(), recent.isOverdue()], [true, false]);
  old.release();
  (await waiting).release();
  recent.release();
});

test('while requests wait, a slow reader keeps its connection, a stalled one loses it, and small fetches go on', async () => {
  const clock = new ManualClock();
  const checks: (() => void)[] = [];
  const scheduler = { defer: setImmediate, setTimer: (_: number, check: () => void) => (checks.push(check), { cancel() {} }) };
  const [reading, stopped] = [{}, {}] as [ClientSocket, ClientSocket];
  const sendProgress = (socket: ClientSocket) => Promise.resolve(socket === reading ? String(clock.monotonicMs()) : '');
  const memory = new ResponseMemory({ clock, scheduler, sendProgress }, 1_000, () => 600);
  const closed: string[] = [];
  const connect = (name: string, socket: ClientSocket, bytes: number): void => {
    const client = { owner: 'alice', socket, evict: () => (closed.push(name), memory.release(bytes, client)) };
    memory.add(bytes, client);
  };
  connect('reading', reading, 1_200);
  connect('stopped', stopped, 600);
  const pass = async (seconds: number): Promise<void> => {
    for (let left = seconds; left > 0; left--) {
      clock.advance(1_000);
      for (const check of checks.splice(0)) check();
      await new Promise(setImmediate);
    }
  };
  await pass(10);
  (await memory.grant(clientOf('alice'), 20, 10)).release();
  assert.deepEqual(closed, []);
  void memory.grant(clientOf('alice'), 600, 600);
  await pass(60);
  assert.deepEqual(closed, ['stopped']);
});

test('a progress check that takes seconds on a busy broker closes no connection that is reading', async () => {
  const clock = new ManualClock();
  const checks: (() => void)[] = [];
  const scheduler = { defer: setImmediate, setTimer: (_: number, check: () => void) => (checks.push(check), { cancel() {} }) };
  const sendProgress = async () => {
    await Promise.resolve();
    clock.advance(6_000);
    return String(clock.monotonicMs());
  };
  const memory = new ResponseMemory({ clock, scheduler, sendProgress }, 1_000, () => 1_000);
  const closed: string[] = [];
  const connect = (name: string) =>
    memory.add(600, { owner: 'alice', socket: {} as ClientSocket, evict: () => void closed.push(name) });
  connect('checked first');
  connect('checked last');
  void memory.grant(clientOf('alice'), 600, 600);
  checks.shift()?.();
  connect('added during the check');
  await new Promise(setImmediate);
  assert.equal(checks.length, 1, 'the check has finished');
  assert.deepEqual(closed, []);
});

test('a buffer that several responses refer to counts once, until the last one is written', () => {
  const memory = new ResponseMemory(systemPlatform);
  const request = new Uint8Array(1 << 20);
  const chunks = [request.subarray(0, 20_000), request.subarray(20_000, 40_000)];
  const releases = ['alice', 'bob', 'carol'].map((owner) => memory.retained.retain(chunks, clientOf(owner)));
  for (const index of [1, 0, 2]) {
    assert.equal(memory.usedBytes, request.length);
    releases[index]?.();
  }
  assert.equal(memory.usedBytes, 0);
  assert.equal(memory.retained.retain([request.subarray(1_000)], clientOf('alice')), null);
});

test('a buffer that the small pieces of one response fill together is not counted a second time', () => {
  const added: number[] = [];
  const retained = new RetainedBuffers({ add: (bytes) => void added.push(bytes), release: () => undefined });
  const slab = new Uint8Array(1_000_000);
  const pieces = Array.from({ length: 10 }, (_, index) => slab.subarray(index * 100_000, (index + 1) * 100_000));
  assert.equal(retained.retain(pieces, clientOf('alice')), null);
  assert.notEqual(retained.retain(pieces.slice(0, 3), clientOf('alice')), null);
  assert.deepEqual(added, [1_000_000]);
});
