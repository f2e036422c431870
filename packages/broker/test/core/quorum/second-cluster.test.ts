/** Tests which calls show a node that it has formed a second cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { justFormedMs, SecondClusterCheck } from '../../../src/core/quorum/second-cluster.ts';

const call = { 'jackdaw-voter-id': '1', 'jackdaw-voter-directory-id': 'lost', 'jackdaw-address': 'host-2:9192' };

function startNode(state: { lastIndex: number; voterIds: number[]; nowMs: number }): SecondClusterCheck {
  const voterOf = (id: number) => ({ id, data: null, directoryId: null, mismatchedDirectoryId: null });
  const status = () => ({ id: 1, directoryId: 'new', lastIndex: state.lastIndex, voters: state.voterIds.map(voterOf) });
  return new SecondClusterCheck(status, { monotonicMs: () => state.nowMs, wallMs: () => 0 });
}

test('only a call for this node id with another disk stops a node that has just formed a cluster', () => {
  const state = { lastIndex: 0, voterIds: [1], nowMs: 0 };
  const node = startNode(state);
  state.lastIndex = 9;
  assert.equal(node.check(call), 'host-2:9192');
  assert.equal(node.check({ ...call, 'jackdaw-address': 'x`; rm' }), 'HOST:PORT');
  assert.equal(node.check({ ...call, 'jackdaw-voter-directory-id': 'new' }), null);
  assert.equal(node.check({ ...call, 'jackdaw-voter-id': '2' }), null);
  assert.equal(node.check({ 'jackdaw-address': 'host-2:9192' }), null);
});

test('no call stops an established cluster, or a voter that waits to be readmitted', () => {
  assert.equal(startNode({ lastIndex: 9, voterIds: [1], nowMs: 0 }).check(call), null);
  assert.equal(startNode({ lastIndex: 0, voterIds: [1, 2, 3], nowMs: 0 }).check(call), null);
  for (const change of [{ nowMs: justFormedMs }, { voterIds: [1, 4] }]) {
    const state = { lastIndex: 0, voterIds: [1], nowMs: 0 };
    const node = startNode(state);
    Object.assign(state, change);
    assert.equal(node.check(call), null);
  }
});
