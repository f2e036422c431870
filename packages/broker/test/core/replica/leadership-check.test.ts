/** Tests how a broker that may have missed an election confirms that it still leads (D30). The peers are scripted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { PingResult } from '../../../src/core/quorum/ping-node.ts';
import { LeadershipCheck, type LeadershipCheckOptions } from '../../../src/core/replica/leadership-check.ts';

const healthy = { mayBeDeposed: false, isMetadataStale: false, isOutOfTouch: false };
const pong = (nodeId: number, commitIndex = 9, clusterId = 'c') => ({ nodeId, clusterId, quorum: { commitIndex } }) as PingResult;

function newCheck(options: Partial<LeadershipCheckOptions>): LeadershipCheck {
  const ping = () => assert.fail('no ping is expected');
  const own = { nodeId: 1, clusterId: 'c', appliedIndex: () => 9, quorumQuietMs: () => 0, lifecycle: () => healthy };
  return new LeadershipCheck({ ...own, ping, ...options });
}

test('only a broker that may have missed an election needs the check', () => {
  assert.equal(newCheck({ quorumQuietMs: () => 900 }).isNeeded, false);
  assert.equal(newCheck({ quorumQuietMs: () => 1_000 }).isNeeded, true);
  for (const key of Object.keys(healthy))
    assert.equal(newCheck({ lifecycle: () => ({ ...healthy, [key]: true }) }).isNeeded, true, key);
});

test('a leader that has lost only the controller, or has no followers, is confirmed', async () => {
  assert.equal(await newCheck({ ping: (id) => Promise.resolve(pong(id)) }).confirm([1, 2, 3]), true);
  assert.equal(await newCheck({}).confirm([1]), true);
});

test('a leader is not confirmed if one replica is unreachable, is another node or has newer metadata', async () => {
  for (const third of ['refused', undefined, pong(2), pong(3, 9, 'other'), pong(3, 10)] as const) {
    const check = newCheck({ ping: (id) => Promise.resolve(id === 3 ? third : pong(id)) });
    assert.equal(await check.confirm([1, 2, 3]), false, JSON.stringify(third));
  }
});

test('the reads that arrive during a ping share the next one', async () => {
  const responders: ((result: PingResult) => void)[] = [];
  const check = newCheck({ ping: () => new Promise((resolve) => responders.push(resolve)) });
  const early = check.confirm([2]);
  await nextTurn();
  const late = [check.confirm([2]), check.confirm([2])];
  responders[0]?.(pong(2));
  await nextTurn();
  responders[1]?.(pong(2, 10));
  assert.deepEqual(await Promise.all([early, ...late]), [true, false, false]);
  assert.equal(responders.length, 2);
});
