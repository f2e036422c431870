/** Tests which of two processes with copies of one data directory is accepted as the node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resolveDuplicate, type Presence } from '../../../src/core/quorum/copied-directory.ts';
import type { NodeStream } from '../../../src/core/quorum/node-streams.ts';

const nodeId = 3;

function streamFrom(address: string, incarnationId = ''): NodeStream {
  return { stream: {} as never, address, incarnationId, directoryId: 'disk', isLeading: false, holds: 0 };
}

function process(incarnationId: string, of = { nodeId, directoryId: 'disk' }): Presence {
  return { ...of, incarnationId };
}

/** Returns the rejected streams and the address of the accepted process. */
async function verdict(
  claim: { newcomer: NodeStream; older?: readonly NodeStream[]; expectedAt?: string | null },
  presences: Readonly<Record<string, Presence>>,
): Promise<[wrong: readonly NodeStream[], holder: string]> {
  const { older = [], expectedAt = null } = claim;
  const { wrong, holder } = await resolveDuplicate({ nodeId, newcomer: claim.newcomer, older, expectedAt }, (address) =>
    Promise.resolve(presences[address] ?? null),
  );
  return [wrong, holder];
}

test('E9: of two live processes with one directory, the one at the registered address wins', async () => {
  const [original, copy] = [streamFrom('a:1'), streamFrom('b:1')];
  const presences = { 'a:1': process('first'), 'b:1': process('second') };
  const expectedAt = 'a:1';
  assert.deepEqual(await verdict({ newcomer: copy, older: [original], expectedAt }, presences), [[copy], 'a:1']);
  assert.deepEqual(await verdict({ newcomer: original, older: [copy], expectedAt }, presences), [[copy], 'a:1']);
  assert.deepEqual(
    await verdict({ newcomer: copy, expectedAt }, presences),
    [[copy], 'a:1'],
    'before the other one is connected',
  );
  assert.deepEqual(
    await verdict({ newcomer: copy, older: [original] }, presences),
    [[copy], 'a:1'],
    'the first one, if nobody knows',
  );
});

test('E9: a cloned machine that reports the same address is identified by its incarnation id', async () => {
  const [original, copy] = [streamFrom('a:1', 'first'), streamFrom('a:1', 'second')];
  const presences = { 'a:1': process('first') };
  assert.deepEqual(await verdict({ newcomer: copy, older: [original], expectedAt: 'a:1' }, presences), [[copy], 'a:1']);
  assert.deepEqual(await verdict({ newcomer: original, older: [copy], expectedAt: 'a:1' }, presences), [[copy], 'a:1']);
});

test('a node that has moved or restarted is accepted immediately', async () => {
  const former = streamFrom('a:1', 'first');
  const moved = streamFrom('b:1', 'second');
  assert.deepEqual(await verdict({ newcomer: moved, older: [former], expectedAt: 'a:1' }, { 'b:1': process('second') }), [
    [former],
    'b:1',
  ]);
  const again = streamFrom('a:1', 'second');
  assert.deepEqual(await verdict({ newcomer: again, older: [former], expectedAt: 'a:1' }, { 'a:1': process('second') }), [
    [former],
    'a:1',
  ]);
  const outsider = process('other', { nodeId: 4, directoryId: 'its own' });
  const presences = { 'a:1': outsider, 'b:1': process('second') };
  assert.deepEqual(await verdict({ newcomer: moved, expectedAt: 'a:1' }, presences), [[], 'b:1'], 'another node is there now');
});

test('one process with two addresses is not a duplicate', async () => {
  const presences = { 'host-a:1': process('first'), '10.0.0.1:1': process('first') };
  assert.deepEqual(await verdict({ newcomer: streamFrom('10.0.0.1:1'), expectedAt: 'host-a:1' }, presences), [[], 'host-a:1']);
});

test('E9: a paused process keeps its node id as long as it is connected', async () => {
  const [frozen, copy] = [streamFrom('a:1'), streamFrom('b:1')];
  const presences = { 'a:1': 'silent', 'b:1': process('second') } as const;
  assert.deepEqual(await verdict({ newcomer: copy, older: [frozen], expectedAt: 'a:1' }, presences), [[copy], 'a:1']);
  assert.deepEqual(await verdict({ newcomer: copy, expectedAt: 'a:1' }, presences), [[], 'b:1']);
});
